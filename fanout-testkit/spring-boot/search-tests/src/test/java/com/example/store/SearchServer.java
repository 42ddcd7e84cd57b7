// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a search server that the build has downloaded, on loopback and in its own JVM. */
final class SearchServer implements AutoCloseable {

    static final boolean IS_OPENSEARCH = System.getProperty("sample.opensearch") != null;

    private static final Path SINK = Path.of("../../../fanout-core/sinks/opensearch");
    private static final String READY = "node is ready";

    final String uri;
    private final Process process;
    private final Path log;

    SearchServer(Path home) throws IOException {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        uri = "http://127.0.0.1:" + port;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1"));
        command.addAll(
                IS_OPENSEARCH
                        ? List.of(
                                "-cp",
                                SINK.resolve("target/test-classes")
                                        + File.pathSeparator
                                        + Files.readString(SINK.resolve("target/opensearch.classpath")),
                                "dev.fanout.opensearch.OpenSearchNode")
                        : elasticsearch(home));
        command.addAll(List.of(home.toString(), Integer.toString(port)));
        log = home.resolve("server.log");
        process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
    }

    void awaitReady() throws IOException {
        await().atMost(Duration.ofMinutes(5))
                .until(() -> !process.isAlive() || Files.readString(log).contains(READY));
        assertThat(Files.readString(log)).contains(READY);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** Boot's client needs version 9, which runs with the native libraries of version 8. */
    private static List<String> elasticsearch(Path home) throws IOException {
        Path version8 = list(SINK.resolve("target"), "elasticsearch-8.*").getFirst();
        Path libraries = Path.of("target/elasticsearch9");
        Path transport = version8.resolve("modules/transport-netty4");
        Path module = Files.createDirectories(home.resolve("modules/transport-netty4"));
        // The node runs on the class path, so its module must not name a Java module.
        String descriptor = Files.readString(transport.resolve("plugin-descriptor.properties"))
                .replaceAll("(?m)^modulename=.*", "");
        for (Path jar : list(libraries, "transport-netty4.*")) {
            Files.copy(jar, module.resolve(jar.getFileName()));
            descriptor +=
                    "\nelasticsearch.version=" + jar.getFileName().toString().replaceAll(".*-|\\.jar", "");
        }
        Files.writeString(module.resolve("plugin-descriptor.properties"), descriptor);
        Files.writeString(Files.createDirectories(home.resolve("config")).resolve("elasticsearch.yml"), """
                node.name: test
                network.host: 127.0.0.1
                transport.port: 0
                discovery.type: single-node
                indices.breaker.total.use_real_memory: false
                cluster.routing.allocation.disk.threshold_enabled: false
                """);
        String platform = (System.getProperty("os.name").startsWith("Mac") ? "darwin-" : "linux-")
                + (System.getProperty("os.arch").equals("aarch64") ? "aarch64" : "x64");
        return List.of(
                "-Des.nativelibs.path=" + version8.resolve("lib/platform").resolve(platform),
                "-Dorg.elasticsearch.nativeaccess.enableVectorLibrary=false",
                "-cp",
                list(libraries, "(?!transport-netty4).*\\.jar").stream()
                        .map(Path::toString)
                        .collect(Collectors.joining(File.pathSeparator)),
                SINK.resolve("src/test/elasticsearch/ElasticsearchNode.java").toString());
    }

    private static List<Path> list(Path directory, String pattern) throws IOException {
        try (Stream<Path> files = Files.list(directory.toAbsolutePath())) {
            return files.filter(file -> file.getFileName().toString().matches(pattern))
                    .sorted()
                    .toList();
        }
    }
}
