// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes the dump that {@link ShippingUpgradeTest} opens. {@code .ci/write-upgrade-dump} runs it on the released jars.
 *
 * <ol>
 *   <li>The parcels "offline", "broken" and "rejected" get version 1, which fails as {@link ShippingApplication}
 *       describes, while the versions of "healthy" succeed. "tracking" has retried "offline" automatically.
 *   <li>"offline" gets version 2. The projections store it behind the failed version, and "mail" holds it back.
 *       "labels" tries it, so that queue has two dead items of one entity.
 *   <li>The node stops. "offline" gets version 3, which stays in the outbox.
 * </ol>
 */
final class ShippingDumpGenerator {

    private static final String PARKED = """
            select n.id || ' ' || p.version from fanout.parked_entity p join fanout.entity n on n.no = p.entity_no
             where p.wish is null""";
    private static final String RETRIED =
            "select count(*) from fanout.parked_entity where automatic_attempt = attempts and scheduled_retries > 0";
    private static final String DEAD = "select count(*) from fanout.queue_held where state = 'DEAD'";

    private ShippingDumpGenerator() {}

    /** Takes the output directory. */
    public static void main(String[] args) throws Exception {
        try (PostgresServer server = PostgresServer.start();
                TestDatabase database = server.createDatabase();
                HikariDataSource pool = database.pool(16)) {
            database.execute(ShippingApplication.CREATE_TABLE);
            try (ShippingApplication shipping = new ShippingApplication(pool, true)) {
                shipping.register();
                shipping.start();
                shipping.scan("offline");
                shipping.scan("broken");
                shipping.scan("rejected");
                shipping.scanUntil(() -> {
                    assertThat(database.column(PARKED)).hasSize(6);
                    assertThat(database.number(DEAD)).isEqualTo(5);
                    assertThat(database.number("select count(*) from fanout.queue_block where parked"))
                            .isEqualTo(1);
                });
                shipping.scan("offline");
                shipping.scanUntil(() -> {
                    assertThat(database.number(RETRIED)).isEqualTo(1);
                    assertThat(database.column(PARKED)).hasSize(6);
                    assertThat(database.number(DEAD)).isEqualTo(6);
                });
            }
            try (ShippingApplication appender = new ShippingApplication(pool, true)) {
                appender.scan("offline");
            }
            String healthy = database.text("select version from fanout.entity where id = 'healthy'");
            Dump.write(database, Path.of(args[0]), "shipping", List.of("healthy=" + healthy));
        }
    }
}
