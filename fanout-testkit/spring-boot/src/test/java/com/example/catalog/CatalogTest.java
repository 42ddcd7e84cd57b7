// SPDX-License-Identifier: Apache-2.0
package com.example.catalog;

import static com.example.catalog.Contexts.TIMEOUT;
import static com.example.catalog.Contexts.engine;
import static com.example.catalog.Contexts.placeOrder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.jayway.jsonpath.JsonPath;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.kafka.KafkaRecords;
import dev.fanout.opensearch.OpenSearchSink;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.hc.core5.http.HttpHost;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.opensearch.client.json.jackson.JacksonJsonpMapper;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.transport.OpenSearchTransport;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Delivers to a real Elasticsearch and a real Kafka through sinks that properties declare. */
@Tag("long")
@FanoutTest
class CatalogTest {

    private static final String TUTORIAL = "docs/guide/search.md";

    @TempDir
    static Path directory;

    private static Servers servers;

    private TestDatabase database;

    @BeforeAll
    static void startServers() throws IOException {
        servers = new Servers(directory);
        servers.awaitReady();
    }

    @AfterAll
    static void stopServers() {
        if (servers != null) {
            servers.close();
        }
    }

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.execute("drop schema if exists fanout cascade");
    }

    @Test
    void the_manuals_properties_deliver_a_view_and_events_and_searches_survive_a_wrong_and_a_right_mapping()
            throws Exception {
        List<String> sql = blocks(TUTORIAL, "sql");
        database.execute(sql.get(0));
        database.execute(sql.get(1));
        assertThat(Path.of(getClass().getResource("/product-mapping.json").toURI()))
                .hasContent(blocks(TUTORIAL, "json").get(0));
        try (var application = start()) {
            awaitHits("products", "brand:acme", "Kettle", "Teapot");
            database.execute(sql.get(2));
            awaitHits("products", "*", "Teapot");
            awaitHits("products", "brand:apex", "Teapot");
            placeOrder(application, "42");
            assertThat(firstEvent("shop.orders").entity().id()).isEqualTo("42");
        }

        List<Object> failedSearches = new CopyOnWriteArrayList<>();
        ScheduledExecutorService reader = Executors.newSingleThreadScheduledExecutor();
        var searches = reader.scheduleWithFixedDelay(() -> searchTeapot(failedSearches), 0, 20, TimeUnit.MILLISECONDS);
        try {
            try (var application = start(mappingWith("simpel"))) {
                awaitMappingProblem(application, "simpel");
                assertThatThrownBy(() -> engine(application).rebuilds().start("products"))
                        .isInstanceOf(StartRefusedException.class)
                        .hasMessageContaining("simpel");
                database.execute("insert into product values (3, 'Cup2go', 1)");
                awaitHits("products", "name:cup2go", "Cup2go");
            }
            try (var application = start(mappingWith("simple"))) {
                awaitMappingProblem(application, "fanout rebuild products --beside");
                // Only the new analyzer splits words at digits.
                assertThat(search("products", "name:cup", "name")).isEmpty();
                engine(application).rebuilds().start("products", Rebuilds.Option.BESIDE);
                awaitHits("products", "name:cup", "Cup2go");
                await().atMost(TIMEOUT).until(() -> mappingProblems(application).isEmpty());
                engine(application).rebuilds().await("products", TIMEOUT, progress -> {});
            }
            assertThat(searches.isDone()).isFalse();
        } finally {
            reader.shutdown();
            assertThat(reader.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
        }
        assertThat(failedSearches).isEmpty();
    }

    private static void searchTeapot(List<Object> failures) {
        try {
            assertThat(search("products", "name:teapot", "name")).containsExactly("Teapot");
        } catch (IOException | AssertionError failure) {
            failures.add(failure);
        }
    }

    private static String mappingWith(String analyzer) throws IOException {
        String json = "{\"properties\": {\"name\": {\"type\": \"text\", \"analyzer\": \"" + analyzer + "\"}}}";
        return "--fanout.opensearch.products.mapping="
                + Files.writeString(directory.resolve(analyzer + ".json"), json).toUri();
    }

    private static void awaitMappingProblem(ApplicationContext application, String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(mappingProblems(application)).anyMatch(problem -> problem.contains(text)));
    }

    private static List<String> mappingProblems(ApplicationContext application) {
        return engine(application).status().problems().stream()
                .filter(problem -> problem.kind().equals("mapping_changed"))
                .map(problem -> problem.cause() + problem.remedy())
                .toList();
    }

    @Test
    void properties_take_over_the_position_and_the_documents_of_a_bean_that_was_not_self_gated() {
        ApplicationContextRunner runner = Contexts.runner(database.dataSource());
        runner.withUserConfiguration(OrderIndex.class).run(context -> {
            deliver(context, "1");
            engine(context).children().pause("search");
            placeOrder(context, "2");
        });
        runner.withPropertyValues(
                        "spring.elasticsearch.uris=" + servers.elasticsearch,
                        "fanout.opensearch.search.stream=orders",
                        "fanout.opensearch.search.index=orders")
                .run(context -> {
                    engine(context).children().resume("search");
                    deliver(context, "3");
                    await().atMost(TIMEOUT)
                            .untilAsserted(() -> assertThat(search("orders", "*", "fanout.id"))
                                    .containsExactlyInAnyOrder("1", "2", "3"));
                    assertThat(engine(context).status().problems())
                            .noneMatch(problem -> problem.kind().matches("store_.*|mapping_changed"));
                });
    }

    @Test
    void a_new_index_starts_from_the_history_unless_it_declines_and_a_new_topic_at_the_tail() {
        ApplicationContextRunner runner = Contexts.runner(database.dataSource());
        runner.run(context -> {
            placeOrder(context, "1");
            Drained.await(engine(context), TIMEOUT);
        });

        runner.withPropertyValues(
                        "spring.elasticsearch.uris=" + servers.elasticsearch,
                        "spring.kafka.bootstrap-servers=" + servers.brokers,
                        "fanout.opensearch.whole.stream=orders",
                        "fanout.opensearch.recent.stream=orders",
                        "fanout.opensearch.recent.from-history=false",
                        "fanout.kafka.late.stream=orders")
                .run(context -> {
                    placeOrder(context, "2");
                    Drained.await(engine(context), TIMEOUT);
                    await().atMost(TIMEOUT).untilAsserted(() -> {
                        assertThat(search("whole", "*", "fanout.id")).containsExactlyInAnyOrder("1", "2");
                        assertThat(search("recent", "*", "fanout.id")).containsExactly("2");
                    });
                    assertThat(firstEvent("late").entity().id()).isEqualTo("2");
                });
    }

    @Test
    void kafka_is_reached_through_connection_details_or_properties_with_or_without_boots_support() {
        ApplicationContextRunner runner = Contexts.runner(database.dataSource());
        ApplicationContextRunner connected = runner.withPropertyValues("spring.kafka.bootstrap-servers=not-an-address")
                .withBean(KafkaConnectionDetails.class, () -> () -> List.of(servers.brokers));
        Map.of(
                        "supported",
                        connected
                                .withConfiguration(AutoConfigurations.of(KafkaAutoConfiguration.class))
                                .withPropertyValues("spring.kafka.producer.transaction-id-prefix=shop-"),
                        "details",
                        connected,
                        "properties",
                        runner.withPropertyValues("spring.kafka.bootstrap-servers=" + servers.brokers)
                                .withClassLoader(new FilteredClassLoader(
                                        "org.springframework.kafka", "org.springframework.boot.kafka")))
                .forEach((topic, variant) -> variant.withPropertyValues(
                                "fanout.kafka.out.stream=orders", "fanout.kafka.out.topic=" + topic)
                        .run(context -> {
                            placeOrder(context, topic);
                            assertThat(firstEvent(topic).entity().id()).isEqualTo(topic);
                        }));
    }

    static class OrderIndex {

        @Bean
        OpenSearchTransport transport() {
            return ApacheHttpClient5TransportBuilder.builder(HttpHost.create(URI.create(servers.elasticsearch)))
                    .setMapper(new JacksonJsonpMapper())
                    .build();
        }

        @Bean
        @FanoutProjection(name = "search", stream = "orders")
        OpenSearchSink orders(OpenSearchTransport transport) {
            return OpenSearchSink.builder(new OpenSearchClient(transport), "orders")
                    .mapping("{}")
                    .document(Event::payload)
                    .build();
        }
    }

    /** Starts the application with the manual's properties. The arguments replace its addresses. */
    private ConfigurableApplicationContext start(String... overrides) throws IOException {
        List<String> properties = new ArrayList<>(blocks(TUTORIAL, "properties"));
        properties.add("fanout.streams.order.entities=order"); // stands for the tutorial's handler of orders
        properties.addAll(blocks("docs/recipes/publish-to-a-broker.md", "properties"));
        List<String> arguments = new ArrayList<>(List.of(
                "--spring.datasource.url=" + database.jdbcUrl(),
                "--spring.datasource.username=" + database.user(),
                "--spring.datasource.password=" + database.password(),
                "--spring.elasticsearch.uris=" + servers.elasticsearch,
                "--spring.kafka.bootstrap-servers=" + servers.brokers));
        arguments.addAll(List.of(overrides));
        return new SpringApplicationBuilder(Catalog.class)
                .properties(properties.stream().flatMap(String::lines).toArray(String[]::new))
                .run(arguments.toArray(String[]::new));
    }

    private static void deliver(ApplicationContext context, String order) throws Exception {
        assertThat(engine(context).awaitApplied(placeOrder(context, order), TIMEOUT))
                .containsEntry("search", Applied.APPLIED);
    }

    private static void awaitHits(String index, String query, String... names) {
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> assertThat(search(index, query, "name")).containsExactlyInAnyOrder(names));
    }

    /** Throws for an error status. */
    private static List<String> search(String index, String query, String field) throws IOException {
        URI uri = URI.create(servers.elasticsearch + "/" + index + "/_search?q=" + query);
        try (InputStream response = uri.toURL().openStream()) {
            return JsonPath.read(response, "$.hits.hits[*]._source." + field);
        }
    }

    private static Event firstEvent(String topic) {
        try (var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", servers.brokers, "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            return KafkaRecords.decode(await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(100)), records -> !records.isEmpty())
                    .iterator()
                    .next());
        }
    }

    private static List<String> blocks(String page, String language) throws IOException {
        return Pattern.compile("```" + language + "\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(Servers.ROOT.resolve(page)))
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
