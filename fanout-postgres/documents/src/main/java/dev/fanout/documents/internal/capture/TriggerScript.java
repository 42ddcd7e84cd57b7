// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.capture;

import dev.fanout.documents.internal.sql.Column;
import dev.fanout.documents.internal.sql.Keys;
import dev.fanout.documents.internal.sql.Sql;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Generates the trigger function and the triggers of one table.
 *
 * <p>Statement triggers with transition tables record a bulk statement in few events. They do not fire for a write that
 * names a partition or a parent, so such tables get a row trigger.
 *
 * <p>The function runs with its owner's rights, so writers need no grants. It lives in the table's schema and does
 * nothing while fanout's schema is absent. If it cannot read a column any more, it requests a refresh instead of
 * failing the statement.
 *
 * @param fanoutSchema fanout's schema, quoted
 * @param keys the key columns of each dependency
 * @param watched the columns that documents read
 */
public record TriggerScript(
        String definition,
        String fanoutSchema,
        String schema,
        String table,
        boolean byRow,
        Map<String, List<Column>> keys,
        List<String> watched) {

    /** The event type of a change that may affect any document. {@code document_changed} uses it too. */
    public static final String ALL = "all";

    /** The event type of a change whose keys the function could not read. */
    public static final String UNREADABLE = "unreadable";

    /** One more than {@code document_changed} records as keys. Bounds the writer's memory. */
    private static final int MAX_KEYS = 500_001;

    public String function() {
        return Keys.name("fanout_" + definition + "_" + table, String.join("\n", fanoutSchema, definition, table));
    }

    /** Returns text that only the current function contains. It survives a tool that changes line endings. */
    public String marker() {
        return "version " + Keys.hash(settings() + body(), 8);
    }

    public int count() {
        return byRow ? 2 : 4;
    }

    public String script() {
        String function = Sql.quote(schema) + "." + function() + "()";
        String quote = "$" + function() + "$";
        StringBuilder sql = new StringBuilder(
                """
                -- Records changes for documents %1$s. To remove the triggers, drop the function with CASCADE.
                do $$
                begin
                    if to_regnamespace('%2$s') is not null then
                        if not has_table_privilege(to_regclass('%2$s.outbox'), 'insert') then
                            raise insufficient_privilege using message = 'role ' || current_user
                                || ' cannot own the triggers of documents %1$s: make it a member of the appender role of fanout';
                        end if;
                    end if;
                end
                $$;
                create or replace function %3$s returns trigger
                language plpgsql security definer %4$s as %5$s
                -- %6$s
                %7$s%5$s;
                revoke all on function %3$s from public;
                """.formatted(definition, fanoutSchema, function, settings(), quote, marker(), body()));
        if (byRow) {
            sql.append(trigger("row", "insert or update or delete", "for each row", function));
        } else {
            String each = " for each statement";
            sql.append(trigger("insert", "insert", "referencing new table as fanout_new" + each, function))
                    .append(trigger(
                            "update",
                            "update",
                            "referencing old table as fanout_old new table as fanout_new" + each,
                            function))
                    .append(trigger("delete", "delete", "referencing old table as fanout_old" + each, function));
        }
        return sql.append(trigger("truncate", "truncate", "for each statement", function))
                .toString();
    }

    private String trigger(String suffix, String events, String level, String function) {
        return "create or replace trigger %s_%s after %s on %s.%s\n    %s execute function %s;\n"
                .formatted(function(), suffix, events, Sql.quote(schema), Sql.quote(table), level, function);
    }

    /** A plan is kept for the session, so one that a bulk statement made must not compile code for every later row. */
    private String settings() {
        boolean printsTime = keys.values().stream()
                .flatMap(List::stream)
                .anyMatch(column -> column.category().equals("D"));
        return "set search_path = pg_catalog, pg_temp set jit = off"
                + (printsTime ? " set timezone = 'UTC' set datestyle = 'ISO'" : "");
    }

    private String body() {
        StringBuilder body = new StringBuilder("""
                declare
                    v_keys text[];
                    v_pairs text[];
                    v_type text;
                    v_stored boolean;
                begin
                    if tg_op = 'TRUNCATE' then
                        v_type := '%s';
                    else
                """.formatted(ALL));
        keys.forEach((dependency, columns) -> body.append("""
                        begin
                %s
                        exception when syntax_error_or_access_rule_violation then
                            v_keys := '{}';
                            v_type := '%s';
                        end;
                        if v_keys <> '{}' then
                            if to_regnamespace('%3$s') is not null then
                                v_stored := %3$s.document_changed('%4$s', '%5$s', v_keys);
                            end if;
                        end if;
                """.formatted(
                byRow ? rowKeys(columns) : statementKeys(columns), UNREADABLE, fanoutSchema, definition, dependency)));
        return body.append("""
                    end if;
                    if v_type is not null then
                        if to_regnamespace('%1$s') is not null then
                            perform %1$s.document_changed('%2$s', v_type, '{}');
                        end if;
                    end if;
                    return null;
                end
                """.formatted(fanoutSchema, definition)).toString();
    }

    /**
     * Rows are compared as text, because some types have no equality and others equate values that print differently. An
     * update of one row has a query without aggregation, whose set-up would cost more than the update.
     */
    private String statementKeys(List<Column> columns) {
        return """
                            if tg_op = 'UPDATE' then
                                v_pairs := array(select case when record_image_eq(%4$s, %5$s) then '{null,null}'
                                                             else array[%6$s, nullif(%7$s, %6$s)] end
                                                   from fanout_old o, fanout_new n limit 2);
                                if cardinality(v_pairs) <= 2 then
                                    v_keys := array_remove(array[v_pairs[1][1], v_pairs[1][2]], null);
                                else
                                    v_keys := array(select distinct c.k
                                                      from (select %1$s as k, %2$s as r, -1 as n from fanout_old t
                                                             union all
                                                            select %1$s, %2$s, 1 from fanout_new t) c
                                                     where c.k is not null group by c.k, c.r having sum(c.n) <> 0 limit %3$s);
                                end if;
                            elsif tg_op = 'INSERT' then
                                v_keys := array(select distinct %1$s from fanout_new t where %1$s is not null limit %3$s);
                            else
                                v_keys := array(select distinct %1$s from fanout_old t where %1$s is not null limit %3$s);
                            end if;\
                """.formatted(
                        key("t", columns),
                        row("t", columns),
                        MAX_KEYS,
                        values("o", columns),
                        values("n", columns),
                        key("o", columns),
                        key("n", columns));
    }

    private String rowKeys(List<Column> columns) {
        return """
                            v_keys := case when tg_op = 'UPDATE' and %3$s = %4$s then '{}'
                                           else array_remove(array[%1$s, nullif(%2$s, %1$s)], null) end;\
                """.formatted(key("old", columns), key("new", columns), row("old", columns), row("new", columns));
    }

    private static String key(String row, List<Column> columns) {
        return Keys.expression(columns.stream()
                .map(column -> row + "." + Sql.quote(column.name()))
                .toList());
    }

    private String row(String row, List<Column> key) {
        return "(" + values(row, key) + "::text collate \"C\")";
    }

    private String values(String row, List<Column> key) {
        Set<String> columns = new LinkedHashSet<>(watched);
        key.forEach(column -> columns.add(column.name()));
        return columns.stream()
                .map(column -> row + "." + Sql.quote(column))
                .collect(Collectors.joining(", ", "row(", ")"));
    }
}
