// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.HistoryPolicy;
import dev.fanout.Rate;
import dev.fanout.RateLimits.Target;
import dev.fanout.Status.Problem;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks when the use of a feature raises the required version. */
@FanoutTest
@Tag("long")
class RollbackGuardTest {

    static final String REQUIRED = "select max(version::integer) from fanout.flyway_schema_history";

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final TestDatabase database;

    RollbackGuardTest(PostgresServer server) {
        database = server.createDatabase();
    }

    @AfterEach
    void dropDatabase() {
        database.close();
    }

    @Test
    void each_feature_raises_the_version_without_a_node_and_a_new_installation_gets_no_warning() throws Exception {
        try (Fanout<Connection> fanout = CustomerApplication.firstVersion(database.pool(4));
                Connection tx = database.connect()) {
            fanout.rebuilds().setHistoryPolicy("customers", HistoryPolicy.all());
            assertThat(database.number(REQUIRED)).isEqualTo(15);
            fanout.rebuilds().setHistoryPolicy("customers", HistoryPolicy.latest());
            assertThat(database.number(REQUIRED)).isEqualTo(22);
            fanout.rateLimits().set(Target.ofChild("archive"), Rate.perSecond(5));
            assertThat(database.number(REQUIRED)).isEqualTo(25);

            tx.setAutoCommit(false);
            schedule(fanout, tx);
            awaitRequired(26);
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    @Test
    void an_appender_with_one_serializable_connection_raises_the_version() throws Exception {
        database.execute(PostgresStore.script("fanout", "rollback_guard"));
        CustomerApplication.firstVersion(database.pool(4)).close();
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(database.dataSource());
            pool.setMaximumPoolSize(1);
            pool.setConnectionInitSql("set role rollback_guard_appender");
            pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE");
            try (Fanout<Connection> fanout = CustomerApplication.firstVersion(pool)) {
                fanout.inTransaction(tx -> schedule(fanout, tx));
                awaitRequired(26);
            }
        }
    }

    @Test
    void timers_work_beside_an_earlier_release_and_raise_the_version_when_its_last_node_leaves() throws Exception {
        Dump.load(database, "customers", Duration.ofHours(1));
        try (Fanout<Connection> node = CustomerApplication.secondVersion(database.pool(8))) {
            database.execute(
                    "insert into fanout.node (name, lease_length, children, knows_sets) values ('old', '1 hour', '{}', true)");
            node.start();
            await().atMost(TIMEOUT).until(() -> database.number("select count(node) from fanout.lease") > 0);
            try (Fanout<Connection> appender = CustomerApplication.secondVersion(database.pool(2))) {
                appender.inTransaction(tx -> schedule(appender, tx));
            }
            assertThat(database.number(REQUIRED)).isEqualTo(15);
            assertThat(node.status().problems()).extracting(Problem::kind).containsExactly("rollback_unsafe");

            database.execute("delete from fanout.node where name = 'old'");

            awaitRequired(26);
            assertThat(node.status().problems()).extracting(Problem::kind).containsExactly("rollback_limited");
        }
    }

    private void awaitRequired(int version) {
        await().atMost(TIMEOUT).until(() -> database.number(REQUIRED) == version);
    }

    private static Append schedule(Fanout<Connection> fanout, Connection tx) {
        Append reminder = Append.to("customer", "c1").eventJson("customer.reminded", "{}");
        fanout.schedule(tx, "remind", Instant.now().plus(Duration.ofDays(1)), reminder);
        return reminder;
    }
}
