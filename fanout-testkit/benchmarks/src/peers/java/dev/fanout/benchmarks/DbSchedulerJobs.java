// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Measures db-scheduler in the group {@code jobs}. It locks and fetches in one statement, and each commit wakes it. */
final class DbSchedulerJobs implements JobQueue.Factory {
    @Override
    public JobQueue open(TestDatabase database, DataSource pool) {
        database.execute(Sql.named("scheduler-create-table"));
        return new SchedulerQueue(pool);
    }

    private static final class SchedulerQueue implements JobQueue {
        private final OneTimeTask<String> task;
        private final Scheduler scheduler;
        private final Map<Connection, SchedulerClient> clients = new ConcurrentHashMap<>();
        private volatile LongConsumer handler = id -> {};

        SchedulerQueue(DataSource pool) {
            this.task = Tasks.oneTime("order.placed", String.class)
                    .execute((instance, context) -> handler.accept(Long.parseLong(instance.getId())));
            this.scheduler = Scheduler.create(pool, task)
                    .threads(THREADS)
                    .pollUsingLockAndFetch(4, 20)
                    .build();
        }

        @Override
        public void enqueue(Connection transaction, long id) {
            clients.computeIfAbsent(
                            transaction,
                            same -> SchedulerClient.Builder.create(new SingleConnectionDataSource(same, true), task)
                                    .build())
                    .scheduleIfNotExists(task.instance(Long.toString(id), PAYLOAD), Instant.now());
        }

        @Override
        public void committed() {
            scheduler.triggerCheckForDueExecutions();
        }

        @Override
        public void consume(LongConsumer to) {
            handler = to;
            scheduler.start();
        }

        @Override
        public void close() {
            scheduler.stop();
        }
    }
}
