// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Outcome;
import dev.fanout.benchmarks.ProductNode.Write;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.flywaydb.core.Flyway;

/**
 * Measures what the triggers add to an UPDATE. The engine is stopped, so only the writer's own work counts.
 *
 * <p>The baseline is a second database at schema version 27, whose triggers append an event for each change.
 */
final class TriggerCost {

    private TriggerCost() {}

    static void singleRow(Bench bench, ProductDatabases databases) throws SQLException {
        Form.Documents form = bench.form().documents();
        try (TestDatabase database = databases.withSingles(0);
                TestDatabase baseline = databases.withSingles(0)) {
            installBaseline(baseline);
            deliver(database, ProductDatabases.SINGLES);
            database.execute(Sql.named("checkpoint"));
            Rounds<Write> rounds = update(form, database, baseline);
            long events = baseline.number(Sql.named("documents-count-outbox"));
            long expected = form.updates() * (form.updateRounds() + 1L);
            if (events != expected) {
                throw new IllegalStateException("the baseline wrote " + events + " events instead of " + expected);
            }
            deliver(database, Math.min(form.updates(), ProductDatabases.SINGLES));
            report(bench.figures(), rounds);
        }
    }

    private static void installBaseline(TestDatabase database) {
        Flyway.configure()
                .dataSource(database.dataSource())
                .schemas("fanout")
                .locations("classpath:dev/fanout/postgres/migration")
                .placeholders(Map.of("schema", "\"fanout\""))
                .target("27")
                .load()
                .migrate();
        database.execute(Sql.named("documents-install-baseline"));
    }

    /** Runs the engine until it is idle and has delivered this many different documents. */
    private static void deliver(TestDatabase database, int documents) {
        Set<String> delivered = ConcurrentHashMap.newKeySet();
        try (ProductNode node = new ProductNode(Address.of(database), event -> {
            if (!event.entity().type().equals(Way.ENTITY_TYPE)) {
                delivered.add(event.entity().id());
            }
            return Outcome.applied();
        })) {
            node.start();
            node.awaitIdle();
            Bench.await(documents + " documents", delivered::size, documents);
        }
    }

    /** Returns the milliseconds of backend CPU per transaction. */
    private static Rounds<Write> update(Form.Documents form, TestDatabase database, TestDatabase baseline)
            throws SQLException {
        List<Write> writes = List.of(
                Write.PLAIN,
                Write.TRIGGER,
                Write.BASELINE_PLAIN,
                Write.BASELINE_TRIGGER,
                Write.APPEND_UNSIGNALLED,
                Write.PLAIN_UNUSED,
                Write.TRIGGER_UNUSED);
        try (ProductNode node = ProductNode.reporting(Address.of(database), product -> {});
                Connection current = database.connect();
                Connection old = baseline.connect()) {
            current.setAutoCommit(false);
            old.setAutoCommit(false);
            return Rounds.afterWarmUp(form.updateRounds(), writes, write -> {
                Connection connection =
                        write == Write.BASELINE_PLAIN || write == Write.BASELINE_TRIGGER ? old : current;
                double start = ServerCpu.backendMillis(connection);
                for (int i = 0; i < form.updates(); i++) {
                    node.write(connection, write, 1L + i % ProductDatabases.SINGLES);
                }
                return (ServerCpu.backendMillis(connection) - start) / form.updates();
            });
        }
    }

    private static void report(Figures figures, Rounds<Write> rounds) {
        rounds.subtract(Write.TRIGGER, Write.PLAIN);
        rounds.subtract(Write.BASELINE_TRIGGER, Write.BASELINE_PLAIN);
        rounds.subtract(Write.APPEND_UNSIGNALLED, Write.PLAIN);
        rounds.subtract(Write.TRIGGER_UNUSED, Write.PLAIN_UNUSED);
        figures.add("documents.trigger.baseline.ratio", rounds.medianRatio(Write.TRIGGER, Write.BASELINE_TRIGGER), "x");
        figures.add("documents.trigger.ratio", rounds.medianRatio(Write.TRIGGER, Write.APPEND_UNSIGNALLED), "x");
        figures.add(
                "documents.trigger.unused.ratio",
                rounds.medianRatio(Write.TRIGGER_UNUSED, Write.APPEND_UNSIGNALLED),
                "x");
        figures.add("documents.trigger.cpu", rounds.median(Write.TRIGGER), "ms");
        figures.add("documents.trigger.baseline.cpu", rounds.median(Write.BASELINE_TRIGGER), "ms");
        figures.add("documents.trigger.unused.cpu", rounds.median(Write.TRIGGER_UNUSED), "ms");
        figures.add("documents.trigger.append.cpu", rounds.median(Write.APPEND_UNSIGNALLED), "ms");
        figures.add("documents.trigger.plain.cpu", rounds.median(Write.PLAIN), "ms");
    }

    static void bulk(Bench bench, ProductDatabases databases) throws SQLException {
        try (TestDatabase database =
                        databases.withSingles(bench.form().documents().sizes().get(0));
                ProductNode node = ProductNode.reporting(Address.of(database), product -> {});
                Connection connection = node.connect()) {
            updateAll(bench, database, connection);
        }
    }

    private static void updateAll(Bench bench, TestDatabase database, Connection connection) throws SQLException {
        Rounds<Write> rounds = Rounds.afterWarmUp(bench.form().rounds(), List.of(Write.PLAIN, Write.TRIGGER), write -> {
            database.execute(Sql.named("vacuum"));
            database.execute(Sql.named("checkpoint"));
            long start = System.nanoTime();
            ProductNode.commit(
                    connection,
                    write == Write.PLAIN ? "documents-update-plain-product-prices" : "documents-update-product-prices");
            return (System.nanoTime() - start) / 1e6;
        });
        bench.figures().add("documents.bulk.ratio", rounds.medianRatio(Write.TRIGGER, Write.PLAIN), "x");
        bench.figures().add("documents.bulk.trigger", rounds.median(Write.TRIGGER), "ms");
        bench.figures().add("documents.bulk.plain", rounds.median(Write.PLAIN), "ms");
    }
}
