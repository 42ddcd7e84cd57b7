// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kills;

import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import javax.sql.DataSource;

/**
 * A derived store of which there may be several copies, with a mail for each new event. It is written by transactions of its own, as one
 * outside of the database would be, and outlives its process.
 */
final class CopiedTable implements Projection, Generations<Projection> {

    private final DataSource pool;

    CopiedTable(DataSource pool) {
        this.pool = pool;
    }

    static void create(TestDatabase database) {
        database.execute("create table copied (generation integer, asset text, version bigint,"
                + " primary key (generation, asset, version))");
        database.execute("create table mail (generation integer, asset text, version bigint)");
        database.execute("create table serving (generation integer primary key)");
    }

    /** What is in each copy that there is. */
    static List<String> contents(TestDatabase database) {
        return database.column(
                "select generation || ': ' || asset || ' ' || string_agg(version::text, ' ' order by version)"
                        + " from copied group by generation, asset order by generation, asset");
    }

    @Override
    public Outcome apply(Event event) throws SQLException {
        return write(0, event);
    }

    @Override
    public Projection open(int generation) {
        return event -> write(generation, event);
    }

    private Outcome write(int generation, Event event) throws SQLException {
        String id = event.entity().id();
        execute("insert into copied values (?, ?, ?) on conflict do nothing", generation, id, event.version());
        if (!event.replayed()) {
            execute("insert into mail values (?, ?, ?)", generation, id, event.version());
        }
        return Outcome.applied();
    }

    @Override
    public void activate(int generation) throws SQLException {
        execute("insert into serving values (?) on conflict do nothing", generation);
    }

    @Override
    public void drop(int generation) throws SQLException {
        execute("delete from copied where generation = ?", generation);
    }

    private void execute(String sql, Object... parameters) throws SQLException {
        try (Connection connection = pool.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            statement.executeUpdate();
        }
    }
}
