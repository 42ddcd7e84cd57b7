// SPDX-License-Identifier: Apache-2.0
package com.example.catalog;

import static com.example.catalog.Contexts.TIMEOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.SinkProperties;
import dev.fanout.spring.boot.internal.handlers.HandlerDeclarer;
import dev.fanout.spring.boot.internal.handlers.HandlerRegistry;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URISyntaxException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.apache.hc.core5.http.HttpHost;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opensearch.client.json.jackson.JacksonJsonpMapper;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.transport.OpenSearchTransport;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;
import org.springframework.boot.elasticsearch.autoconfigure.ElasticsearchConnectionDetails;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.Environment;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Checks which connection a sink from properties uses, and which properties fail the start. */
@Tag("long")
@FanoutTest
@ExtendWith(OutputCaptureExtension.class)
class SinkPropertiesTest {

    private static final String SECRET = "s3cret";

    private static String keyStore;
    private static SslBundle bundle;

    private final List<String> requests = new CopyOnWriteArrayList<>();
    private HttpServer plain;
    private HttpsServer secure;
    private HikariDataSource pool;
    private ApplicationContextRunner bare;
    private ApplicationContextRunner runner;

    @BeforeAll
    static void createCertificate(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("node.p12");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-keystore", file.toString()));
        command.addAll(
                List.of("-genkeypair -alias node -keyalg EC -dname CN=test -ext san=ip:127.0.0.1 -storepass changeit"
                        .split(" ", -1)));
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        keyStore = file.toUri().toString();
        JksSslStoreDetails store = JksSslStoreDetails.forLocation(keyStore).withPassword("changeit");
        bundle = SslBundle.of(new JksSslStoreBundle(store, store), SslBundleKey.of("changeit"));
    }

    @BeforeEach
    void prepare(TestDatabase database) throws IOException {
        plain = serve(HttpServer.create());
        secure = HttpsServer.create();
        secure.setHttpsConfigurator(new HttpsConfigurator(bundle.createSslContext()));
        serve(secure);
        pool = database.pool(6);
        bare = Contexts.runner(pool)
                .withPropertyValues(
                        "spring.elasticsearch.uris=" + address(plain),
                        "spring.kafka.bootstrap-servers=" + address(plain));
        runner = bare.withPropertyValues("fanout.opensearch.search.stream=orders");
    }

    @AfterEach
    void stop(CapturedOutput log) {
        plain.stop(0);
        secure.stop(0);
        pool.close();
        assertThat(log.getAll()).doesNotContain(SECRET);
    }

    @Test
    void properties_give_the_login_the_path_prefix_and_the_ssl_bundle() {
        assertRequests(
                runner.withClassLoader(new FilteredClassLoader("org.springframework.boot.elasticsearch"))
                        .withPropertyValues(
                                "spring.elasticsearch.uris=https://" + address(secure),
                                "spring.elasticsearch.username=ada",
                                "spring.elasticsearch.password=" + SECRET,
                                "spring.elasticsearch.path-prefix=/es",
                                "spring.elasticsearch.restclient.ssl.bundle=search",
                                "spring.ssl.bundle.jks.search.truststore.location=" + keyStore,
                                "spring.ssl.bundle.jks.search.truststore.password=changeit"),
                basic("ada:" + SECRET) + " /es/");
    }

    @Test
    void a_uri_can_hold_the_login() {
        assertRequests(
                runner.withPropertyValues("spring.elasticsearch.uris=http://ada:" + SECRET + ":%40@" + address(plain)),
                basic("ada:" + SECRET + ":@") + " /");
    }

    @Test
    void an_api_key_is_sent() {
        assertRequests(runner.withPropertyValues("spring.elasticsearch.api-key=" + SECRET), "ApiKey " + SECRET + " /");
    }

    @Test
    void connection_details_replace_the_properties() {
        var details = new ElasticsearchConnectionDetails() {
            @Override
            public List<Node> getNodes() {
                return List.of(new Node("127.0.0.1", secure.getAddress().getPort(), Node.Protocol.HTTPS));
            }

            @Override
            public String getUsername() {
                return "elastic";
            }

            @Override
            public String getPassword() {
                return SECRET;
            }

            @Override
            public String getPathPrefix() {
                return "details";
            }

            @Override
            public SslBundle getSslBundle() {
                return bundle;
            }
        };
        assertRequests(
                runner.withPropertyValues("spring.elasticsearch.username=other")
                        .withBean(ElasticsearchConnectionDetails.class, () -> details),
                basic("elastic:" + SECRET) + " /details/");
    }

    @Test
    void a_client_or_a_transport_of_the_application_wins() throws IOException {
        try (OpenSearchTransport transport = ApacheHttpClient5TransportBuilder.builder(
                        new HttpHost("127.0.0.1", plain.getAddress().getPort()))
                .setPathPrefix("own")
                .setMapper(new JacksonJsonpMapper())
                .build()) {
            assertRequests(
                    runner.withBean(OpenSearchClient.class, () -> new OpenSearchClient(transport)), "null /own/");
            requests.clear();
            assertRequests(runner.withBean(OpenSearchTransport.class, () -> transport), "null /own/");
        }
    }

    @Test
    void a_client_that_needs_the_engine_is_created_after_the_migrations() {
        for (boolean allowsCycles : List.of(false, true)) {
            requests.clear();
            assertRequests(
                    runner.withAllowCircularReferences(allowsCycles)
                            .withBean(
                                    DataSourceScriptDatabaseInitializer.class,
                                    () -> new DataSourceScriptDatabaseInitializer(
                                            pool, new DatabaseInitializationSettings()))
                            .withUserConfiguration(LateClient.class),
                    "null /late/");
        }
    }

    @Test
    void sinks_wait_together_for_a_server_that_does_not_answer() {
        int sinks = 8;
        List<Long> arrivals = new CopyOnWriteArrayList<>();
        List<HttpExchange> unanswered = new ArrayList<>();
        plain.createContext("/silent", exchange -> {
            arrivals.add(System.nanoTime());
            unanswered.add(exchange);
            while (arrivals.size() >= sinks && !unanswered.isEmpty()) {
                unanswered.remove(0).close();
            }
        });
        ApplicationContextRunner application = bare.withPropertyValues("spring.elasticsearch.path-prefix=silent");
        for (int i = 0; i < sinks; i++) {
            application = application.withPropertyValues("fanout.opensearch.s" + i + ".stream=orders");
        }
        application.run(context -> assertThat(context).hasNotFailed());

        // One after the other, the last sink would ask after 35 seconds.
        assertThat(Duration.ofNanos(arrivals.get(sinks - 1) - arrivals.get(0))).isLessThan(Duration.ofSeconds(30));
    }

    static class LateClient {
        @Bean
        OpenSearchTransport transport(Fanout<?> engine, Environment environment) throws URISyntaxException {
            return ApacheHttpClient5TransportBuilder.builder(
                            HttpHost.create(environment.getProperty("spring.elasticsearch.uris")))
                    .setPathPrefix("late")
                    .setMapper(new JacksonJsonpMapper())
                    .build();
        }
    }

    @Test
    @SuppressWarnings("unchecked")
    void sinks_are_self_gated_and_only_an_index_skips_superseded_events() {
        runner.withPropertyValues(
                        "fanout.append-only=true",
                        "fanout.kafka.out.stream=orders",
                        "fanout.opensearch.search.from-history=true", // the mock takes no implied start
                        "fanout.audits.search.enabled=true",
                        "fanout.rate-limits.out.rate=5/s")
                .run(context -> {
                    List<ChildSpec<Connection>> children = new ArrayList<>();
                    FanoutBuilder<Connection> recorder = mock(FanoutBuilder.class, call -> {
                        children.add(call.<UnaryOperator<ChildSpec<Connection>>>getArgument(1)
                                .apply(null));
                        return null;
                    });
                    context.getBean(HandlerDeclarer.class).customize(recorder);
                    assertThat(children)
                            .map(child -> List.of(
                                    child.name(),
                                    child.kind(),
                                    child.isLatestOnly(),
                                    child.auditSettings() != null,
                                    child.rates().size()))
                            .containsExactly(
                                    List.of("search", ChildSpec.Kind.SELF_GATED, true, true, 0),
                                    List.of("out", ChildSpec.Kind.SELF_GATED, false, false, 1));
                });
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            fanout.opensearch.search.stream=ordrs                    | fanout.opensearch.search.stream: child
            fanout.opensearch.other.index=other                      | fanout.opensearch.other.stream is missing
            fanout.opensearch.search.mapping=classpath:absent.json   | fanout.opensearch.search.mapping: cannot read
            fanout.opensearch.search.mapping=com/example/orders/schema.sql  | fanout.opensearch.search.mapping:
            fanout.opensearch.search.settings=com/example/orders/schema.sql | fanout.opensearch.search.settings:
            fanout.opensearch.search.index=Orders                    | fanout.opensearch.search.index: invalid name
            fanout.opensearch.search.maping=x                        | [fanout.opensearch.search.maping]
            fanout.opensearch.search.enabled=flase                   | fanout.opensearch.search.enabled is 'flase'
            fanout.opensearch.search.plain-id=ture                   | fanout.opensearch.search.plain-id is 'ture'
            fanout.opensearch.search.shared=ture                     | fanout.opensearch.search.shared is 'ture'
            fanout.opensearch.search.on-mapping-change=rebiuld       | set it to report or rebuild
            fanout.opensearch.search.existing-index=true fanout.opensearch.search.mapping=product-mapping.json | remove mapping
            fanout.index-prefix=Staging                              | fanout.index-prefix: invalid name
            fanout.opensearch.stream=orders                          | [fanout.opensearch.stream]
            fanout.opensearch.x.stream=orders fanout.opensearch.x.index=search | also writes to the index 'search'
            spring.elasticsearch.uris=http://ada:s3cret%@127.0.0.1   | spring.elasticsearch.uris has an invalid URI
            spring.elasticsearch.restclient.ssl.bundle=absent        | spring.elasticsearch.restclient.ssl.bundle names
            fanout.kafka.search.stream=orders                        | also uses the name 'search'
            fanout.kafka.out.stream=ordrs                            | fanout.kafka.out.stream: child
            fanout.kafka.out.stream=orders fanout.kafka.out.topic=a/b     | fanout.kafka.out.topic: invalid topic
            fanout.kafka.out.stream=orders fanout.kafka.out.tombstone-payloads=flase | fanout.kafka.out.tombstone-payloads is 'flase'
            fanout.kafka.out.stream=orders spring.kafka.properties.acks=1 | fanout.kafka.out: invalid settings
            fanout.kafka.out.stream=orders spring.kafka.ssl.key-password=s3cret | spring.kafka.ssl.* needs Boot's Kafka support
            """, quoteCharacter = '"')
    void a_wrong_property_fails_the_start_and_is_named(String properties, String message) {
        assertRefused(runner.withPropertyValues(properties.split(" ", -1)), message);
    }

    @ParameterizedTest
    @CsvSource({"opensearch", "kafka"})
    void a_missing_module_fails_the_start_unless_the_process_only_appends(String module) {
        ApplicationContextRunner without = bare.withClassLoader(new FilteredClassLoader("dev.fanout." + module))
                .withPropertyValues("fanout." + module + ".out.stream=orders");
        assertRefused(without, "fanout." + module + ".out declares a sink", "dev.fanout:fanout-" + module);
        without.withPropertyValues("fanout.append-only=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void the_variables_of_a_kubernetes_service_declare_no_sink() {
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        Map<String, Object> variables = Map.of(
                "FANOUT_KAFKA_PORT", "tcp://127.0.0.1:1",
                "FANOUT_KAFKA_SERVICE_HOST", "127.0.0.1",
                "FANOUT_OPENSEARCH_PORT", "tcp://127.0.0.1:1");
        bare.withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .replace(name, new SystemEnvironmentPropertySource(name, variables)))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void an_environment_variable_sets_the_same_name() {
        String name = StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME;
        Map<String, Object> variables = Map.of(
                "FANOUT_KAFKA_ORDERSTOKAFKA_TOPIC", "staging",
                "FANOUT_OPENSEARCH_ORDERSEARCH_INDEX", "staging",
                "FANOUT_STREAMS_PAIDINVOICES_PARTITIONS", "2",
                "FANOUT_AUDITS_ORDERSEARCH_ENABLED", "true",
                "FANOUT_RATELIMITS_ORDERSTOKAFKA_RATE", "5/s");
        bare.withPropertyValues(
                        "fanout.kafka.orders-to-kafka.stream=orders",
                        "fanout.opensearch.order-search.stream=orders",
                        "fanout.streams.paid-invoices.entities=invoice")
                .withInitializer(context -> context.getEnvironment()
                        .getPropertySources()
                        .replace(name, new SystemEnvironmentPropertySource(name, variables)))
                .run(context -> {
                    assertThat(context.getBean(SinkProperties.class).kafka())
                            .hasSize(1)
                            .extractingByKey("orders-to-kafka")
                            .returns("staging", SinkProperties.Kafka::topic);
                    assertThat(context.getBean(FanoutProperties.class).streams())
                            .containsOnlyKeys("orders", "paid-invoices");
                    assertThat(Contexts.engine(context).children().list())
                            .filteredOn(Children.Child::known)
                            .map(Children.Child::name)
                            .contains("orders-to-kafka", "order-search")
                            .doesNotContain("orderstokafka", "ordersearch");
                });
    }

    @Test
    void a_disabled_sink_is_not_declared_and_keeps_its_other_properties() {
        bare.withPropertyValues(
                        "fanout.opensearch.off.enabled=false",
                        "fanout.audits.off.enabled=true",
                        "fanout.kafka.silent.stream=orders",
                        "fanout.kafka.silent.enabled=false",
                        "fanout.rate-limits.silent.rate=5/s")
                .run(context ->
                        assertThat(Contexts.engine(context).children().list()).noneMatch(Children.Child::known));
    }

    @Test
    void a_long_socket_timeout_is_the_limit_of_a_request() {
        runner.withPropertyValues("spring.elasticsearch.socket-timeout=60s")
                .run(context -> assertThat(context.getBean(HandlerRegistry.class))
                        .extracting("sinks", InstanceOfAssertFactories.LIST)
                        .singleElement()
                        .hasFieldOrPropertyWithValue("instance.api.timeout", Duration.ofSeconds(60)));
    }

    @Test
    void a_short_socket_timeout_for_searches_does_not_end_the_sinks_requests() {
        plain.createContext("/slow", exchange -> {
            // The client checks its timeouts once per second.
            LockSupport.parkNanos(Duration.ofMillis(1_500).toNanos());
            exchange.sendResponseHeaders(503, -1);
            exchange.close();
        });
        runner.withPropertyValues("spring.elasticsearch.socket-timeout=100ms", "spring.elasticsearch.path-prefix=/slow")
                .run(context -> await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(
                                        Contexts.engine(context).status().toString())
                                .contains("status 503")));
    }

    @Test
    void a_mapping_file_is_utf_8_and_a_refusal_names_it(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("mapping.json");
        ApplicationContextRunner mapped = runner.withPropertyValues("fanout.opensearch.search.mapping=" + file.toUri());
        String mapping = "{\"properties\": {\"größe\": {\"type\": \"long\"}}}";
        Files.writeString(file, "\uFEFF// A comment\r\n" + mapping);
        mapped.run(context -> assertThat(context).hasNotFailed());
        for (Charset charset : List.of(StandardCharsets.UTF_16, StandardCharsets.ISO_8859_1)) {
            Files.writeString(file, mapping, charset);
            assertRefused(mapped, "mapping.json", "save it as UTF-8");
        }
        Files.writeString(file, mapping + "\n}");
        assertRefused(mapped, "fanout.opensearch.search.mapping: ", "mapping.json", "line 2");
    }

    private static void assertRefused(ApplicationContextRunner application, String... parts) {
        application.run(context -> assertThat(NestedExceptionUtils.getMostSpecificCause(
                        assertThat(context).getFailure().actual()))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll(parts)
                .hasMessageNotContaining(SECRET));
    }

    private void assertRequests(ApplicationContextRunner application, String start) {
        application.run(context -> {
            Contexts.placeOrder(context, "1");
            await().atMost(TIMEOUT).until(() -> !requests.isEmpty());
            assertThat(Contexts.engine(context).status().toString()).doesNotContain(SECRET);
        });
        assertThat(requests).allSatisfy(request -> assertThat(request).startsWith(start));
    }

    private <S extends HttpServer> S serve(S server) throws IOException {
        server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestHeaders().getFirst("Authorization") + " " + exchange.getRequestURI());
            exchange.sendResponseHeaders(503, -1);
            exchange.close();
        });
        server.start();
        return server;
    }

    private static String address(HttpServer server) {
        return "127.0.0.1:" + server.getAddress().getPort();
    }

    private static String basic(String login) {
        return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
    }
}
