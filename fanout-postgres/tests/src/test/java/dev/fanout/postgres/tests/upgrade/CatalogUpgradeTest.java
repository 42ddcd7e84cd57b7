// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.CatalogApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rate;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Opens a dump of schema V27 that the third release wrote. {@code CatalogDumpGenerator} describes its contents. */
@FanoutTest
@Tag("long")
class CatalogUpgradeTest {

    private final TestDatabase database;

    CatalogUpgradeTest(PostgresServer server) throws Exception {
        database = server.createDatabase();
        Dump.load(database, "catalog", Duration.ofHours(2));
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void documents_and_their_audit_continue_with_the_installed_triggers() {
        assertThat(database.number(CatalogApplication.RUNNING_REFRESHES)).isEqualTo(1);
        assertThat(database.number("select count(*) from fanout.outbox")).isGreaterThanOrEqualTo(3);
        String fingerprint = database.text("select fingerprint from fanout.document_definition");

        try (CatalogApplication catalog = open()) {
            assertThat(catalog.findings()).containsExactly("EXCESS foreign []");
            catalog.fanout.start();
            catalog.awaitDocuments();
            assertThat(
                            database.number(
                                    "select count(*) from fanout.entity where type = 'product' and id not in ('1', '2') and version = 2"))
                    .as("the refresh has republished each unchanged product once")
                    .isEqualTo(18);

            database.execute("update product set name = 'after the upgrade' where id = 3");
            catalog.awaitDocuments();
            assertThat(database.column("select id || document::text from search where id <> 'foreign'"))
                    .containsExactlyInAnyOrderElementsOf(
                            database.column("select id || document::text from (" + CatalogApplication.QUERY + ") q"));
            assertThat(database.column("select kind from fanout.document_problems"))
                    .isEmpty();
            assertThat(database.text("select fingerprint from fanout.document_definition"))
                    .isEqualTo(fingerprint);

            catalog.awaitAudit(catalog.fanout.audits().repair("search", 1));
            assertThat(database.column("select id from search")).doesNotContain("foreign");
        }
    }

    @Test
    void due_timers_fire_and_the_rate_override_stays() throws Exception {
        try (CatalogApplication catalog = open()) {
            Fanout<Connection> fanout = catalog.fanout;
            assertThat(fanout.rateLimits().list()).singleElement().satisfies(limit -> {
                assertThat(limit.rate()).isEqualTo(Rate.perSecond(5));
                assertThat(limit.declared()).contains(Rate.perSecond(20));
            });

            fanout.start();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(database.column("select key from fanout.timers"))
                            .containsExactly("archive"));
            Drained.await(fanout, TIMEOUT);

            assertThat(fanout.history(EntityRef.of("offer", "current")).events())
                    .extracting(Event::type)
                    .containsExactly("offer.opened", "offer.expired");
            assertThat(fanout.history(EntityRef.of("offer", "next")).events())
                    .extracting(Event::type)
                    .containsExactly("offer.opened");
            boolean cancelled = fanout.inTransaction(tx -> fanout.cancel(tx, "archive"));
            assertThat(cancelled).isTrue();
        }
    }

    private CatalogApplication open() {
        return new CatalogApplication(database.pool(12), UnaryOperator.identity());
    }
}
