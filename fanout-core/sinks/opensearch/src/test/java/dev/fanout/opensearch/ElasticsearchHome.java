// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.opensearch.client.opensearch.OpenSearchClient;

/**
 * Prepares the directory of an Elasticsearch node from the files that Maven has downloaded. Version 8 requires TLS and
 * authentication. Version 9 runs without the security module.
 */
final class ElasticsearchHome {

    private static final String VERSION_8 = System.getProperty("fanout.test.elasticsearch8");
    private static final String VERSION_9 = System.getProperty("fanout.test.elasticsearch9");
    private static final String TRANSPORT = "transport-netty4";
    private static final String DESCRIPTOR = "plugin-descriptor.properties";
    private static final String SETTINGS = """
            node.name: test
            network.host: 127.0.0.1
            transport.port: 0
            discovery.type: single-node
            http.max_content_length: 2mb
            indexing_pressure.memory.limit: 1mb
            indices.breaker.total.use_real_memory: false
            cluster.routing.allocation.disk.threshold_enabled: false
            action.destructive_requires_name: false
            """;

    private final String password = UUID.randomUUID().toString();
    private final Path directory;
    private final Path config;
    private final List<Path> classPath;

    ElasticsearchHome(Path directory) throws IOException, GeneralSecurityException {
        this.directory = directory;
        config = Files.createDirectories(directory.resolve("config"));
        classPath = new ArrayList<>(jars(hasSecurity() ? Path.of(VERSION_8, "lib") : Path.of(VERSION_9)));
        if (hasSecurity()) {
            for (String module : List.of(TRANSPORT, "x-pack-core", "x-pack-security")) {
                install(module, jars(Path.of(VERSION_8, "modules", module)), "");
            }
        } else {
            Path transport = classPath.stream()
                    .filter(jar -> jar.getFileName().toString().startsWith(TRANSPORT))
                    .findFirst()
                    .orElseThrow();
            classPath.remove(transport);
            String version = transport.getFileName().toString().replaceAll(".*-|\\.jar", "");
            install(TRANSPORT, List.of(transport), "\nelasticsearch.version=" + version);
        }
        Files.writeString(config.resolve("elasticsearch.yml"), SETTINGS + (hasSecurity() ? setUpSecurity() : ""));
    }

    static void assumeDownloaded() {
        String remedy = "Elasticsearch is missing: run Maven with -Plong";
        assumeTrue(VERSION_8 != null || Boolean.parseBoolean(System.getenv("CI")), remedy);
        assertThat(VERSION_8).as(remedy).isNotNull();
    }

    static boolean hasSecurity() {
        return !isVersion9();
    }

    static boolean isVersion9() {
        return VERSION_9 != null;
    }

    /** Returns the JVM's arguments, up to and including the program. */
    List<String> program() {
        String platform = (System.getProperty("os.name").startsWith("Mac") ? "darwin-" : "linux-")
                + (System.getProperty("os.arch").equals("aarch64") ? "aarch64" : "x64");
        return List.of(
                "-Des.nativelibs.path=" + Path.of(VERSION_8, "lib", "platform", platform),
                "-Dorg.elasticsearch.nativeaccess.enableVectorLibrary=false",
                "-cp",
                classPath.stream().map(Path::toString).collect(joining(File.pathSeparator)),
                "src/test/elasticsearch/ElasticsearchNode.java");
    }

    OpenSearchClient client(int port, Supplier<String> authorization) throws IOException, GeneralSecurityException {
        return ElasticsearchSnippets.client("127.0.0.1", port, config.resolve("http_ca.crt"), authorization);
    }

    OpenSearchClient superuser(int port) throws IOException, GeneralSecurityException {
        if (!hasSecurity()) {
            return TestServer.clientOf(port);
        }
        String basic = "Basic " + Base64.getEncoder().encodeToString(("admin:" + password).getBytes(UTF_8));
        return client(port, () -> basic);
    }

    /** Removes the name of the Java module from the descriptor, because the node runs on the class path. */
    private void install(String module, List<Path> jars, String overrides) throws IOException {
        Path target = Files.createDirectories(directory.resolve("modules").resolve(module));
        for (Path jar : jars) {
            Files.copy(jar, target.resolve(jar.getFileName()));
        }
        String descriptor = Files.readString(Path.of(VERSION_8, "modules", module, DESCRIPTOR));
        Files.writeString(target.resolve(DESCRIPTOR), descriptor.replaceAll("(?m)^modulename=.*", "") + overrides);
    }

    /** Creates a certificate and a superuser, and returns the settings that use them. */
    private String setUpSecurity() throws IOException, GeneralSecurityException {
        String options = "-genkeypair -alias node -keyalg EC -dname CN=test -ext san=ip:127.0.0.1 -keystore http.p12";
        List<String> command = new ArrayList<>(List.of(options.split(" ", -1)));
        command.add(
                0, Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-storepass", password));
        Process keytool = new ProcessBuilder(command)
                .directory(config.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(keytool.getInputStream().readAllBytes(), UTF_8);
        assertThat(keytool.onExit().join().exitValue()).as(output).isZero();
        KeyStore keys = KeyStore.getInstance(config.resolve("http.p12").toFile(), password.toCharArray());
        String certificate = Base64.getMimeEncoder()
                .encodeToString(keys.getCertificate("node").getEncoded());
        Files.writeString(
                config.resolve("http_ca.crt"),
                "-----BEGIN CERTIFICATE-----\n" + certificate + "\n-----END CERTIFICATE-----\n");
        Files.writeString(config.resolve("users"), "admin:" + password);
        Files.writeString(config.resolve("users_roles"), "superuser:admin");
        return """
                xpack.security.enabled: true
                xpack.security.http.ssl.enabled: true
                xpack.security.http.ssl.keystore.path: http.p12
                xpack.security.http.ssl.keystore.password: "%s"
                """.formatted(password);
    }

    private static List<Path> jars(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }
}
