// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.StartRefusedException;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionTemplate;

/** Starts and stops the replicas of applications on one database, with default streams and short leases. */
public final class Replicas implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The calls of all replicas, as their beans record them. */
    public static final class Calls extends CopyOnWriteArrayList<String> {
        private static final long serialVersionUID = 1L;
    }

    public record Replica(AnnotationConfigApplicationContext context) implements AutoCloseable {

        @SuppressWarnings("unchecked")
        public Fanout<Connection> fanout() {
            return context.getBean(Fanout.class);
        }

        public void commit(Runnable work) {
            new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                    .executeWithoutResult(_ -> work.run());
        }

        public void publish(Object... events) {
            commit(() -> List.of(events).forEach(context::publishEvent));
        }

        public List<Problem> problems(String kind) {
            return fanout().inspect().problems(fanout().status()).stream()
                    .filter(problem -> problem.kind().equals(kind))
                    .toList();
        }

        @Override
        public void close() {
            context.close();
        }
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    public final Calls calls = new Calls();
    public final JdbcTemplate jdbc;
    private final HikariDataSource pool;
    private final List<Replica> started = new CopyOnWriteArrayList<>();

    public Replicas(TestDatabase database) {
        database.reset();
        pool = database.pool(30);
        jdbc = new JdbcTemplate(pool);
    }

    public static ConditionFactory eventually() {
        return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(30));
    }

    /** Starts a replica with these bean classes, and with the strings among them as its properties. */
    public Replica start(Object... parts) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        TestPropertyValues properties = TestPropertyValues.of(
                "fanout.lease-length=3s", "fanout.heartbeat-interval=300ms", "fanout.reconcile-interval=200ms");
        for (Object part : parts) {
            if (part instanceof Class<?> bean) {
                context.register(bean);
            } else {
                properties = properties.and(part.toString());
            }
        }
        properties.applyTo(context);
        context.registerBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""));
        context.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(pool));
        context.registerBean(JdbcTemplate.class, () -> jdbc);
        context.registerBean(Calls.class, () -> calls);
        context.register(Transactions.class);
        context.register(Configurations.getClasses(AutoConfigurations.of(
                FanoutAutoConfiguration.class,
                FanoutAppenderAutoConfiguration.class,
                FanoutHandlersAutoConfiguration.class,
                FanoutTransactionAutoConfiguration.class)));
        context.refresh();
        Replica replica = new Replica(context);
        started.add(replica);
        return replica;
    }

    /** Returns the message with which the start is refused. */
    public String refusal(Object... parts) {
        Throwable failure = catchThrowable(() -> start(parts));
        assertThat(failure).as("the refusal").isNotNull();
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        assertThat(cause).isInstanceOf(StartRefusedException.class);
        return String.valueOf(cause.getMessage());
    }

    public void awaitCalls(String... expected) {
        eventually().untilAsserted(() -> assertThat(calls).containsExactlyInAnyOrder(expected));
    }

    @Override
    public void close() {
        started.forEach(Replica::close);
        pool.close();
    }
}
