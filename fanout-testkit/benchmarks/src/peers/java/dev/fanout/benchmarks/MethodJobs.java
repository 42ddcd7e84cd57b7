// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.testkit.TestDatabase;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;
import java.util.stream.LongStream;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** The part {@code job} of the group {@code features}: a {@code @FanoutConsumer} method and {@link HandJobQueue} drain a backlog. */
final class MethodJobs {

    private static final String TYPE = "invoice.requested";
    private static final String TEXT = "x".repeat(180);
    private static final List<String> CONTENDERS = List.of("fanout", "hand");

    @FanoutEvent(type = TYPE, entity = "invoice", id = "id")
    record Requested(long id, String text) {}

    /** Records the jobs that have run. */
    static class Worker {
        private final AtomicLong firstCall = new AtomicLong();
        private final Set<Long> done = ConcurrentHashMap.newKeySet();

        @FanoutConsumer("invoices")
        void render(Requested job) {
            run(job.id());
        }

        void run(long id) {
            firstCall.compareAndSet(0, System.nanoTime());
            done.add(id);
        }

        /** Waits until the jobs have run, and returns their rate since the first call. */
        double awaitRate(int jobs) {
            Bench.await("the last job", done::size, jobs);
            return jobs * 1e9 / (System.nanoTime() - firstCall.get());
        }
    }

    private MethodJobs() {}

    static void measure(Bench bench) throws SQLException {
        int large = bench.form().snapshot();
        // This round warms the JVM up.
        Rounds.alternate(1, CONTENDERS, name -> drain(bench, name, large));
        for (int jobs : List.of(large / 10, large)) {
            FeaturesFigure.compare(
                    bench, FeaturesFigure.prefix("job", jobs), "jobs/s", CONTENDERS, name -> drain(bench, name, jobs));
        }
    }

    private static double drain(Bench bench, String contender, int jobs) {
        try (TestDatabase database = bench.migratedDatabase();
                HikariDataSource pool = Connections.pool(Address.of(database))) {
            return contender.equals("hand") ? byHand(database, pool, jobs) : onMethod(pool, jobs);
        }
    }

    private static double onMethod(HikariDataSource pool, int jobs) {
        Worker worker = new Worker();
        try (ConfigurableApplicationContext context =
                FeaturesFigure.start(pool, beans -> beans.registerBean(Worker.class, () -> worker))) {
            EventAppender appender = context.getBean(EventAppender.class);
            // With one transaction, the queue gets the whole backlog at once.
            context.getBean(TransactionTemplate.class)
                    .executeWithoutResult(_ -> LongStream.rangeClosed(1, jobs)
                            .mapToObj(id ->
                                    Append.to("invoice", Long.toString(id)).event(TYPE, new Requested(id, TEXT)))
                            .gather(Gatherers.windowFixed(1_000))
                            .forEach(appender::append));
            return worker.awaitRate(jobs);
        }
    }

    private static double byHand(TestDatabase database, HikariDataSource pool, int jobs) {
        Worker worker = new Worker();
        try (HandJobQueue queue = new HandJobQueue(database, pool)) {
            database.execute(Sql.named("features-fill-jobs"), JobQueue.PAYLOAD, jobs);
            queue.consume(worker::run);
            return worker.awaitRate(jobs);
        }
    }
}
