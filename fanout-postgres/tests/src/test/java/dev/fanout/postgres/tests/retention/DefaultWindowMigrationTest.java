// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Warnings;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Upgrades a schema of 0.12, in which the starter's default streams have a history window of 7 days. */
@FanoutTest
@Tag("long")
class DefaultWindowMigrationTest {

    private static final int RELEASED = 53;
    private static final String CHANGED = "the streams [customer, order, xshop-cart] now keep their whole history";

    private final TestDatabase database;
    private final HikariDataSource pool;

    DefaultWindowMigrationTest(TestDatabase database) {
        this.database = database;
        this.pool = database.pool(6);
        database.execute("drop schema if exists shop cascade");
        Flyway.configure()
                .dataSource(pool)
                .schemas("shop")
                .createSchemas(false)
                .initSql("create schema if not exists shop")
                .locations("classpath:dev/fanout/postgres/migration")
                .placeholders(Map.of("schema", "shop"))
                .target(Integer.toString(RELEASED))
                .load()
                .migrate();
        database.execute("""
                insert into shop.stream (name, entity_types, history, partitions, partitioner, lane, retention)
                select name, types::text[], history, 1, 'entity-1', 0, interval '168 hours'
                  from (values ('order', '{order}', '7d'), ('customer', '{customer,invoice}', '7d'),
                               ('xshop-cart', '{_shop/cart}', '7d'), ('clicks', '{click}', '7d'),
                               ('visit', '{visit}', '8d'), ('price', '{price}', 'latest'), ('stock', '{stock}', null),
                               ('order-price-history', '{}', '7d'), ('product', '{product}', '7d')) s (name, types, history);
                insert into shop.document_definition (name, fingerprint) values ('product', '')
                """);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void only_default_streams_with_exactly_seven_days_change_and_the_log_names_them_once() {
        try (Warnings log = new Warnings()) {
            builder().build().close();
            builder().build().close();

            assertThat(log.lines()).singleElement().asString().contains(CHANGED, "`fanout history-policy STREAM 7d`");
        }
        assertThat(policies())
                .containsExactlyInAnyOrder(
                        "order all",
                        "customer all",
                        "xshop-cart all",
                        "clicks 7d",
                        "visit 8d",
                        "price latest",
                        "stock",
                        "order-price-history 7d",
                        "product 7d");
    }

    @Test
    void a_window_that_is_declared_or_set_again_stays() {
        builder().stream("order", s -> s.entities("order").partitions(1).history(HistoryPolicy.parse("7d")))
                .build()
                .close();
        try (Fanout<Connection> other = builder().build()) {
            other.rebuilds().setHistoryPolicy("customer", HistoryPolicy.parse("7d"));
        }

        builder().build().close();

        assertThat(policies()).contains("order 7d", "customer 7d", "xshop-cart all");
    }

    @Test
    void what_was_pruned_stays_recorded_and_still_refuses_a_rebuild() {
        database.execute(
                "insert into shop.pruned select no, '2020-01-01T00:00:00Z' from shop.stream where name = 'order'");
        Projection totals = new Projection() {
            @Override
            public Outcome apply(Event event) {
                return Outcome.applied();
            }

            @Override
            public void reset() {}
        };

        try (Fanout<Connection> fanout = builder().stream("order", s -> s.partitions(1))
                .child("totals", c -> c.of("order").projection(totals))
                .build()) {
            assertThat(fanout.status().historyFrom()).contains(Instant.parse("2020-01-01T00:00:00Z"));
            assertThatThrownBy(() -> fanout.rebuilds().start("totals"))
                    .hasMessageContaining("events before 2020-01-01T00:00:00Z were pruned")
                    .hasMessageNotContaining("history window");
        }
    }

    @Test
    void the_upgrade_script_names_the_streams_also_in_a_quiet_session() throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("set client_min_messages = error");
            statement.execute(PostgresStore.upgradeScript("shop", RELEASED));

            assertThat((Throwable) statement.getWarnings()).hasMessageContaining(CHANGED);
        }
        assertThat(policies()).contains("order all", "clicks 7d");
    }

    @Test
    void an_upgrade_that_changes_no_stream_logs_no_warning() {
        database.execute("update shop.stream set history = '30d'");

        try (Warnings log = new Warnings()) {
            builder().build().close();

            assertThat(log.lines()).isEmpty();
        }
    }

    private FanoutBuilder<Connection> builder() {
        return Fanout.builder(PostgresStore.builder(pool).schema("shop").build());
    }

    private List<String> policies() {
        return database.column("select concat_ws(' ', name, history) from shop.stream");
    }
}
