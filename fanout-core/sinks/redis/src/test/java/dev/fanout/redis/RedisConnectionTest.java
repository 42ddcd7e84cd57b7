// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Outcome;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.DefaultRedisCredentials;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.SslOptions;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.providers.SentineledConnectionProvider;

/** Tests the manual's client, with TLS and rotated credentials. Uses only what Jedis 7.4 and 8 have in common. */
@Tag("long")
class RedisConnectionTest {

    private static final String STORE_PASSWORD = "test-only";

    @TempDir
    static Path directory;

    private static File serverKeys;
    private static File otherKeys;

    private RedisServer server;
    private int tlsPort;
    private volatile RedisCredentials account;

    @BeforeAll
    static void createCertificates() throws Exception {
        serverKeys = createKeys("server");
        otherKeys = createKeys("other");
        KeyStore store = KeyStore.getInstance(serverKeys, STORE_PASSWORD.toCharArray());
        Files.writeString(
                directory.resolve("server.pem"),
                pem("CERTIFICATE", store.getCertificate("server").getEncoded())
                        + pem(
                                "PRIVATE KEY",
                                store.getKey("server", STORE_PASSWORD.toCharArray())
                                        .getEncoded()));
    }

    @BeforeEach
    void start() throws Exception {
        String pem = directory.resolve("server.pem").toString();
        server = new RedisServer(directory, "--tls-cert-file", pem, "--tls-key-file", pem, "--tls-auth-clients", "no");
        tlsPort = RedisServer.freePort();
        try (Jedis admin = server.admin()) {
            admin.configSet("tls-port", "" + tlsPort);
        }
        replaceAccount("first");
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Test
    void the_manuals_client_runs_every_command_even_if_it_was_created_during_an_outage() throws Exception {
        server.kill();
        try (UnifiedJedis redis = client(
                RedisServer.HOST,
                server.port(),
                DefaultJedisClientConfig.builder().build())) {
            RedisSink sink = RedisSink.builder(redis, "assets").build();
            Assets.assertOutage(sink.apply(Assets.events(1, 1)), "connect");
            server.start();
            Assets.useEveryCommand(sink);
        }
    }

    @Test
    void scans_return_the_connections_of_a_sentinel_client(@TempDir Path home) throws Exception {
        ConnectionPoolConfig pool = new ConnectionPoolConfig();
        pool.setMaxTotal(2);
        pool.setBlockWhenExhausted(false);
        JedisClientConfig config =
                DefaultJedisClientConfig.builder().timeoutMillis(30_000).build();
        try (RedisServer sentinel = new RedisServer(
                        home, "--sentinel", "monitor", "main", RedisServer.HOST, "" + server.port(), "1");
                UnifiedJedis redis = new UnifiedJedis(
                        new SentineledConnectionProvider(
                                "main",
                                config,
                                pool,
                                Set.of(new HostAndPort(RedisServer.HOST, sentinel.port())),
                                config),
                        config.getRedisProtocol()) {}) {
            RedisSink sink = RedisSink.builder(redis, "assets").build();
            Assets.useEveryCommand(sink);
            assertThat(redis.exists("unrelated")).isFalse();
        }
    }

    @Test
    void a_verified_connection_writes_before_and_after_a_rotation() {
        try (UnifiedJedis redis = tlsClient(RedisServer.HOST, serverKeys)) {
            RedisSink sink = RedisSink.builder(redis, "assets").build();
            Assets.applyAll(sink, Assets.events(2, 1));
            replaceAccount("second");
            Assets.applyAll(sink, Assets.events(2, 2));
            Assets.assertStored(sink, 2, 2);
        }
    }

    @Test
    void an_untrusted_certificate_is_an_outage() {
        assertRefused(RedisServer.HOST, otherKeys, "certification path");
    }

    @Test
    void a_wrong_host_name_is_an_outage() {
        assertRefused("localhost", serverKeys, "matching localhost");
    }

    private void assertRefused(String host, File trustStore, String reason) {
        try (UnifiedJedis redis = tlsClient(host, trustStore)) {
            List<Outcome> outcomes = RedisSink.builder(redis, "assets").build().apply(Assets.events(1, 1));
            Assets.assertOutage(outcomes, "Redis");
            assertThat(((Outcome.Failed) outcomes.get(0)).cause()).hasStackTraceContaining(reason);
        }
    }

    /** Deleting the account also closes its connections. */
    private void replaceAccount(String password) {
        try (Jedis admin = server.admin()) {
            admin.aclDelUser("fanout");
            admin.aclSetUser("fanout", "on", ">" + password, "~*", "+@all");
        }
        account = new DefaultRedisCredentials("fanout", password);
    }

    private UnifiedJedis tlsClient(String host, File trustStore) {
        char[] storePassword = STORE_PASSWORD.toCharArray();
        Supplier<RedisCredentials> credentials = () -> account;
        // snippet: redis-tls
        SslOptions tls = SslOptions.builder()
                .truststore(trustStore, storePassword)
                .trustStoreType("PKCS12")
                .build();
        JedisClientConfig config = DefaultJedisClientConfig.builder()
                .sslOptions(tls) // verifies the certificate and the host name
                .credentialsProvider(credentials) // asked for each new connection
                .timeoutMillis(20_000)
                .build();
        // end
        return client(host, tlsPort, config);
    }

    private static UnifiedJedis client(String host, int port, JedisClientConfig config) {
        // snippet: redis-client
        ConnectionPoolConfig pool = new ConnectionPoolConfig();
        pool.setMaxWait(Duration.ofSeconds(5)); // the default waits indefinitely
        UnifiedJedis redis = RedisClient.builder()
                .hostAndPort(host, port)
                .clientConfig(config)
                .poolConfig(pool)
                .build();
        // end
        return redis;
    }

    private static File createKeys(String name) throws Exception {
        File file = directory.resolve(name + ".p12").toFile();
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-alias", name, "-dname", "CN=" + name));
        command.addAll(List.of("-ext", "san=ip:" + RedisServer.HOST));
        command.addAll(List.of("-keystore", file.getPath(), "-storepass", STORE_PASSWORD));
        Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(keytool.getInputStream().readAllBytes(), UTF_8);
        assertThat(keytool.waitFor()).as(output).isZero();
        return file;
    }

    private static String pem(String label, byte[] content) {
        String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n";
    }
}
