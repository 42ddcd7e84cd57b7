// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.ReadModel.Change;
import dev.fanout.benchmarks.Ways.Address;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.TaskDecorator;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.IncompleteEventPublications;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Measures Spring Modulith's JDBC event publication registry in a Spring Boot application.
 *
 * <p>An append updates the application's row and publishes an application event, for which Modulith inserts one row.
 * After the commit, one of Boot's eight task threads calls the {@link ApplicationModuleListener} in a new transaction,
 * and Modulith marks the row as completed. Events arrive in no particular order, and concurrently.
 *
 * <p>A backlog consists of publications whose listener was never called, as after a crash. A drain resubmits them.
 * Tuned, Modulith deletes a completed row instead of updating it, and has more threads. It has no batches.
 *
 * <p>Each consumer is a listener with its own row per event. The listeners share the task threads.
 */
final class ModulithContender implements Contender {

    private static final int DRAIN_THREADS = 16;
    private static final int FIRST_PUBLICATIONS = 4_000;

    private final Workload workload;

    ModulithContender() {
        this(Workload.LIVE);
    }

    private ModulithContender(Workload workload) {
        this.workload = workload;
    }

    @Override
    public Contender configuredFor(Workload other) {
        return new ModulithContender(other);
    }

    @Override
    public String key() {
        return "modulith";
    }

    @Override
    public Way on(Address address, int consumers) {
        return new ModulithWay(address, consumers);
    }

    /** Keeps the number of publications constant, because each takes a transaction of its own. */
    @Override
    public int limit(int events, int consumers) {
        return Math.max(1, Math.min(events, FIRST_PUBLICATIONS) / consumers);
    }

    /** The application event. */
    record ThingChanged(String entity, long version, String payload) {}

    @EnableAutoConfiguration
    static class Application {}

    static class Listener {

        private final Target target;

        Listener(Target target) {
            this.target = target;
        }

        @ApplicationModuleListener
        void on(ThingChanged event) {
            target.handle(event);
        }
    }

    /** The work of a listener. */
    interface Target {
        void handle(ThingChanged event);
    }

    private final class ModulithWay implements Way {

        private final int consumers;
        private final HikariDataSource pool;
        private final ConfigurableApplicationContext context;
        private final TransactionTemplate transactions;
        private final AtomicLong completed = new AtomicLong();
        private volatile Handler handler = (entity, version) -> {};
        private volatile boolean delivering;

        ModulithWay(Address address, int consumers) {
            this.consumers = consumers;
            this.pool = Connections.pool(address, consumers);
            ApplicationTable.create(pool);
            this.context = new SpringApplicationBuilder(Application.class)
                    .bannerMode(Banner.Mode.OFF)
                    .registerShutdownHook(false)
                    .properties(
                            "spring.modulith.events.jdbc.schema-initialization.enabled=true",
                            "fanout.enabled=false",
                            // Flyway is on the class path only for another benchmark.
                            "spring.flyway.enabled=false")
                    .properties(tuning())
                    .initializers((GenericApplicationContext beans) -> register(beans))
                    .run();
            this.transactions = context.getBean(TransactionTemplate.class);
        }

        private boolean tuned() {
            return workload != Workload.LIVE && !workload.usesDefaults();
        }

        private Map<String, Object> tuning() {
            int threads = workload == Workload.DRAIN ? DRAIN_THREADS : workload.threads;
            return tuned()
                    ? Map.of(
                            "spring.modulith.events.completion-mode",
                            "delete",
                            "spring.task.execution.pool.core-size",
                            threads)
                    : Map.of();
        }

        private void handle(ThingChanged event) {
            handler.handle(event.entity(), event.version());
            if (workload.writesModel()) {
                try {
                    // The listener's transaction owns this connection.
                    ReadModel.write(
                            DataSourceUtils.getConnection(pool),
                            List.of(new Change(event.entity(), event.version(), event.payload())));
                } catch (SQLException e) {
                    throw new IllegalStateException("the read model cannot be written", e);
                }
            }
        }

        private void register(GenericApplicationContext beans) {
            beans.registerBean(DataSource.class, () -> pool);
            beans.registerBean(Target.class, () -> this::handle);
            for (int consumer = 0; consumer < consumers; consumer++) {
                beans.registerBean(ModulithListeners.type(consumer));
            }
            beans.registerBean(TaskDecorator.class, () -> task -> () -> runIfDelivering(task));
        }

        /** A task calls the listener and completes the publication. A dropped task leaves it incomplete. */
        private void runIfDelivering(Runnable task) {
            if (delivering) {
                task.run();
                completed.incrementAndGet();
            }
        }

        @Override
        public Appender appender() {
            return new Appender() {
                @Override
                public long append(String entity, String payload) {
                    return transactions.execute(status -> publish(entity, payload));
                }

                @Override
                public void close() {
                    // Each transaction returns its connection to the pool.
                }
            };
        }

        @Override
        public void fill(long events) {
            transactions.executeWithoutResult(
                    status -> context.publishEvent(new ThingChanged("SAMPLE", -1, Payloads.document())));
            // A task that is still queued when the delivery starts would deliver the sample.
            Bench.await("the dropped tasks", executor()::getCompletedTaskCount, consumers);
            new JdbcTemplate(pool).update(Sql.named("modulith-fill-publications"), Math.toIntExact(events));
        }

        private ThreadPoolExecutor executor() {
            return context.getBean(ThreadPoolTaskExecutor.class).getThreadPoolExecutor();
        }

        private long count(String query) {
            return new JdbcTemplate(pool).queryForObject(Sql.named(query), Long.class);
        }

        private long publish(String entity, String payload) {
            Connection connection = DataSourceUtils.getConnection(pool);
            try {
                long version = ApplicationTable.update(connection, entity);
                context.publishEvent(new ThingChanged(entity, version, payload));
                return version;
            } catch (SQLException e) {
                throw new IllegalStateException("the application's row cannot be updated", e);
            } finally {
                DataSourceUtils.releaseConnection(connection, pool);
            }
        }

        @Override
        public Delivery deliver(Handler to) {
            handler = to;
            delivering = true;
            long backlog = count("modulith-count-incomplete");
            long readyAt = System.nanoTime();
            resubmit();
            ScheduledExecutorService retries = Executors.newSingleThreadScheduledExecutor();
            if (workload == Workload.OUTAGE) {
                var _ = retries.scheduleWithFixedDelay(this::resubmitIfIdle, 1, 1, TimeUnit.SECONDS);
            }
            return new Delivery() {
                @Override
                public long acknowledged() {
                    // Tasks start in the order of their events, so all listeners advance together.
                    return completed.get() / consumers;
                }

                @Override
                public long readyAt() {
                    return readyAt;
                }

                @Override
                public void close() {
                    retries.shutdown();
                    Bench.await("the last resubmission", retries::isTerminated);
                    delivering = false;
                    Bench.await("the running tasks", ModulithWay.this::isIdle);
                    if (workload != Workload.OUTAGE) {
                        checkCompleted(backlog);
                    }
                }
            };
        }

        private void resubmit() {
            context.getBean(IncompleteEventPublications.class).resubmitIncompletePublications(publication -> true);
        }

        /** Modulith does not retry by itself. A resubmission would repeat the publications that wait for a thread. */
        private void resubmitIfIdle() {
            if (isIdle()) {
                resubmit();
            }
        }

        private boolean isIdle() {
            return executor().getQueue().isEmpty() && executor().getActiveCount() == 0;
        }

        /** Spring only logs the failure of a task, so the count of tasks alone does not prove delivery. */
        private void checkCompleted(long backlog) {
            long counted = completed.get();
            long stored = tuned() ? backlog - count("modulith-count-incomplete") : count("modulith-count-completed");
            if (stored < counted) {
                throw new IllegalStateException(counted + " tasks ran, but " + stored + " publications are completed");
            }
        }

        @Override
        public void close() {
            context.close();
            pool.close();
        }
    }
}
