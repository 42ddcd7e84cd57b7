// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A schema as a DBA made it, engines on it, and somebody who may read its views and nothing else. */
final class Watched implements AutoCloseable {

    /** Roles are the server's, not the database's: each test has its own. */
    final String schema = "w" + UUID.randomUUID().toString().replace("-", "").substring(0, 12);

    private final TestDatabase database;
    private final List<Fanout<Connection>> engines = new ArrayList<>();

    Watched(TestDatabase database) {
        this.database = database;
        database.execute(PostgresStore.script(schema));
        database.execute("create role " + schema + "_anna login in role " + schema + "_reader");
    }

    PostgresStore store() {
        return PostgresStore.builder(database.pool(6))
                .schema(schema)
                .migration(MigrationMode.VALIDATE)
                .build();
    }

    /** Streams and children of all kinds: one applies, one is picky, one waits for an hour. */
    FanoutBuilder<Connection> engine(Storage<Connection> store, Projection search) {
        return Fanout.builder(store.asStore())
                .settings(Engines.BRISK)
                .lagLimits(LagLimits.defaults().late(Duration.ofMillis(500)).stuck(Duration.ofSeconds(1)))
                .stream("assets", s -> s.entities("asset").partitions(2))
                .child("search", c -> c.of("assets").projection(search))
                .child(
                        "reminders",
                        c -> c.of("assets").delay(Duration.ofMinutes(30)).projection(event -> Outcome.applied()));
    }

    Fanout<Connection> keep(Fanout<Connection> engine) {
        engines.add(engine);
        return engine;
    }

    /** What the reader is told, a row as its values between blanks. */
    List<String> read(String sql) {
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement()) {
            statement.execute("set role " + schema + "_anna");
            return read(statement, sql);
        } catch (SQLException e) {
            throw new IllegalStateException(e.getMessage() + "\nin: " + sql, e);
        }
    }

    private List<String> read(Statement statement, String sql) throws SQLException {
        List<String> rows = new ArrayList<>();
        try (ResultSet row = statement.executeQuery(sql.replace("fanout.", schema + "."))) {
            while (row.next()) {
                StringBuilder values = new StringBuilder(String.valueOf(row.getString(1)));
                for (int column = 2; column <= row.getMetaData().getColumnCount(); column++) {
                    values.append(' ').append(row.getString(column));
                }
                rows.add(values.toString());
            }
        }
        return rows;
    }

    void assertNone(String sql) {
        assertThat(read(sql)).as(sql).isEmpty();
    }

    @Override
    public void close() {
        engines.forEach(Fanout::close);
        database.execute("drop schema " + schema + " cascade");
        database.execute(
                "drop role " + schema + "_anna, " + schema + "_reader, " + schema + "_appender, " + schema + "_runner");
    }
}
