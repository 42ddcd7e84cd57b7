// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import dev.fanout.postgres.QueryShape.Column;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * All columns of an {@link AuditQuery}, including those that the audit does not compare.
 *
 * @param types each column's type, by name
 * @param writable the columns that are not generated; none for a query
 * @param automatic the names of the columns that default to the current time or to a sequence
 * @param isPartialView whether the rows are those of a view that leaves out columns of its tables
 */
record QueryColumns(
        Map<String, ColumnType> types, List<Column> writable, Set<String> automatic, boolean isPartialView) {

    private static final String OF_TABLE = """
            select attname::text, atttypid, atttypmod, format_type(atttypid, -1),
                   attgenerated = '' and (c.relkind <> 'v' or pg_column_is_updatable(c.oid, attnum, true)),
                   attidentity <> '' or pg_get_expr(adbin, adrelid) ~* '^(now|nextval|(current|clock)_timestamp)'
              from pg_catalog.pg_attribute join pg_catalog.pg_class c on c.oid = attrelid
              left join pg_catalog.pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
             where attrelid = ?::regclass and attnum > 0 and not attisdropped""";

    private static final String OF_QUERY = "select ?::text, ?::regtype::oid, ?::int, '', false, false";

    /** Follows domains and arrays down to their base types. */
    private static final String RESOLVE = """
            with recursive c (name, type, modifier, declared, writable, automatic, is_array, depth) as (
                select *, false, 0 from (%s) a
                 union all
                select name, greatest(t.typbasetype, case when t.typtype <> 'd' then t.typelem end), greatest(modifier, t.typtypmod),
                       declared, writable, automatic, is_array or t.typcategory = 'A', depth + 1
                  from c join pg_catalog.pg_type t on t.oid = c.type where t.typtype = 'd' or t.typcategory = 'A')
            select distinct on (name) name, t.typname, modifier, is_array, declared, writable, automatic
              from c join pg_catalog.pg_type t on t.oid = c.type order by name, depth desc""";

    private static final String OMITTED = """
            with used as (select refobjid, refobjsubid from pg_catalog.pg_depend join pg_catalog.pg_rewrite r on r.oid = objid
                           where classid = 'pg_catalog.pg_rewrite'::regclass and r.ev_class = ?::regclass and refobjsubid > 0)
            select from pg_catalog.pg_attribute
             where attrelid in (select refobjid from used) and attnum > 0 and not attisdropped and attgenerated = ''
               and (attrelid, attnum) not in (table used)""";

    static QueryColumns ofTable(Connection tx, String table, boolean stored) throws SQLException {
        return resolve(
                tx,
                OF_TABLE,
                List.of(table),
                !stored && !QueryReader.select(tx, OMITTED, List.of(table)).isEmpty());
    }

    /** The catalog does not describe a query, so its precisions come from the driver. */
    static QueryColumns ofQuery(Connection tx, String from, List<Column> content) throws SQLException {
        List<Object> arguments = new ArrayList<>();
        try (PreparedStatement statement = tx.prepareStatement(
                        "select " + QueryShape.join(content, Column::qualified) + " from " + from + " d limit 0");
                ResultSet none = statement.executeQuery()) {
            ResultSetMetaData described = none.getMetaData();
            for (int i = 1; i <= content.size(); i++) {
                Column column = content.get(i - 1);
                int modifier = column.type().matches("(time|interval)( .*|stamp .*)?") ? described.getScale(i) : -1;
                if (column.type().startsWith("numeric") && described.getPrecision(i) > 0) {
                    modifier = (described.getScale(i) & 0x7ff) + 4;
                }
                arguments.addAll(List.of(column.name(), column.type(), modifier));
            }
        }
        return resolve(tx, OF_QUERY + (" union all " + OF_QUERY).repeat(content.size() - 1), arguments, false);
    }

    private static QueryColumns resolve(Connection tx, String columns, List<?> arguments, boolean isPartialView)
            throws SQLException {
        Map<String, ColumnType> types = new HashMap<>();
        List<Column> writable = new ArrayList<>();
        Set<String> automatic = new HashSet<>();
        try (PreparedStatement statement = QueryReader.prepare(tx, RESOLVE.replace("%s", columns), arguments);
                ResultSet rows = statement.executeQuery()) {
            while (rows.next()) {
                types.put(rows.getString(1), new ColumnType(rows.getString(2), rows.getInt(3), rows.getBoolean(4)));
                if (rows.getBoolean(7)) {
                    automatic.add(rows.getString(1));
                }
                if (rows.getBoolean(6)) {
                    writable.add(new Column(rows.getString(1), rows.getString(5)));
                }
            }
        }
        return new QueryColumns(types, writable, automatic, isPartialView);
    }

    ColumnType type(Column column) {
        return Objects.requireNonNull(types.get(column.name()));
    }
}
