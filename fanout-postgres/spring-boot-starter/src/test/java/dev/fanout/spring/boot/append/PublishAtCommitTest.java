// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutInterceptor;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

@FanoutTest
class PublishAtCommitTest {

    @FanoutEvent(type = "product.sold", entity = "product", id = "id")
    record Sold(String id, Object note) {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @ImportAutoConfiguration({FanoutHandlersAutoConfiguration.class, FanoutTransactionAutoConfiguration.class})
    static class Handlers {
        final CountDownLatch forwarded = new CountDownLatch(5);
        private final AtomicBoolean failed = new AtomicBoolean();

        @FanoutHandler("forward")
        @Transactional
        void forward(Placed order) {
            publish("forwarded", order.id());
            if (order.id().equals("3") && !failed.getAndSet(true)) {
                throw new IllegalStateException("fails once");
            }
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    forwarded.countDown();
                }
            });
        }
    }

    private static final ThreadLocal<Integer> STATEMENTS = ThreadLocal.withInitial(() -> 0);
    private static final ThreadLocal<String> USER = ThreadLocal.withInitial(() -> "");
    private static ConfigurableApplicationContext context;

    private final JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
    private final TransactionTemplate tx = template(TransactionDefinition.PROPAGATION_REQUIRED);

    @BeforeAll
    static void start(TestDatabase database) {
        var application = new AnnotationConfigApplicationContext();
        TestPropertyValues.of(
                        "fanout.publish=at-commit",
                        "fanout.batch-bytes=2MB",
                        "fanout.retry-backoff=10ms",
                        "fanout.streams.products.entities=product")
                .applyTo(application);
        application.registerBean(DataSource.class, () -> counting(DataSource.class, database.pool(12)));
        application.registerBean(FanoutCustomizer.class, () -> builder -> builder.interceptor(new UserHeader()));
        application.register(AppenderFixture.class, Handlers.class);
        application.refresh();
        context = application;
    }

    @AfterAll
    static void stop() {
        context.close();
    }

    @Test
    void concurrent_checkouts_do_not_deadlock() {
        jdbc.execute("create table checkout (id int primary key)");
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            IntStream.range(0, 200)
                    .mapToObj(id -> CompletableFuture.runAsync(() -> checkout(id), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            threads.shutdownNow();
        }
        assertThat(notes("cart-%")).hasSize(800);
    }

    private void checkout(int id) {
        tx.executeWithoutResult(status -> {
            jdbc.update("insert into checkout values (?)", id);
            new Random(id).ints(4, 0, 20).forEach(product -> publish("cart-" + product, id));
        });
    }

    @Test
    void ten_events_cost_one_round_trip() {
        tx.executeWithoutResult(status -> publish("warm", 0));
        for (int entities : List.of(10, 3, 1)) {
            STATEMENTS.set(0);
            tx.executeWithoutResult(status -> IntStream.range(0, 10).forEach(i -> publish("ten-" + i % entities, i)));
            assertThat(STATEMENTS.get()).isOne();
        }
        assertThat(notes("ten-%")).hasSize(30);
    }

    @Test
    void the_payload_and_headers_are_captured_when_published() {
        tx.executeWithoutResult(status -> {
            int[] note = {1};
            USER.set("clerk");
            publish("captured", note);
            USER.remove();
            note[0] = 2;
        });
        assertThat(notes("captured")).containsExactly("[1]");
        assertThat(column("headers ->> 'user'", "captured")).containsExactly("clerk");
    }

    @Test
    void a_savepoint_rollback_drops_later_events_and_keeps_earlier_ones() {
        tx.executeWithoutResult(status -> {
            Object first = status.createSavepoint();
            publish("nested", 0);
            status.rollbackToSavepoint(first);
            publish("nested", 1);
            template(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(nested -> {
                Append direct = Append.to("product", "nested").event("product.counted", 2);
                assertThat(context.getBean(EventAppender.class).append(direct).version())
                        .isEqualTo(2);
                publish("nested", 3);
                nested.setRollbackOnly();
            });
            template(TransactionDefinition.PROPAGATION_NESTED).executeWithoutResult(nested -> publish("nested", 4));
        });
        assertThat(notes("nested")).containsExactly("1", "4");
    }

    @Test
    @SuppressWarnings("unchecked")
    void a_direct_append_follows_the_published_events_of_its_entity() {
        Fanout<Connection> fanout = context.getBean(Fanout.class);
        Append direct = Append.to("product", "mixed").event("product.sold", new Sold("mixed", 2));
        tx.executeWithoutResult(status -> {
            publish("mixed", 1);
            jdbc.execute((Connection connection) -> fanout.append(connection, direct));
            publish("mixed", 3);
        });
        assertThat(notes("mixed")).containsExactly("1", "2", "3");
    }

    @Test
    void events_are_written_in_the_order_of_their_publication_also_over_the_batch_limit() {
        List<String> ids = List.of("sequence-d", "sequence-c", "sequence-d", "sequence-b", "sequence-a");
        tx.executeWithoutResult(status -> ids.forEach(id -> publish(id, "x".repeat(600_000))));
        assertThat(idsInHistory("sequence-%")).isEqualTo(ids);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void a_direct_append_locks_no_published_entity_and_warns_once_that_it_goes_first(CapturedOutput log) {
        EventAppender appender = context.getBean(EventAppender.class);
        tx.executeWithoutResult(status -> {
            publish("turn-1", 0);
            for (String id : List.of("turn-2", "turn-3")) {
                appender.append(Append.to("receipt", id).publish("products").event("issued", new Sold(id, 0)));
            }
        });
        assertThat(idsInHistory("turn-%")).containsExactly("turn-2", "turn-3", "turn-1");
        assertThat(log).containsOnlyOnce("'receipt' precedes an event of 'product'");
    }

    @Test
    void a_direct_append_of_another_tenant_or_outside_the_stream_leaves_published_events_waiting() {
        EventAppender appender = context.getBean(EventAppender.class);
        tx.executeWithoutResult(status -> {
            publish("waiting", 0);
            appender.append(sold("other", "unrelated"));
            appender.append(sold("default", "unrelated").historyOnly());
            assertThat(notes("waiting")).isEmpty();
        });
        assertThat(notes("waiting")).hasSize(1);
    }

    private static Append sold(String tenant, String id) {
        return Append.to(new EntityRef(tenant, "product", id)).event("product.sold", new Sold(id, 0));
    }

    private List<String> idsInHistory(String ids) {
        return jdbc.queryForList(
                "select payload ->> 'id' from fanout.event where payload ->> 'id' like ? order by seq",
                String.class,
                ids);
    }

    @Test
    void the_commit_fails_if_an_sql_savepoint_undoes_an_early_write() {
        EventAppender appender = context.getBean(EventAppender.class);
        Append direct = Append.to("product", "undone").event("product.counted", 0);
        for (boolean writesAgain : List.of(false, true)) {
            assertThatThrownBy(() -> tx.executeWithoutResult(status -> {
                        publish("undone", 1);
                        jdbc.execute("savepoint own");
                        appender.append(direct);
                        jdbc.execute("rollback to own");
                        publish("undone", 2);
                        if (writesAgain) {
                            appender.append(direct);
                        }
                    }))
                    .hasMessageContaining("savepoint that was set through JDBC or SQL");
        }
        assertThat(notes("undone")).isEmpty();
    }

    @Test
    void a_suspended_transaction_keeps_its_own_events() {
        tx.executeWithoutResult(status -> {
            publish("suspended", "outer");
            template(TransactionDefinition.PROPAGATION_REQUIRES_NEW)
                    .executeWithoutResult(inner -> publish("suspended", "inner"));
        });
        assertThat(notes("suspended")).containsExactly("inner", "outer");
    }

    @Test
    void callbacks_can_publish_until_the_commit() {
        context.getBean(JdbcTransactionManager.class).addListener(new TransactionExecutionListener() {
            @Override
            public void beforeCommit(TransactionExecution transaction) {
                if (transaction.getTransactionName().equals("late")) {
                    publish("late", 2);
                }
            }
        });
        tx.setName("late");
        TransactionSynchronization callbacks = new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                publish("late", 1);
            }

            @Override
            public void afterCommit() {
                publish("late", 3);
            }
        };
        assertThatThrownBy(() -> tx.executeWithoutResult(
                        status -> TransactionSynchronizationManager.registerSynchronization(callbacks)))
                .hasMessageContaining("no active transaction");
        assertThat(notes("late")).containsExactly("1", "2");
    }

    @Test
    void events_over_the_batch_limit_are_written_early() {
        tx.executeWithoutResult(status -> {
            IntStream.range(0, 3).forEach(i -> publish("large", i + "x".repeat(800_000)));
            assertThat(column("version", "large")).hasSize(2);
        });
        assertThat(column("left(payload ->> 'note', 1)", "large")).containsExactly("0", "1", "2");
    }

    @Test
    void a_timeout_at_the_commit_rolls_the_change_back() {
        assertThatThrownBy(() -> tx.executeWithoutResult(status -> {
                    jdbc.execute("create table expired ()");
                    publish("expired", 1);
                    Object holder = TransactionSynchronizationManager.getResource(context.getBean(DataSource.class));
                    ((ConnectionHolder) Objects.requireNonNull(holder)).setTimeoutInMillis(-1);
                }))
                .isInstanceOf(QueryTimeoutException.class);
        assertThat(jdbc.queryForObject("select to_regclass('expired')", String.class))
                .isNull();
    }

    @Test
    void a_transactional_handler_publishes_once_despite_a_failure() throws InterruptedException {
        tx.executeWithoutResult(status -> IntStream.range(0, 5).forEach(i -> context.publishEvent(new Placed("" + i))));
        assertThat(context.getBean(Handlers.class).forwarded.await(20, TimeUnit.SECONDS))
                .isTrue();
        assertThat(notes("forwarded")).containsExactlyInAnyOrder("0", "1", "2", "3", "4");
    }

    private static void publish(String id, Object note) {
        context.publishEvent(new Sold(id, note));
    }

    private List<String> notes(String ids) {
        return column("payload ->> 'note'", ids);
    }

    private List<String> column(String expression, String ids) {
        return jdbc.queryForList(
                "select " + expression + " from fanout.event where payload ->> 'id' like ? order by version",
                String.class,
                ids);
    }

    private static TransactionTemplate template(int propagation) {
        TransactionTemplate template = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
        template.setPropagationBehavior(propagation);
        return template;
    }

    private static <T> T counting(Class<T> type, Object target) {
        ProxyFactory proxy = new ProxyFactory(type, (MethodInterceptor) call -> {
            if (call.getMethod().getName().startsWith("execute")) {
                STATEMENTS.set(STATEMENTS.get() + 1);
            }
            Object result = call.proceed();
            Class<?> returned = call.getMethod().getReturnType();
            return result != null && (returned == Connection.class || Statement.class.isAssignableFrom(returned))
                    ? counting(returned, result)
                    : result;
        });
        proxy.setTarget(target);
        return type.cast(proxy.getProxy(PublishAtCommitTest.class.getClassLoader()));
    }

    private static final class UserHeader implements FanoutInterceptor, FanoutInterceptor.Scope {
        @Override
        public Scope beforeAppend(List<Append> batch) {
            return this;
        }

        @Override
        public Map<String, String> headers(Append append) {
            return Map.of("user", USER.get());
        }

        @Override
        public void close() {}
    }
}
