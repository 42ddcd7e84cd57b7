// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.life;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs three writers at once, and fails if one fails or waits for a lock that only a trigger would take. */
final class Traffic implements AutoCloseable {

    private static final int TRANSACTIONS = 5;

    /** A writer may wait for a migration's table lock, and for the server's brief internal locks. */
    private static final String WAITS = """
            select a.query, concat_ws(' ', l.locktype, l.mode, c.relname)
              from pg_locks l join pg_stat_activity a using (pid) left join pg_class c on c.oid = l.relation
             where not l.granted and a.usename = 'shop_writer' and a.datname = current_database()
               and (l.locktype in ('transactionid', 'tuple', 'advisory')
                    or l.locktype = 'relation' and c.relnamespace = 'fanout'::regnamespace)
            """;

    private interface Work {
        void run(RandomWriter writer) throws Exception;
    }

    /** The current name of the column that a migration renames. */
    String nameColumn = Release.FIRST.nameColumn();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<RandomWriter> writers = new ArrayList<>();
    private final ShopDatabase database;

    Traffic(ShopDatabase database, Random random) {
        this.database = database;
        for (int number = 0; number < 3; number++) {
            writers.add(new RandomWriter(database.address, number, random.nextLong()));
        }
    }

    void write() throws Exception {
        run(transactions(false), () -> {});
    }

    void writeDuring(Step step) throws Exception {
        run(transactions(true), step);
    }

    void importProducts() throws Exception {
        run(RandomWriter::importProducts, () -> {});
    }

    private Work transactions(boolean besideMigration) {
        return writer -> {
            for (int i = 0; i < TRANSACTIONS; i++) {
                writer.write(nameColumn, besideMigration);
            }
        };
    }

    private void run(Work work, Step meanwhile) throws Exception {
        List<Future<?>> results = new ArrayList<>();
        for (RandomWriter writer : writers) {
            results.add(threads.submit(() -> {
                work.run(writer);
                return null;
            }));
        }
        meanwhile.run();
        for (Future<?> result : results) {
            while (!finishesSoon(result)) {
                assertThat(database.admin.pairs(WAITS))
                        .as("writes that wait for a lock")
                        .isEmpty();
            }
        }
    }

    private static boolean finishesSoon(Future<?> result) throws Exception {
        try {
            result.get(100, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException running) {
            return false;
        }
    }

    void disconnect() throws SQLException {
        for (RandomWriter writer : writers) {
            writer.session.close();
        }
    }

    @Override
    public void close() throws SQLException {
        threads.shutdownNow();
        disconnect();
    }
}
