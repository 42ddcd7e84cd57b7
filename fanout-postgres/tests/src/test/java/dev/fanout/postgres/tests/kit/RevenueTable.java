// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;

/**
 * Sums the revenue of {@link Sales} by country. It joins five entity types, so its rows depend on the order across
 * entities. It also records each event that it applies after a later one, and no rebuild removes those records.
 */
public final class RevenueTable
        implements TransactionalProjection<Connection>, Generations<TransactionalProjection<Connection>> {

    private final DataSource dataSource;
    private final String child;
    private final int generation;
    private final Consumer<Event> afterWrite;

    /** Creates generation 0. {@code afterWrite} runs in the delivery's transaction, and may throw or block. */
    public RevenueTable(DataSource dataSource, String child, Consumer<Event> afterWrite) {
        this(dataSource, child, 0, afterWrite);
    }

    private RevenueTable(DataSource dataSource, String child, int generation, Consumer<Event> afterWrite) {
        this.dataSource = dataSource;
        this.child = child;
        this.generation = generation;
        this.afterWrite = afterWrite;
    }

    public static void create(TestDatabase database) {
        database.execute("""
                drop table if exists sales_value, sales_active, sales_late;
                create table sales_value (child text, generation int, tenant text, key text, value text,
                                          primary key (child, generation, tenant, key));
                create table sales_active (child text, generation int);
                create table sales_late (child text, generation int, description text)""");
    }

    /** Returns the rows of the active generation, in the format of {@link Sales#revenue()}. */
    public static List<String> rows(TestDatabase database, String child, String tenant) {
        return database.column("""
                select split_part(key, '/', 2) || '=' || value from sales_value v
                 where child = ? and tenant = ? and key like 'revenue/%'
                   and generation = (select coalesce(max(generation), 0) from sales_active where child = v.child)
                 order by key""", child, tenant);
    }

    /** Returns the highest ordinal that the active generation has applied. */
    public static long lastOrdinal(TestDatabase database, String child, String tenant) {
        return database.number("""
                select coalesce(max(value::bigint), 0) from sales_value v
                 where child = ? and tenant = ? and key = 'ordinal'
                   and generation = (select coalesce(max(generation), 0) from sales_active where child = v.child)""", child, tenant);
    }

    /** Returns up to 20 events that were applied twice, or after a later event of their tenant. */
    public static List<String> lateEvents(TestDatabase database) {
        return database.column("select child || '@' || generation || ': ' || description from sales_late limit 20");
    }

    @Override
    public Outcome apply(Event event, Connection tx) throws SQLException {
        Sales.Change change = event.payload().as(Sales.Change.class);
        String tenant = event.entity().tenant();
        String key = event.entity().type() + "/" + event.entity().id();
        long last = number(get(tx, tenant, "ordinal"));
        if (change.ordinal() <= last) {
            execute(
                    tx,
                    "insert into sales_late values (?, ?, ?)",
                    "event %d (%s, replayed: %b) after %d"
                            .formatted(change.ordinal(), event.entity(), event.replayed(), last));
        }
        put(tx, tenant, "ordinal", "" + Math.max(last, change.ordinal()));
        switch (event.entity().type()) {
            case "purchase" -> put(tx, tenant, key, get(tx, tenant, change.parent()));
            case "invoice" -> add(tx, tenant, change.parent(), change.value());
            case "line" -> add(tx, tenant, change.parent(), get(tx, tenant, change.product()));
            default -> put(tx, tenant, key, event.deleted() ? "" : change.value());
        }
        afterWrite.accept(event);
        return Outcome.applied();
    }

    @Override
    public void reset(Connection tx) throws SQLException {
        execute(tx, "delete from sales_value where child = ? and generation = ?");
    }

    @Override
    public RevenueTable open(int next) {
        return new RevenueTable(dataSource, child, next, afterWrite);
    }

    @Override
    public void activate(int next) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            open(next).execute(connection, "insert into sales_active values (?, ?)");
        }
    }

    @Override
    public void drop(int old) throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            open(old).reset(connection);
        }
    }

    /** Like an inner join, ignores an amount whose parent is unknown. */
    private void add(Connection tx, String tenant, String parent, String cents) throws SQLException {
        String country = get(tx, tenant, parent);
        if (!country.isEmpty()) {
            String key = "revenue/" + country;
            put(tx, tenant, key, Long.toString(number(get(tx, tenant, key)) + number(cents)));
        }
    }

    private static long number(String value) {
        return value.isEmpty() ? 0 : Long.parseLong(value);
    }

    private String get(Connection tx, String tenant, String key) throws SQLException {
        return execute(
                tx, "select value from sales_value where (child, generation, tenant, key) = (?, ?, ?, ?)", tenant, key);
    }

    private void put(Connection tx, String tenant, String key, String value) throws SQLException {
        execute(tx, """
                insert into sales_value values (?, ?, ?, ?, ?)
                    on conflict (child, generation, tenant, key) do update set value = excluded.value""", tenant, key, value);
    }

    /** Binds the child, the generation and the arguments. Returns the first value, or an empty string. */
    private String execute(Connection tx, String sql, String... arguments) throws SQLException {
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            statement.setString(1, child);
            statement.setInt(2, generation);
            for (int i = 0; i < arguments.length; i++) {
                statement.setString(3 + i, arguments[i]);
            }
            if (!statement.execute()) {
                return "";
            }
            try (ResultSet rows = statement.getResultSet()) {
                return rows.next() ? rows.getString(1) : "";
            }
        }
    }
}
