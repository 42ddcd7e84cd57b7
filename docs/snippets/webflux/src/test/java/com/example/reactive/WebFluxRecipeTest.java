// SPDX-License-Identifier: Apache-2.0
package com.example.reactive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.spi.ConnectionFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Runs the recipe for WebFlux and R2DBC, with the tables and properties of its page. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class WebFluxRecipeTest {

    private static final Path PAGE = Path.of("..", "..", "recipes", "publish-from-webflux.md");
    private static final String NO_ENGINE = "would receive no event";
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @EnableAutoConfiguration
    static class Application {}

    private TestDatabase database;

    @BeforeEach
    void createTables(TestDatabase database) throws IOException {
        this.database = database;
        database.reset();
        database.execute(block("sql"));
    }

    @Test
    void each_committed_order_gets_one_invoice_and_a_rollback_gives_no_event() throws IOException {
        try (var application = start(Databases.class, Orders.class, Invoices.class)) {
            Mono<Void> failing = application
                    .getBean(Orders.class)
                    .place(new Orders.Placed("rolled-back", 1))
                    .then(Mono.error(new IllegalStateException("after the emit")));
            assertThatThrownBy(() -> inTransaction(application, failing)).hasMessage("after the emit");

            WebClient http = WebClient.create("http://127.0.0.1:" + port(application));
            Flux.range(1, 100)
                    .flatMap(
                            i -> http.post()
                                    .uri("/orders")
                                    .bodyValue(new Orders.Placed("o'" + i, i))
                                    .retrieve()
                                    .toBodilessEntity(),
                            16)
                    .blockLast(PATIENCE);
            Drained.await(application.getBean(Fanout.class), PATIENCE);

            assertThat(database.number("select count(*) from fanout.event")).isEqualTo(100);
            assertThat(database.column("select order_id || ' ' || cents from invoice"))
                    .hasSize(100)
                    .containsExactlyInAnyOrderElementsOf(database.column("select id || ' ' || cents from orders"));
        }
    }

    @Test
    void clients_that_hang_up_never_separate_an_order_from_its_event() throws IOException {
        List<String> confirmed;
        try (var application = start(Databases.class, Orders.class, Invoices.class)) {
            int port = port(application);
            // A client waits longer after a hang-up, and less after a response. Half of them thus hang up, at any load.
            AtomicInteger millis = new AtomicInteger(20);
            confirmed = Flux.range(0, 1000)
                    .flatMap(
                            i -> Mono.fromCallable(() -> {
                                        boolean answered = postOrHangUp(port, "o" + i, 1 + millis.get() * (i % 10) / 5);
                                        millis.updateAndGet(wait -> answered ? wait * 9 / 10 : wait * 11 / 10 + 1);
                                        return answered ? "o" + i : null;
                                    })
                                    .subscribeOn(Schedulers.boundedElastic()),
                            16)
                    .collectList()
                    .block(PATIENCE.multipliedBy(3));
        }

        assertThat(confirmed).hasSizeBetween(100, 900);
        assertThat(database.column("select id from orders")).containsAll(confirmed);
        assertEachOrderHasItsEvent();
    }

    /** A hang-up reaches the controller as a cancellation. Without HTTP, it hits the short critical moment more often. */
    @Test
    void cancelled_calls_never_separate_an_order_from_its_event() throws IOException {
        try (var application = start(Databases.class, Orders.class, Invoices.class)) {
            Orders orders = application.getBean(Orders.class);
            AtomicInteger micros = new AtomicInteger(5000);
            Flux.range(0, 4000)
                    .flatMap(
                            i -> orders.place(new Orders.Placed("o" + i, i))
                                    .thenReturn(true)
                                    .timeout(Duration.ofNanos(200L * micros.get() * (1 + i % 10)), Mono.just(false))
                                    .doOnNext(done ->
                                            micros.updateAndGet(wait -> done ? wait * 95 / 100 : wait * 102 / 100 + 1)),
                            16)
                    .blockLast(PATIENCE);
        }

        assertThat(database.number("select count(*) from orders")).isPositive();
        assertEachOrderHasItsEvent();
    }

    private void assertEachOrderHasItsEvent() {
        assertThat(database.column("""
                select coalesce('no event: ' || o.id, 'no order: ' || e.id)
                from orders o full join (select payload ->> 'id' as id from fanout.event) e on e.id = o.id
                where o.id is null or e.id is null
                """)).isEmpty();
    }

    @Test
    void more_requests_than_the_server_has_connections_share_the_pool() throws IOException {
        try (var application = start(Databases.class, Orders.class, Invoices.class)) {
            int requests = (int) database.number("select current_setting('max_connections')::int") + 50;
            Orders orders = application.getBean(Orders.class);
            Flux.range(0, requests)
                    .flatMap(i -> orders.place(new Orders.Placed("o" + i, i)), requests)
                    .blockLast(PATIENCE);

            assertThat(application.getBean(ConnectionFactory.class)).isInstanceOf(ConnectionPool.class);
            assertThat(database.number("select count(*) from fanout.event")).isEqualTo(requests);
        }
    }

    /** Writes through both drivers, and then fails once. */
    static class FailsOnce {
        private final AtomicBoolean failed = new AtomicBoolean();
        private final JdbcTemplate jdbc;
        private final DatabaseClient db;

        FailsOnce(JdbcTemplate jdbc, DatabaseClient db) {
            this.jdbc = jdbc;
            this.db = db;
        }

        @FanoutHandler("both-drivers")
        @Transactional("jdbcTx")
        public void write(Orders.Placed order) {
            jdbc.update("insert into invoice values ('jdbc', ?)", order.cents());
            db.sql("insert into invoice values ('r2dbc', 0)").then().block(PATIENCE);
            if (!failed.getAndSet(true)) {
                throw new IllegalStateException("the first call fails");
            }
        }
    }

    @Test
    void a_handler_may_block_and_only_its_r2dbc_writes_repeat() throws IOException {
        try (var application = start(Databases.class, Orders.class, FailsOnce.class)) {
            application.getBean(Orders.class).place(new Orders.Placed("1", 1)).block(PATIENCE);

            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(database.column("select order_id from invoice"))
                            .containsExactlyInAnyOrder("jdbc", "r2dbc", "r2dbc"));
        }
    }

    @Test
    void publish_event_throws_in_a_reactive_transaction() throws IOException {
        try (var application = start(Databases.class, Orders.class, Invoices.class)) {
            Mono<Void> publish = Mono.fromRunnable(() -> application.publishEvent(new Orders.Placed("1", 1)));

            assertThatThrownBy(() -> inTransaction(application, publish))
                    .isInstanceOf(InvalidDataAccessApiUsageException.class)
                    .hasMessageContaining("fanout.emit")
                    .hasMessageNotContaining("fallbackTransaction");
            assertThat(database.number("select count(*) from fanout.event")).isZero();
        }
    }

    @Test
    void emit_refuses_an_unknown_entity_type_but_not_an_unknown_event_type() throws IOException {
        try (var application = start(Databases.class, Orders.class, Invoices.class)) {
            assertThatThrownBy(() -> database.execute("select fanout.emit('ordr', '1', 'order.placed')"))
                    .hasMessageContaining("stream");
            database.execute("select fanout.emit('order', '1', 'order.plcaed', '{\"id\": \"1\", \"cents\": 1}')");
            Drained.await(application.getBean(Fanout.class), PATIENCE);

            assertThat(database.number("select count(*) from fanout.event")).isOne();
            assertThat(database.column("select order_id from invoice")).isEmpty();
        }
    }

    static class ReturnsMono {
        @FanoutHandler("reactive")
        public Mono<Orders.Placed> handle(Orders.Placed order) {
            return Mono.just(order);
        }
    }

    @Test
    void a_handler_that_returns_a_mono_fails_the_start() {
        assertThatThrownBy(() -> start(Databases.class, ReturnsMono.class).close())
                .hasStackTraceContaining("ReturnsMono")
                .hasStackTraceContaining("Outcome");
    }

    @Test
    void without_the_pool_bean_the_start_is_refused() {
        assertThatThrownBy(() -> start(Orders.class, Plain.class).close())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("Plain", NO_ENGINE, "docs/recipes/publish-from-webflux.md");
    }

    static class Plain {
        @FanoutHandler("plain")
        public void handle(Orders.Placed order) {}
    }

    @Test
    void an_application_that_needs_no_engine_gets_no_warning(CapturedOutput log) throws IOException {
        start(Orders.class).close();
        builder(Orders.class, Plain.class).run("--fanout.enabled=false").close();
        builder(Orders.class, Plain.class).run("--fanout.append-only=true").close();

        assertThat(log.getAll()).doesNotContain(NO_ENGINE);
    }

    /** Imports only the listed auto-configuration, as each of Spring Boot's test slices does. */
    @ImportAutoConfiguration(R2dbcAutoConfiguration.class)
    static class Slice {}

    @Test
    void a_test_slice_gets_no_warning(CapturedOutput log) throws IOException {
        try (var slice = new SpringApplicationBuilder(Slice.class, Plain.class)
                .web(WebApplicationType.NONE)
                .properties(properties())
                .run()) {
            assertThat(slice.getBeanNamesForType(ConnectionFactory.class)).hasSize(1);
            assertThat(log.getAll()).doesNotContain(NO_ENGINE);
        }
    }

    static class OwnEngine {
        @Bean
        Fanout<Connection> engine(TestDatabase database, List<FanoutCustomizer> customizers) {
            FanoutBuilder<Connection> builder =
                    Fanout.builder(PostgresStore.builder(database.dataSource()).build());
            customizers.forEach(customizer -> customizer.customize(builder));
            return builder.build();
        }
    }

    @Test
    void an_own_engine_gets_no_warning(CapturedOutput log) throws IOException {
        try (var application = builder(OwnEngine.class, Plain.class)
                .initializers(context -> context.getBeanFactory().registerSingleton("database", database))
                .run()) {
            assertThat(application.getBeanNamesForType(DataSource.class)).isEmpty();
            assertThat(log.getAll()).doesNotContain(NO_ENGINE);
        }
    }

    static class Unqualified {
        @FanoutHandler("unqualified")
        @Transactional
        public void handle(Orders.Placed order) {}
    }

    @Transactional(transactionManager = "reactiveTx", readOnly = true)
    static class ReadOnly {
        @FanoutHandler("read-only")
        public void handle(Orders.Placed order) {}
    }

    @FanoutProjection(name = "view", stream = "orders", transactional = true)
    static class View {
        @OnEvent
        @Transactional
        public void handle(Orders.Placed order) {}
    }

    @FanoutConsumer(queue = "jobs", stream = "orders")
    static class Jobs {
        @OnEvent
        @Transactional
        public void handle(Orders.Placed order) {}
    }

    @ParameterizedTest
    @ValueSource(classes = {Unqualified.class, ReadOnly.class, View.class, Jobs.class})
    void the_reactive_manager_fails_the_start_with_the_qualifier_to_add(Class<?> handler) {
        assertThatThrownBy(() -> builder(Databases.class, handler)
                        .run("--fanout.streams.orders.entities=order")
                        .close())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll(handler.getSimpleName(), "@Transactional(\"jdbcTx\")");
    }

    static class OnlyPool {
        @Bean
        @ConfigurationProperties("app.jdbc")
        HikariDataSource dataSource() {
            return new HikariDataSource();
        }
    }

    @Test
    void the_two_managers_of_spring_boot_fail_the_start_too() {
        assertThatThrownBy(() -> start(OnlyPool.class, Unqualified.class).close())
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("@Transactional(\"transactionManager\")");
    }

    @Test
    void an_append_only_process_starts_with_the_reactive_manager() throws IOException {
        try (var application = builder(Databases.class, Unqualified.class).run("--fanout.append-only=true")) {
            assertThat(application.getBeanNamesForType(Fanout.class)).hasSize(1);
        }
    }

    private static int port(ConfigurableApplicationContext application) {
        return application.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    /** Returns false if the server has not answered in time. */
    private static boolean postOrHangUp(int port, String id, int millis) throws IOException {
        String body = "{\"id\": \"" + id + "\", \"cents\": 1}";
        String request =
                "POST /orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: "
                        + body.length() + "\r\n\r\n" + body;
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setSoTimeout(millis);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            assertThat(socket.getInputStream().readNBytes(12))
                    .asString(StandardCharsets.US_ASCII)
                    .isEqualTo("HTTP/1.1 200");
            return true;
        } catch (SocketTimeoutException e) {
            return false;
        }
    }

    private static void inTransaction(ConfigurableApplicationContext application, Mono<Void> work) {
        application.getBean(TransactionalOperator.class).transactional(work).block(PATIENCE);
    }

    private ConfigurableApplicationContext start(Class<?>... beans) throws IOException {
        return builder(beans).run();
    }

    private SpringApplicationBuilder builder(Class<?>... beans) throws IOException {
        return new SpringApplicationBuilder(Application.class).sources(beans).properties(properties());
    }

    private String[] properties() throws IOException {
        String address = database.jdbcUrl().replaceAll("^jdbc:postgresql://|\\?.*", "");
        List<String> properties = new ArrayList<>(block("properties")
                .replace("localhost:5432/postgres", address)
                .replace("username=postgres", "username=" + database.user())
                .replace("password=postgres", "password=" + database.password())
                .lines()
                .toList());
        properties.addAll(
                List.of("server.address=127.0.0.1", "server.port=0", "spring.datasource.url=" + database.jdbcUrl()));
        return properties.toArray(String[]::new);
    }

    private static String block(String language) throws IOException {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(Files.readString(PAGE))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }
}
