// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/** A process with a small heap that audits the copy of the products, and reads both sides in a plain loop for comparison. */
public final class SmallAuditor {

    private static final String NAME = "shadow";
    private static final int FETCH = 4_096;

    private SmallAuditor() {}

    /**
     * Prints the median nanoseconds of a pass and of the plain loop. An additional first round warms up.
     *
     * @param args the database's URL, user and password, the number of entries, and the number of rounds
     * @throws SQLException if the tables cannot be read
     */
    public static void main(String[] args) throws SQLException {
        int entries = Integer.parseInt(args[3]);
        List<Double> passes = new ArrayList<>();
        List<Double> loops = new ArrayList<>();
        try (HikariDataSource pool = Connections.pool(new Address(args[0], args[1], args[2]));
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool))
                        .audit(NAME, audit(pool).rowsPerSecond(100_000_000).interval(Duration.ofDays(1)))
                        .build()) {
            fanout.start();
            awaitPass(fanout.audits(), 1, entries);
            loop(pool, entries);
            for (int round = Integer.parseInt(args[4]); round > 0; round--) {
                passes.add(awaitPass(fanout.audits(), fanout.audits().run(NAME), entries));
                loops.add(loop(pool, entries));
            }
            fanout.audits().remove(NAME);
        }
        System.out.println("audited " + (long) Statistics.median(passes) + " " + (long) Statistics.median(loops));
    }

    static Audit audit(DataSource pool) {
        return Audit.defaults()
                .source(AuditQuery.of(pool, "product", Sql.named("documents-read-view"))
                        .source())
                .store(AuditQuery.table(pool, "product", "product_copy").store());
    }

    private static double awaitPass(Audits audits, long number, int entries) {
        Bench.await("pass " + number, () -> {
            Bench.pause(Duration.ofMillis(200));
            return audits.find(NAME)
                    .flatMap(Audits.Summary::lastPass)
                    .filter(pass -> pass.number() >= number)
                    .isPresent();
        });
        Audits.Summary summary = audits.find(NAME).orElseThrow();
        Audits.Pass pass = summary.lastPass().orElseThrow();
        if (pass.checked() != entries || pass.skipped() + summary.findings() > 0) {
            throw new IllegalStateException("the pass should find " + entries + " right entries: " + summary);
        }
        return (double) Duration.between(pass.startedAt(), pass.completedAt()).toNanos();
    }

    /** Reads each side with one cursor in the order of the ids, and compares the texts. */
    private static double loop(DataSource pool, int entries) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement view = connection.createStatement();
                Statement copy = connection.createStatement()) {
            connection.setAutoCommit(false);
            view.setFetchSize(FETCH);
            copy.setFetchSize(FETCH);
            long start = System.nanoTime();
            int equal = 0;
            try (ResultSet expected = view.executeQuery(Sql.named("audit-read-view"));
                    ResultSet actual = copy.executeQuery(Sql.named("audit-read-copy"))) {
                while (expected.next() && actual.next()) {
                    if (expected.getLong(1) == actual.getLong(1)
                            && expected.getString(2).equals(actual.getString(2))) {
                        equal++;
                    }
                }
            }
            if (equal != entries) {
                throw new IllegalStateException(equal + " entries are equal instead of " + entries);
            }
            return (double) (System.nanoTime() - start);
        }
    }
}
