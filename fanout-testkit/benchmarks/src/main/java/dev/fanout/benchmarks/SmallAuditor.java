// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.documents.DocumentStream;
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

    private static final String NAME = "products";
    private static final int FETCH = 4_096;

    private SmallAuditor() {}

    /**
     * Prints the median nanoseconds of a pass and of the plain loop. An additional first round warms up.
     *
     * @param args the database's URL, user and password, the number of entries, the number of rounds, and whether the audit is
     *     that of a child of documents
     * @throws SQLException if the tables cannot be read
     */
    public static void main(String[] args) throws SQLException {
        int entries = Integer.parseInt(args[3]);
        List<Double> passes = new ArrayList<>();
        List<Double> loops = new ArrayList<>();
        Address address = new Address(args[0], args[1], args[2]);
        try (HikariDataSource pool = Connections.pool(address);
                Fanout<Connection> fanout = Boolean.parseBoolean(args[5])
                        ? childOfDocuments(address, pool)
                        : Fanout.builder(PostgresStore.of(pool))
                                .audit(NAME, unlimited(audit(pool)))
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

    /** Completes the backfill first. The child writes nothing, because the copy is filled already. */
    private static Fanout<Connection> childOfDocuments(Address address, DataSource pool) {
        Projection child = event -> Outcome.applied();
        try (ProductNode node = new ProductNode(address, child)) {
            node.start();
            node.awaitIdle();
        }
        Audit audit = unlimited(Audit.defaults().store(copy(pool)));
        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
        DocumentStream documents = ProductNode.definition().declare(builder);
        Fanout<Connection> fanout = builder.child(
                        NAME, c -> c.of("product").selfGated(child).audit(audit))
                .build();
        documents.open(fanout);
        return fanout;
    }

    private static Audit unlimited(Audit audit) {
        return audit.rowsPerSecond(100_000_000).interval(Duration.ofDays(1));
    }

    private static AuditedStore copy(DataSource pool) {
        return AuditQuery.table(pool, "product", "product_copy").store();
    }

    static Audit audit(DataSource pool) {
        return Audit.defaults()
                .source(AuditQuery.of(pool, "product", Sql.named("documents-read-view"))
                        .source())
                .store(copy(pool));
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
