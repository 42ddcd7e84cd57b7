// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.rebuild;

import dev.fanout.postgres.internal.jdbc.StoreContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs the statements that name a handler's tables and their copies.
 * The names come quoted from the catalog, or were checked at the start.
 *
 * @param schema the schema of the copies
 * @param tables the declared tables that exist, in the order of their declaration
 */
record TableSet(String schema, List<Table> tables) {

    /** A row of {@code describe.sql}. */
    record Table(String live, String bare, String columns, String digest, String sameKey, boolean hasNaturalKey) {}

    /** The number of rows of each table, and of each copy. */
    record Counts(List<Long> live, List<Long> copies) {}

    static TableSet describe(StoreContext context, Connection connection, String schema, List<String> names)
            throws SQLException {
        List<Table> tables = context.prepare(connection, "copies/describe")
                .setTexts("tables", names, name -> name)
                .query(row -> new Table(
                        row.getString(1),
                        row.getString(2),
                        row.getString(3),
                        row.getString(4),
                        row.getString(5),
                        row.getBoolean(6)));
        return new TableSet(schema, tables);
    }

    String digest() {
        return join(Table::digest);
    }

    /** Counts in one snapshot. */
    Counts count(Connection connection) throws SQLException {
        return count(connection, _ -> "true");
    }

    /**
     * Omits the live rows that the copies get only after the switch: those that a recent transaction has written, unless the copy has
     * their key. A transaction with a negative age has begun after this one.
     */
    Counts countExceptNewRows(Connection connection, int maxAge) throws SQLException {
        return count(
                connection,
                table ->
                        "pg_catalog.age(live.xmin) not between -1000000 and %d or exists (select from %s copy where %s)"
                                .formatted(maxAge, copy(table), table.sameKey()));
    }

    /**
     * Counts the live rows whose key the copy lacks, except the rows that {@link #countExceptNewRows} omits. It is 0 if the copy
     * shares no key with its table, as when the handler generates them.
     */
    List<Long> countMissingKeys(Connection connection, Optional<Integer> maxAge) throws SQLException {
        String isOld = maxAge.map(age -> "pg_catalog.age(live.xmin) not between -1000000 and " + age)
                .orElse("true");
        String counts = join(table ->
                table.hasNaturalKey() ? """
                        (select count(*) from %1$s live where %4$s and not exists (select from %2$s copy where %3$s)
                            and exists (select from %1$s live join %2$s copy on %3$s))""".formatted(table.live(), copy(table), table.sameKey(), isOld) : "0::bigint");
        return numbers(connection, "select array[" + counts + "]");
    }

    private Counts count(Connection connection, Function<Table, String> liveRows) throws SQLException {
        String live =
                join(table -> "(select count(*) from " + table.live() + " live where " + liveRows.apply(table) + ")");
        String copies = join(table -> "(select count(*) from " + copy(table) + ")");
        List<Long> all = numbers(connection, "select array[" + live + ", " + copies + "]");
        return new Counts(all.subList(0, tables.size()), all.subList(tables.size(), all.size()));
    }

    List<String> liveNames() {
        return tables.stream().map(Table::live).toList();
    }

    List<String> copyNames() {
        return tables.stream().map(this::copy).toList();
    }

    /** Sets the lock timeout until the transaction ends, and locks tables in the given order. */
    static void lock(Connection connection, List<String> names, String mode, Duration timeout) throws SQLException {
        execute(connection, "set local lock_timeout = " + timeout.toMillis());
        if (!names.isEmpty()) {
            execute(connection, "lock table " + String.join(", ", names) + " in " + mode + " mode");
        }
    }

    /** Deletes instead of truncating, which would block readers and show older snapshots an empty table. */
    List<Long> deleteLiveRows(Connection connection) throws SQLException {
        return changeAll(connection, table -> "delete from " + table.live());
    }

    /** Also checks the deferred constraints, which would otherwise delay the commit while it holds the stream's lock. */
    List<Long> insertCopiedRows(Connection connection) throws SQLException {
        List<Long> inserted = changeAll(
                connection,
                table -> "insert into %1$s (%2$s) overriding system value select %2$s from %3$s"
                        .formatted(table.live(), table.columns(), copy(table)));
        execute(connection, "set constraints all immediate");
        return inserted;
    }

    /** Uses one statement, at whose end the foreign keys are checked. So the tables need no order, and may form a cycle. */
    private List<Long> changeAll(Connection connection, Function<Table, String> change) throws SQLException {
        String changes = IntStream.range(0, tables.size())
                .mapToObj(at -> "change_" + at + " as (" + change.apply(tables.get(at)) + " returning 1)")
                .collect(Collectors.joining(", "));
        String counts = IntStream.range(0, tables.size())
                .mapToObj(at -> "(select count(*) from change_" + at + ")")
                .collect(Collectors.joining(", "));
        return numbers(connection, "with " + changes + " select array[" + counts + "]");
    }

    private String copy(Table table) {
        return schema + "." + table.bare();
    }

    String join(Function<Table, String> part) {
        return tables.stream().map(part).collect(Collectors.joining(", "));
    }

    private static List<Long> numbers(Connection connection, String sql) throws SQLException {
        try (Statement query = connection.createStatement();
                ResultSet row = query.executeQuery(sql)) {
            row.next();
            return Arrays.asList((Long[]) row.getArray(1).getArray());
        }
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
