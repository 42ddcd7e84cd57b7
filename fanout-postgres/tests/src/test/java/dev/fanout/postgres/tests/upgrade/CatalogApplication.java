// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Applied;
import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.postgres.PostgresStore;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * The application on both sides of the upgrade from schema V27. {@code CatalogDumpGenerator} runs it on the released jars
 * and {@link CatalogUpgradeTest} on the current code, so it may use only the released API.
 */
final class CatalogApplication implements AutoCloseable {

    static final Duration TIMEOUT = Duration.ofSeconds(60);

    static final String RUNNING_REFRESHES =
            "select count(*) from fanout.document_refreshes where state = 'running' and done between 1 and total - 1";

    static final String QUERY = """
            select p.id, jsonb_build_object('name', p.name, 'brand', b.name) as document
              from product p join brand b on b.id = p.brand_id""";

    final Fanout<Connection> fanout;
    final DocumentStream products;

    CatalogApplication(DataSource pool, UnaryOperator<Documents> options) {
        Documents definition = Documents.of("product")
                .query(QUERY)
                .table("product", "id")
                .table("brand", "id", "select id from product where brand_id = any(?)")
                .pageSize(4);
        Audit audit = Audit.defaults()
                .grace(Duration.ofMillis(100))
                .store(AuditQuery.table(pool, "product", "search").store());
        FanoutBuilder<Connection> builder =
                Fanout.builder(PostgresStore.of(pool)).nodeName("catalog");
        products = options.apply(definition).declare(builder);
        fanout = builder.stream("offers", s -> s.entities("offer").partitions(1).history(HistoryPolicy.latest()))
                .child(
                        "search",
                        c -> c.of("product")
                                .transactional(CatalogApplication::store)
                                .audit(audit))
                .child(
                        "partner",
                        c -> c.of("offers")
                                .projection(event -> Outcome.applied())
                                .rate(Rate.perSecond(20)))
                .build();
        products.open(fanout);
    }

    void awaitDocuments() {
        assertThat(products.awaitApplied("search", TIMEOUT)).isEqualTo(Applied.APPLIED);
    }

    void awaitAudit(long pass) {
        await().atMost(TIMEOUT)
                .until(() -> fanout.audits()
                        .find("search")
                        .flatMap(Audits.Summary::lastPass)
                        .filter(last -> last.number() >= pass)
                        .isPresent());
    }

    List<String> findings() {
        return fanout.audits().findings("search", 100).stream()
                .map(finding -> finding.kind() + " " + finding.key() + " " + finding.fields())
                .toList();
    }

    private static Outcome store(Event event, Connection tx) throws SQLException {
        try (PreparedStatement write = tx.prepareStatement(
                event.deleted()
                        ? "delete from search where id = ?"
                        : "insert into search values (?, ?::jsonb) on conflict (id) do update set document = excluded.document")) {
            write.setString(1, event.entity().id());
            if (!event.deleted()) {
                write.setString(2, event.payload().json());
            }
            write.executeUpdate();
        }
        return Outcome.applied();
    }

    @Override
    public void close() {
        fanout.close();
    }
}
