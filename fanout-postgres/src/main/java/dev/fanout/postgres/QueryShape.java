// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres;

import static dev.fanout.FanoutException.oneLine;

import dev.fanout.FanoutException;
import dev.fanout.internal.audit.AuditedTable;
import dev.fanout.jdbc.internal.QueryText;
import dev.fanout.jdbc.internal.Quoting;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The columns of an {@link AuditQuery}, as the database describes them.
 *
 * @param from a FROM item; statements give it the alias {@code d}
 * @param stored whether it is a table, whose rows have an {@code xmin}
 * @param key the tenant's column if there is one, and then the columns of the id
 * @param content the document's column, or those that form the content
 */
record QueryShape(
        String from,
        boolean stored,
        List<Column> key,
        boolean hasTenant,
        List<Column> content,
        boolean hasDocument,
        @Nullable Column version,
        @Nullable Column changedAt,
        QueryColumns all) {

    /** The type has no length, so a cast to it never truncates. */
    record Column(String name, String type) {

        String quoted() {
            return Quoting.identifier(name);
        }

        String qualified() {
            return "d." + quoted();
        }

        String parameter() {
            return "?::text::" + type;
        }
    }

    /** Reads no row. Throws {@link FanoutException} if a column is missing. */
    static QueryShape describe(AuditQuery query, Connection tx) throws SQLException {
        String from;
        boolean stored = false;
        if (query.isTable) {
            List<List<@Nullable String>> found = QueryReader.select(
                    tx,
                    "select oid::regclass::text, relkind from pg_catalog.pg_class where oid = to_regclass(?)",
                    List.of(query.sql));
            if (found.isEmpty()) {
                throw wrong(
                        query, "does not exist; create it, or write the name as in SQL, with its schema and quotes");
            }
            from = Objects.requireNonNull(found.getFirst().get(0));
            stored = "rp".contains(Objects.requireNonNull(found.getFirst().get(1)));
        } else {
            // The line break ends a comment.
            from = "(" + QueryText.withoutParameters(QueryText.trim(query.sql)) + "\n)";
        }
        List<String> names = names(from, tx);
        List<Column> key = new ArrayList<>();
        String tenant = query.tenantColumn == null && names.contains("tenant") ? "tenant" : query.tenantColumn;
        Resolver columns = new Resolver(query, from, names, tx);
        if (tenant != null) {
            key.add(columns.get(tenant, "correct tenantColumn(..)"));
        }
        for (String name : query.idColumns) {
            key.add(columns.get(name, "select the key under that name, or call idColumns(..)"));
        }
        List<Column> content = new ArrayList<>();
        for (String name : query.columns) {
            content.add(columns.get(name, "correct columns(..)"));
        }
        if (content.isEmpty()) {
            Column document = columns.get(
                    query.documentColumn,
                    "select the content under that name, or call documentColumn(..) or columns(..)");
            if (!document.type().matches("jsonb?|text|character varying")) {
                throw wrong(
                        query,
                        "has a column " + oneLine(document.name()) + " of type " + oneLine(document.type())
                                + "; use json, jsonb or text, or name it in columns(..)");
            }
            content.add(document);
        }
        return new QueryShape(
                from,
                stored,
                key,
                tenant != null,
                content,
                query.columns.isEmpty(),
                query.versionColumn == null ? null : columns.get(query.versionColumn, "correct versionColumn(..)"),
                query.changedAtColumn == null
                        ? null
                        : columns.get(query.changedAtColumn, "correct changedAtColumn(..)"),
                query.isTable ? QueryColumns.ofTable(tx, from, stored) : QueryColumns.ofQuery(tx, from, content));
    }

    static FanoutException wrong(AuditQuery query, String why) {
        return new FanoutException(subject(query) + " " + why);
    }

    static AuditedTable.Refusal refusal(AuditQuery query, String why) {
        return new AuditedTable.Refusal("a row of " + subject(query) + " was not repaired: " + why);
    }

    static String subject(AuditQuery query) {
        return query.isTable ? "table " + oneLine(query.sql) : "the audit's query of " + query.entityType;
    }

    static String join(List<Column> columns, Function<Column, String> text) {
        return columns.stream().map(text).collect(Collectors.joining(", "));
    }

    List<Column> id() {
        return hasTenant ? key.subList(1, key.size()) : key;
    }

    /** Returns the columns that a projection can write, but the expected content does not determine. */
    List<Column> uncompared() {
        return all.writable().stream()
                .filter(column -> !key.contains(column)
                        && !content.contains(column)
                        && !column.equals(version)
                        && !all.automatic().contains(column.name()))
                .toList();
    }

    /** Returns the select list of the key as text. */
    String keyTexts() {
        return join(key, column -> column.qualified() + "::text");
    }

    String contentText() {
        return hasDocument
                ? content.getFirst().qualified() + "::text"
                : "(select to_jsonb(c.*) from (select " + join(content, Column::qualified) + ") c)::text";
    }

    /** Returns the condition that a row has content. */
    String exists() {
        return hasDocument ? content.getFirst().qualified() + " is not null" : "true";
    }

    private static List<String> names(String from, Connection tx) throws SQLException {
        try (Statement statement = tx.createStatement();
                ResultSet rows = statement.executeQuery("select * from " + from + " d limit 0")) {
            List<String> names = new ArrayList<>();
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                names.add(rows.getMetaData().getColumnLabel(i));
            }
            return names;
        }
    }

    /** Finds a column by its exact name, or else by its name in SQL syntax. */
    private record Resolver(AuditQuery query, String from, List<String> names, Connection tx) {

        Column get(String name, String remedy) throws SQLException {
            String found = Optional.of(names.contains(name) ? name : Quoting.name(name))
                    .filter(names::contains)
                    .orElseThrow(() -> wrong(
                            query,
                            "has no column " + oneLine(name) + ", only " + oneLine(String.join(", ", names)) + "; "
                                    + remedy));
            if (Collections.frequency(names, found) > 1) {
                throw wrong(query, "has several columns named " + oneLine(found) + "; select only one");
            }
            String type = "select format_type(pg_typeof((select " + new Column(found, "").qualified() + " from " + from
                    + " d limit 0)), -1)";
            return new Column(
                    found,
                    Objects.requireNonNull(
                            QueryReader.select(tx, type, List.of()).getFirst().getFirst()));
        }
    }
}
