// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.deliver;
import static dev.fanout.spring.boot.internal.handlers.Applications.rebuild;
import static dev.fanout.spring.boot.internal.handlers.Applications.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.Payload;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.aot.hint.predicate.RuntimeHintsPredicates;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

@FanoutTest
class AnnotatedProjectionTest {

    private final TestDatabase database;

    AnnotatedProjectionTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    record Line(String sku) {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    abstract static class Base<P> {
        final List<Object> seen = new CopyOnWriteArrayList<>();

        @OnEvent("order.inherited")
        void inherited(P payload) {
            seen.add(payload);
        }
    }

    @FanoutProjection(name = "routes", stream = "orders")
    static class Routes extends Base<Line> {

        Routes(Fanout<Connection> fanout, EventAppender appender) {}

        @OnEvent({"order.placed", "order.changed"})
        void lines(Event event, List<Line> lines) {
            seen.add(event.type() + " " + lines.get(0).sku());
        }

        @OnEvent("order.*")
        Outcome other(Payload payload) {
            seen.add("other " + payload.json());
            return Outcome.skip("not needed");
        }

        @OnEvent("order.line.*")
        void line(Line line) {
            seen.add("line " + line.sku());
        }

        @OnEvent
        void paid(Paid paid) {
            seen.add(paid);
        }

        @OnEvent("order.deleted")
        void deleted(@Nullable Line none, Event event) {
            seen.add("deleted " + event.deleted() + " " + none);
        }
    }

    @Test
    void eachEventReachesTheMostSpecificMethodAndOtherTypesAreFiltered() {
        runner(database.pool(6), Routes.class).run(context -> {
            append(
                    context,
                    Append.to("order", "1")
                            .event("order.placed", List.of(new Line("a")))
                            .event("order.changed", List.of(new Line("b")))
                            .event("order.line.added", new Line("c"))
                            .event("order.noted", 7)
                            .event("order.paid", new Paid("1"))
                            .event("order.inherited", new Line("d"))
                            .deleted());
            assertThat(deliver(context, "invoice.sent", 1)).containsEntry("routes", Applied.FILTERED);
            await().untilAsserted(() -> assertThat(context.getBean(Routes.class).seen)
                    .containsExactly(
                            "order.placed a",
                            "order.changed b",
                            "line c",
                            "other 7",
                            new Paid("1"),
                            new Line("d"),
                            "deleted true null"));
        });
    }

    static class Failing {
        static final IOException FAILURE = new IOException("disk full");

        @OnEvent("${type}")
        void fail() throws IOException {
            throw FAILURE;
        }
    }

    static class Options {
        @Bean
        @FanoutProjection(
                name = "${prefix}-view",
                stream = "${stream:orders}",
                selfGated = true,
                filter = "{\"where\": {\"payload.sku\": \"${sku}\"}}",
                filterFunction = "all",
                delay = "${delay}",
                retrySchedule = "${delay}, 1h",
                retryOn = Exception.class,
                noRetryOn = ArithmeticException.class,
                concurrency = "${threads}",
                latestOnly = true,
                fromBeginning = true)
        Failing failing() {
            return new Failing();
        }
    }

    @Test
    void attributesBecomeTheDeclarationAndExceptionsAreNotWrapped() {
        new ApplicationContextRunner()
                .withUserConfiguration(Options.class)
                .withPropertyValues("prefix=shop", "sku=a", "delay=2m", "threads=4", "type=order.placed")
                .run(context -> {
                    ChildSpec<Connection> child = new HandlerRegistry(
                                    context.getBeanFactory(), context.getEnvironment(), context)
                            .projections()
                            .get(0)
                            .child();
                    assertThat(child.name()).isEqualTo("shop-view");
                    assertThat(child.retryOnTypes()).containsExactly(Exception.class);
                    assertThat(child.noRetryOnTypes()).containsExactly(ArithmeticException.class);
                    assertThat(child.stream()).isEqualTo("orders");
                    assertThat(child.kind()).isEqualTo(ChildSpec.Kind.SELF_GATED);
                    assertThat(child.filter())
                            .isEqualTo(Filter.type("order.placed")
                                    .where("payload.sku")
                                    .equalTo("a"));
                    assertThat(child.filterFunction()).isEqualTo("all");
                    assertThat(child.delay()).isEqualTo(Duration.ofMinutes(2));
                    assertThat(child.retryIntervals()).containsExactly(Duration.ofMinutes(2), Duration.ofHours(1));
                    assertThat(child.concurrency()).isEqualTo(4);
                    assertThat(child.isLatestOnly()).isTrue();
                    assertThat(child.isFromBeginning()).isTrue();
                    Event event = new Event(
                            UUID.randomUUID(),
                            EntityRef.of("order", "1"),
                            1,
                            "order.placed",
                            Payload.of("1", Codec.defaultCodec()),
                            Map.of(),
                            Instant.EPOCH,
                            false);
                    assertThatThrownBy(() ->
                                    Objects.requireNonNull(child.projection()).apply(event))
                            .isSameAs(Failing.FAILURE);
                });
    }

    @FanoutProjection(name = "table", stream = "orders", transactional = true)
    static class Table {
        private final AtomicBoolean failed = new AtomicBoolean();

        @OnEvent("*")
        void insert(Connection tx, Line line) throws SQLException {
            try (PreparedStatement insert = tx.prepareStatement("insert into line values (?)")) {
                insert.setString(1, line.sku());
                insert.execute();
            }
            if (!failed.getAndSet(true)) {
                throw new IllegalStateException("first attempt");
            }
        }

        @OnReset
        void empty(Connection tx) throws SQLException {
            try (PreparedStatement delete = tx.prepareStatement("delete from line")) {
                delete.execute();
            }
        }
    }

    @Test
    void aTransactionalHandlerWritesOnceAndIsRebuiltThroughItsResetMethod() {
        database.execute("create table line (sku text)");
        runner(database.pool(6), Table.class, Routes.class).run(context -> {
            deliver(context, "anything", new Line("a"));
            assertThat(database.column("select sku from line")).containsExactly("a");

            database.execute("insert into line values ('stale')");
            assertThat(rebuild(context, "table").state()).isEqualTo(Rebuild.State.DONE);
            assertThat(database.column("select sku from line")).containsExactly("a");
            assertThatThrownBy(() -> rebuild(context, "routes")).hasMessageContaining("is not rebuilt");
        });
    }

    @FanoutProjection(name = "view", stream = "orders", transactional = true)
    static class JdbcView {
        private final AtomicInteger attempts = new AtomicInteger();
        private final JdbcTemplate jdbc;

        JdbcView(DataSource dataSource) {
            this.jdbc = new JdbcTemplate(dataSource);
        }

        @OnEvent("*")
        void insert(Line line) {
            jdbc.update("insert into line_view values (?)", line.sku());
            if (attempts.incrementAndGet() <= 2) {
                throw new IllegalStateException("attempt " + attempts);
            }
        }
    }

    @Test
    void aJdbcTemplateInATransactionalHandlerWritesOnceAfterTwoFailures() {
        database.execute("create table line_view (sku text)");
        runner(database.pool(6), JdbcView.class, Transactions.class)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .run(context -> {
                    deliver(context, "anything", new Line("a"));
                    assertThat(database.column("select sku from line_view")).containsExactly("a");
                });
    }

    /** Records whether a transaction was active, which shows that the call went through the proxy. */
    static class Advised {
        static final Map<String, Boolean> IN_TRANSACTION = new ConcurrentHashMap<>();
        private final String name;

        Advised(String name) {
            this.name = name;
        }

        Outcome record() {
            IN_TRANSACTION.put(name, TransactionSynchronizationManager.isActualTransactionActive());
            return Outcome.applied();
        }
    }

    @FanoutProjection(name = "subclass", stream = "orders")
    static class Subclassed extends Advised {
        Subclassed() {
            super("subclass");
        }

        @OnEvent("order.placed")
        @Transactional
        void placed() {
            record();
        }
    }

    interface Placed {
        void placed();
    }

    @FanoutProjection(name = "jdk", stream = "orders")
    static class JdkProxied extends Advised implements Placed {
        JdkProxied() {
            super("jdk");
        }

        @Override
        @OnEvent("order.placed")
        @Transactional
        public void placed() {
            record();
        }
    }

    @FanoutProjection(name = "direct", stream = "orders")
    static class Direct extends Advised implements Projection {
        Direct() {
            super("direct");
        }

        @Override
        @Transactional
        public Outcome apply(Event event) {
            return record();
        }
    }

    @FanoutProjection(name = "scoped", stream = "orders")
    @Scope(scopeName = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
    static class Scoped extends Advised {
        Scoped() {
            super("scoped");
        }

        @OnEvent("order.placed")
        @Transactional
        void placed() {
            record();
        }
    }

    @EnableTransactionManagement
    static class Transactions {}

    @Test
    void handlersAreCalledThroughTheirProxiesEvenWithLazyInitialization() {
        runner(database.pool(6), Transactions.class, Subclassed.class, JdkProxied.class, Direct.class, Scoped.class)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> {
                    deliver(context, "order.placed", 1);
                    assertThat(Advised.IN_TRANSACTION)
                            .isEqualTo(Map.of("subclass", true, "jdk", true, "direct", true, "scoped", true));
                    assertThatThrownBy(() -> rebuild(context, "direct")).hasMessageContaining("is not rebuilt");
                });
    }

    @Test
    void aotProcessingRegistersHandlersAndPayloadTypes() {
        RuntimeHints hints = new RuntimeHints();
        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, Options.class, Routes.class, Table.class);

        assertThat(RuntimeHintsPredicates.reflection().onType(Line.class)).accepts(hints);
        assertThat(RuntimeHintsPredicates.reflection().onType(Paid.class)).accepts(hints);
        assertThat(Objects.requireNonNull(hints.reflection().getTypeHint(Failing.class))
                        .methods())
                .anyMatch(method -> method.getName().equals("fail"));
        assertThat(Objects.requireNonNull(hints.reflection().getTypeHint(Table.class))
                        .methods())
                .anyMatch(method -> method.getName().equals("empty"));
    }
}
