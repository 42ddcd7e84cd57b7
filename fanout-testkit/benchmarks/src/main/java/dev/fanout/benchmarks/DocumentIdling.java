// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.benchmarks.Ways.Address;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;

/** Counts the statements of an idle node with one definition and one audited child, all with default settings. */
final class DocumentIdling {

    private static final String CHILD = "copy";
    private static final int PRODUCTS = 100;

    private DocumentIdling() {}

    static void measure(Bench bench, ProductDatabases databases) {
        try (TestDatabase database = databases.create(PRODUCTS);
                HikariDataSource pool = Connections.pool(Address.of(database))) {
            database.execute(Sql.named("audit-create-copy"));
            Documents definition = ProductNode.definition();
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
            DocumentStream documents = definition.declare(builder);
            Audit audit = Audit.defaults()
                    .source(definition.auditSource(pool))
                    .store(AuditQuery.table(pool, "product", "product_copy").store());
            try (Fanout<Connection> fanout = builder.child(
                            CHILD,
                            c -> c.of("product")
                                    .projection(event -> Outcome.applied())
                                    .audit(audit))
                    .build()) {
                documents.open(fanout);
                fanout.start();
                Bench.await("the backfill and the audit's first pass", () -> {
                    Bench.pause(Duration.ofMillis(100));
                    return documents.state().backfilled()
                            && fanout.status().isDrained()
                            && fanout.audits()
                                    .find(CHILD)
                                    .flatMap(Audits.Summary::lastPass)
                                    .isPresent();
                });
                Bench.pause(IdleFigure.SETTLE);
                LoggedStatements logged =
                        LoggedStatements.during(bench, bench.form().idle());
                bench.figures().add("documents.idle.statements", logged.perSecond(database), "statements/s");
                bench.figures().add("documents.idle.control", logged.controlsPerSecond(database), "statements/s");
                bench.figures().remark("idle: " + logged.byName(database));
            }
        }
    }
}
