// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.opensearch.RestApi.Reply;
import jakarta.json.JsonObject;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.opensearch.client.opensearch.OpenSearchClient;

/** A real OpenSearch node in its own JVM, shared by the tests of this module. */
final class TestServer {

    static final String MAPPING = """
            {"dynamic": "strict", "properties": {"name": {"type": "keyword"}, "size": {"type": "long"}}}""";

    private static TestServer shared;

    private final AtomicInteger names = new AtomicInteger();
    private final Path directory;
    private final int port;
    private final OpenSearchClient client;
    private final RestApi api;
    private volatile Process process;

    private TestServer() throws IOException {
        directory = Files.createTempDirectory("fanout-opensearch");
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        client = clientOf(port);
        api = new RestApi(client, Duration.ofMinutes(1));
        Runtime.getRuntime().addShutdownHook(new Thread(this::delete));
    }

    /** Returns the server, and starts it if it is not running. */
    static synchronized TestServer running() {
        try {
            shared = shared == null ? new TestServer() : shared;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        shared.start();
        return shared;
    }

    static OpenSearchClient clientOf(int port) {
        return OpenSearchSnippets.client("127.0.0.1", port);
    }

    /** Does not use ChildJvm, whose reader thread would outlive the test class and count as a leak. */
    void start() {
        if (process != null && process.isAlive()) {
            return;
        }
        Path log = directory.resolve("node.log");
        try {
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Xms512m",
                            "-Xmx512m",
                            "-XX:+UseSerialGC",
                            "-XX:TieredStopAtLevel=1",
                            "-cp",
                            System.getProperty("java.class.path"),
                            OpenSearchNode.class.getName(),
                            directory.toString(),
                            Integer.toString(port))
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            await().atMost(Duration.ofMinutes(3))
                    .until(() -> !process.isAlive() || Files.readString(log).contains("node is ready"));
            assertThat(Files.readString(log)).contains("node is ready");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Sends SIGKILL and waits for the process to end. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    OpenSearchClient client() {
        return client;
    }

    String newName() {
        return "index-" + names.incrementAndGet();
    }

    OpenSearchSink.Builder sink(String name) {
        return OpenSearchSink.builder(client, name).mapping(MAPPING).document(Event::payload);
    }

    Reply send(String method, String path, String json) {
        return send(method, path, Map.of(), json);
    }

    private Reply send(String method, String path, Map<String, String> query, String json) {
        try {
            return api.send(method, path, query, json == null ? null : IndexDefinition.parse("body", json));
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }

    JsonObject ok(String method, String path, String json) {
        return ok(method, path, Map.of(), json);
    }

    JsonObject ok(String method, String path, Map<String, String> query, String json) {
        Reply reply = send(method, path, query, json);
        assertThat(reply.isOk()).as("%s %s: %s", method, path, reply).isTrue();
        return reply.body();
    }

    /** Writes a document with an external version. */
    void put(String path, long version, String json) {
        ok("PUT", path, Map.of("version_type", "external", "version", Long.toString(version)), json);
    }

    void updateByQuery(String index, int times) {
        for (int i = 0; i < times; i++) {
            ok("POST", "/" + index + "/_refresh", null);
            assertThat(ok("POST", "/" + index + "/_update_by_query", null).getInt("updated"))
                    .isPositive();
        }
    }

    /** Creates generation 0 as the releases without {@code fanout.stamp} did. */
    void createAsEarlierRelease(String name) {
        ok("PUT", "/" + name + ".g0", """
                {"settings": {"index.gc_deletes": "-1", "index.translog.durability": "request"},
                 "mappings": {"dynamic": "strict", "properties": {"name": {"type": "keyword"}, "fanout": {"properties": {
                     "tenant": {"type": "keyword"}, "type": {"type": "keyword"},
                     "id": {"type": "keyword", "index": false}, "deleted": {"type": "boolean"}}}}},
                 "aliases": {"%s.g0.write": {},
                             "%s": {"filter": {"bool": {"must_not": {"term": {"fanout.deleted": true}}}}}}}
                """.formatted(name, name));
    }

    Set<String> indexes(String name) {
        return ok("GET", "/" + name + ".g*/_alias", null).keySet();
    }

    /** Returns the field {@code name} of each entity that a search of the alias finds. */
    Map<EntityRef, String> search(String alias) {
        ok("POST", "/" + alias + "/_refresh", null);
        Map<EntityRef, String> found = new HashMap<>();
        for (JsonObject hit : ok("POST", "/" + alias + "/_search", "{\"size\": 10000}")
                .getJsonObject("hits")
                .getJsonArray("hits")
                .getValuesAs(JsonObject.class)) {
            JsonObject source = hit.getJsonObject("_source");
            JsonObject key = source.getJsonObject("fanout");
            found.put(
                    new EntityRef(key.getString("tenant"), key.getString("type"), key.getString("id")),
                    source.getString("name", ""));
        }
        return found;
    }

    /** Keeps the cluster small, so that a restart has few shards to recover. */
    void deleteIndexes() {
        ok("DELETE", "/*", null);
    }

    private void delete() {
        if (process != null) {
            kill();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
