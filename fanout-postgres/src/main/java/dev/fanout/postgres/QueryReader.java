// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import static dev.fanout.postgres.QueryShape.join;

import dev.fanout.Audit;
import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.error.SqlErrorRedactor;
import dev.fanout.internal.error.SqlErrors;
import dev.fanout.internal.error.SqlState;
import dev.fanout.jdbc.internal.OutsideTransactionConnectionSource;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.jdbc.internal.Quoting;
import dev.fanout.postgres.QueryShape.Column;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads the rows of an {@link AuditQuery} in pages or by key. A key is the text of each of its columns. */
final class QueryReader {

    private static final String SETTINGS = "select set_config('timezone', 'UTC', true), set_config('jit', 'off', true),"
            + " set_config('statement_timeout', '60s', true), set_config('idle_in_transaction_session_timeout', '60s', true)";

    /** An interrupt does not end a socket read. This exceeds the statement timeout, whose error says more. */
    private static final int NETWORK_TIMEOUT_MILLIS = 70_000;

    private static final Pattern COST = Pattern.compile("cost=[\\d.]+\\.\\.([\\d.]+)");

    /** The revision is null unless the rows are those of a table. */
    record Row(
            List<String> key,
            @Nullable String content,
            @Nullable String revision) {}

    /** What a transaction does. */
    @FunctionalInterface
    interface Work<R> {
        R run(Connection tx, QueryShape shape) throws SQLException;
    }

    private final AuditQuery query;
    private final OutsideTransactionConnectionSource connections;
    private volatile @Nullable QueryShape described;

    QueryReader(AuditQuery query) {
        this.query = query;
        this.connections = new OutsideTransactionConnectionSource(query.dataSource);
    }

    AuditQuery query() {
        return query;
    }

    QueryShape shape() {
        QueryShape known = described;
        return known != null ? known : call(false, (tx, shape) -> shape);
    }

    /**
     * Reads the rows that follow a position. A position is the order of the columns, a hash of their types, and the last key.
     * One of another query, from before a deploy, starts the listing again.
     *
     * @param content whether to read the content too. The last row of a page is then checked for a duplicate key
     */
    Audit.Page<Row> page(@Nullable String position, int limit, boolean content) {
        if (position == null) {
            described = null;
        }
        return call(false, (tx, shape) -> {
            String types = Integer.toHexString(shape.key().toString().hashCode());
            List<String> stored = position == null ? List.of() : split(position);
            boolean continues =
                    stored.size() == shape.key().size() + 2 && stored.get(1).equals(types);
            boolean tenantLast = continues ? stored.get(0).equals("id") : prefersTenantLast(tx, shape);
            List<String> after = continues ? rotate(stored.subList(2, stored.size()), tenantLast) : List.of();
            List<Row> rows = rows(tx, shape, pageQuery(shape, tenantLast, continues, content, limit + 1L), after);
            if (rows.size() <= limit) {
                return new Audit.Page<>(rows, null);
            }
            List<String> next = new ArrayList<>(List.of(tenantLast ? "id" : "key", types));
            next.addAll(rows.get(limit - 1).key());
            if (content) {
                requireUnique(rows.subList(limit - 1, limit + 1));
            }
            return new Audit.Page<>(rows.subList(0, limit), joinParts(next));
        });
    }

    /** Null keys are left out, because they have no place in a row comparison. */
    private static String pageQuery(
            QueryShape shape, boolean tenantLast, boolean continues, boolean content, long limit) {
        List<Column> order = rotate(shape.key(), tenantLast);
        String columns = join(order, Column::qualified);
        return "select " + shape.keyTexts() + ", " + (content ? shape.contentText() : "null") + ", null from "
                + shape.from()
                + " d where (" + columns + ") is not null" + (content ? "" : " and " + shape.exists())
                + (continues ? " and (" + columns + ") > (" + join(order, Column::parameter) + ")" : "")
                + " order by " + columns + " limit " + limit;
    }

    /** The index can start with the tenant or with the id. In the other order, each page would sort all rows. */
    private static boolean prefersTenantLast(Connection tx, QueryShape shape) throws SQLException {
        return shape.hasTenant() && cost(tx, shape, true) < cost(tx, shape, false);
    }

    private static double cost(Connection tx, QueryShape shape, boolean tenantLast) throws SQLException {
        String plan = "explain " + pageQuery(shape, tenantLast, false, true, 100);
        Matcher cost = COST.matcher(
                String.valueOf(select(tx, plan, List.of()).getFirst().getFirst()));
        return cost.find() ? Double.parseDouble(cost.group(1)) : 0;
    }

    private static <E> List<E> rotate(List<E> key, boolean tenantLast) {
        List<E> order = new ArrayList<>(key);
        Collections.rotate(order, tenantLast ? -1 : 0);
        return order;
    }

    /**
     * Reads the rows whose key has exactly one of the given texts. A text that is no value of its column's type has no row.
     *
     * @param content false to read only the keys of the rows that have content
     * @param lock whether to lock the rows
     */
    static List<Row> find(Connection tx, QueryShape shape, Collection<List<String>> keys, boolean content, boolean lock)
            throws SQLException {
        List<List<String>> possible =
                keys.stream().filter(key -> isPlausible(shape, key)).toList();
        if (shape.key().stream().anyMatch(column -> !isCheckedHere(column))) {
            possible = castable(tx, shape, possible);
        }
        if (possible.isEmpty()) {
            return List.of();
        }
        List<Object> arguments = new ArrayList<>(arrays(shape, possible));
        StringBuilder sql =
                new StringBuilder("select " + shape.keyTexts() + ", " + (content ? shape.contentText() : "null")
                        + ", " + (shape.stored() ? "d.xmin::text" : "null") + " from " + shape.from() + " d where "
                        + (content ? "true" : shape.exists()));
        // Unlike the join with unnest, these conditions reach the tables inside a query that groups.
        shape.key().forEach(column -> sql.append(" and " + column.qualified() + " = any (?::" + column.type() + "[])"));
        if (shape.key().size() > 1) {
            sql.append(" and (" + join(shape.key(), Column::qualified) + ") in (select * from " + unnest(shape) + ")");
            arguments.addAll(List.copyOf(arguments));
        }
        Set<List<String>> wanted = new HashSet<>(possible);
        return rows(tx, shape, sql + (lock ? " for update" : ""), arguments).stream()
                .filter(row -> wanted.contains(row.key()))
                .toList();
    }

    private static boolean isCheckedHere(Column column) {
        return switch (column.type()) {
            case "smallint", "integer", "bigint", "uuid", "text", "character varying", "bpchar" -> true;
            default -> false;
        };
    }

    private static boolean isPlausible(QueryShape shape, List<String> key) {
        boolean plausible = key.size() == shape.key().size();
        for (int i = 0; plausible && i < key.size(); i++) {
            plausible = isPlausible(shape.key().get(i).type(), key.get(i));
        }
        return plausible;
    }

    private static boolean isPlausible(String type, String text) {
        try {
            return switch (type) {
                case "smallint" -> Short.toString(Short.parseShort(text)).equals(text);
                case "integer" -> Integer.toString(Integer.parseInt(text)).equals(text);
                case "bigint" -> Long.toString(Long.parseLong(text)).equals(text);
                case "uuid" -> UUID.fromString(text).toString().equals(text);
                default -> text.indexOf(0) < 0;
            };
        } catch (IllegalArgumentException notOfThisType) {
            return false;
        }
    }

    /** Splits the keys until it finds those that the database cannot convert, such as a date that does not exist. */
    private static List<List<String>> castable(Connection tx, QueryShape shape, List<List<String>> keys)
            throws SQLException {
        Savepoint before = tx.setSavepoint();
        try {
            select(tx, "select count(*) from " + unnest(shape), arrays(shape, keys));
            return keys;
        } catch (SQLException e) {
            if (!isAboutData(e)) {
                throw e;
            }
            tx.rollback(before);
            List<List<String>> valid = new ArrayList<>();
            if (keys.size() > 1) {
                valid.addAll(castable(tx, shape, keys.subList(0, keys.size() / 2)));
                valid.addAll(castable(tx, shape, keys.subList(keys.size() / 2, keys.size())));
            }
            return valid;
        }
    }

    private static String unnest(QueryShape shape) {
        return "unnest(" + join(shape.key(), column -> "?::" + column.type() + "[]") + ")";
    }

    private static List<String> arrays(QueryShape shape, List<List<String>> keys) {
        List<String> arrays = new ArrayList<>();
        for (int i = 0; i < shape.key().size(); i++) {
            int column = i;
            arrays.add(Quoting.array(keys.stream().map(key -> key.get(column)).toList()));
        }
        return arrays;
    }

    /** Runs a query of the key, the content and the revision. */
    static List<Row> rows(Connection tx, QueryShape shape, String sql, List<?> arguments) throws SQLException {
        int width = shape.key().size();
        return Parameters.of(prepare(tx, sql, arguments)).query(result -> {
            String[] key = new String[width];
            for (int i = 0; i < width; i++) {
                key[i] = result.getString(i + 1);
            }
            return new Row(List.of(key), result.getString(width + 1), result.getString(width + 2));
        });
    }

    static List<List<@Nullable String>> select(Connection tx, String sql, List<?> arguments) throws SQLException {
        return Parameters.of(prepare(tx, sql, arguments)).<List<@Nullable String>>query(result -> {
            List<@Nullable String> row = new ArrayList<>();
            for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
                row.add(result.getString(i));
            }
            return row;
        });
    }

    /** Binds the arguments as texts whose type the server infers. */
    static PreparedStatement prepare(Connection tx, String sql, List<?> arguments) throws SQLException {
        PreparedStatement statement = tx.prepareStatement(sql);
        for (int i = 0; i < arguments.size(); i++) {
            statement.setObject(i + 1, arguments.get(i).toString(), Types.OTHER);
        }
        return statement;
    }

    void requireUnique(List<Row> rows) {
        Set<List<String>> seen = new HashSet<>();
        for (Row row : rows) {
            if (!seen.add(row.key())) {
                throw QueryShape.wrong(
                        query,
                        "returns several rows with the key " + FanoutException.oneLine(joinParts(row.key()))
                                + "; aggregate the joined rows, or name the whole key in idColumns(..)");
            }
        }
    }

    /** Returns the entity of a key, or throws {@link IllegalArgumentException} if its tenant or id is not valid. */
    EntityRef entity(QueryShape shape, List<String> key) {
        return shape.hasTenant()
                ? new EntityRef(key.getFirst(), query.entityType, joinParts(key.subList(1, key.size())))
                : EntityRef.of(query.entityType, joinParts(key));
    }

    /** Returns the key of an entity. It is empty, and so matches no row, if the entity has another type or tenant. */
    List<String> key(QueryShape shape, EntityRef entity) {
        if (!entity.type().equals(query.entityType)
                || !(shape.hasTenant() || entity.tenant().equals(EntityRef.DEFAULT_TENANT))) {
            return new ArrayList<>();
        }
        List<String> id = shape.id().size() == 1 ? List.of(entity.id()) : split(entity.id());
        if (!joinParts(id).equals(entity.id())) {
            return new ArrayList<>();
        }
        if (!shape.hasTenant()) {
            return id;
        }
        List<String> key = new ArrayList<>(List.of(entity.tenant()));
        key.addAll(id);
        return key;
    }

    /** Joins texts like the columns of a document's composite id. */
    static String joinParts(List<String> parts) {
        return parts.size() == 1
                ? parts.getFirst()
                : parts.stream()
                        .map(part -> part.replace("%", "%25").replace(":", "%3A"))
                        .collect(Collectors.joining(":"));
    }

    static List<String> split(String joined) {
        return Arrays.stream(joined.split(":", -1))
                .map(part -> part.replace("%3A", ":").replace("%25", "%"))
                .toList();
    }

    /** Runs work in a READ COMMITTED transaction of its own, and returns the connection as it was. */
    <R> R call(boolean writes, Work<R> work) {
        try (Connection tx = connections.borrowForApplication()) {
            boolean autoCommit = tx.getAutoCommit();
            int timeout = tx.getNetworkTimeout();
            tx.setNetworkTimeout(Runnable::run, timeout == 0 ? NETWORK_TIMEOUT_MILLIS : timeout);
            tx.setAutoCommit(false);
            try {
                String mode = "set transaction isolation level read committed" + (writes ? "; " : ", read only; ");
                Parameters.of(tx.prepareStatement(mode + SETTINGS)).run();
                QueryShape shape = described;
                if (shape == null) {
                    shape = QueryShape.describe(query, tx);
                    described = shape;
                }
                R result = work.run(tx, shape);
                tx.commit();
                return result;
            } finally {
                release(tx, autoCommit, timeout);
            }
        } catch (SQLException e) {
            described = null;
            throw failure(writes, e);
        }
    }

    private static void release(Connection tx, boolean autoCommit, int timeout) {
        try {
            tx.rollback();
            tx.setAutoCommit(autoCommit);
            tx.setNetworkTimeout(Runnable::run, timeout);
        } catch (SQLException broken) {
            // The statement's own failure says more, and a pool discards the connection.
        }
    }

    /** PostgreSQL quotes the values that it rejects, so such an error loses them, its details and its cause. */
    private FanoutException failure(boolean writes, SQLException e) {
        String line = SqlErrorRedactor.message(e).lines().findFirst().orElse("");
        String state = Objects.toString(e.getSQLState(), "");
        String remedy;
        if (state.equals("42501")) {
            remedy = "; grant the role " + (writes ? "INSERT, UPDATE and DELETE" : "SELECT");
        } else if (state.equals("57014")) {
            remedy = "; create an index on the key, and select the key unchanged";
        } else if (writes && state.equals("23502")) {
            remedy = "; name that column in columns(..) or versionColumn(..), or give it a default";
        } else {
            remedy = isAboutData(e) || state.startsWith("42") ? "; correct the query or the rows" : "";
        }
        String message = QueryShape.subject(query) + (writes ? " cannot be repaired: " : " cannot be read: ")
                + FanoutException.oneLine(line)
                + " (SQLSTATE " + state + ")" + remedy;
        return isAboutData(e) ? new FanoutException(message) : new FanoutException(message, e);
    }

    private static boolean isAboutData(SQLException e) {
        return SqlErrors.stateOf(e) == SqlState.DATA;
    }
}
