// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static dev.fanout.postgres.tests.upgrade.CatalogApplication.RUNNING_REFRESHES;
import static dev.fanout.postgres.tests.upgrade.CatalogApplication.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.documents.Documents;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Writes the dump that {@link CatalogUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>The triggers are installed, and 20 products are backfilled. The audit finds a foreign entry in the store.
 *   <li>An operator overrides the rate of "partner". Two timers are due in an hour, one of them for an absent entity, and
 *       one in a year.
 *   <li>The node stops during a refresh that republishes all products.
 *   <li>Three statements change the tables. Their changes stay unresolved.
 * </ol>
 */
final class CatalogDumpGenerator {

    private CatalogDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(16)) {
            database.execute("""
                    create table brand (id integer primary key, name text);
                    create table product (id integer primary key, name text, brand_id integer);
                    create index on product (brand_id);
                    create table search (id text primary key, document jsonb);
                    insert into brand values (1, 'small'), (2, 'large');
                    insert into product select n, 'product ' || n, least(n, 2) from generate_series(1, 20) n;
                    insert into search values ('foreign', '{}')""");
            try (CatalogApplication catalog = new CatalogApplication(pool, Documents::installTriggers)) {
                catalog.fanout.start();
                catalog.awaitDocuments();
                catalog.awaitAudit(1);
                catalog.awaitAudit(catalog.fanout.audits().run("search"));
                assertThat(catalog.findings()).hasSize(1);
                catalog.fanout.rateLimits().set(Target.ofChild("partner"), Rate.perSecond(5));
                scheduleTimers(catalog.fanout);
            }
            try (CatalogApplication catalog = new CatalogApplication(pool, documents -> documents.refreshRate(2))) {
                catalog.fanout.start();
                catalog.products.republish();
                await().atMost(TIMEOUT).until(() -> database.number(RUNNING_REFRESHES) == 1);
            }
            database.execute("""
                    update brand set name = 'renamed' where id = 1;
                    delete from product where id = 2;
                    insert into product values (21, 'product 21', 2)""");
            Dump.write(database, Path.of(args[0]), "catalog", List.of());
        }
    }

    private static void scheduleTimers(Fanout<Connection> fanout) throws Exception {
        Instant soon = Instant.now().plus(Duration.ofHours(1));
        fanout.inTransaction(tx -> {
            fanout.append(tx, offer("current", "offer.opened"));
            fanout.schedule(tx, "expire", soon, offer("current", "offer.expired"));
            fanout.schedule(tx, "open", soon, offer("next", "offer.opened"));
            fanout.schedule(tx, "archive", soon.plus(Duration.ofDays(365)), offer("current", "offer.archived"));
            return soon;
        });
    }

    private static Append offer(String id, String type) {
        return Append.to("offer", id).eventJson(type, "{}");
    }
}
