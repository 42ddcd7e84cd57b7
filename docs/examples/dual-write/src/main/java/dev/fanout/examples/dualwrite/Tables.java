// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's tables, and the oracle's log of their changes, which a trigger writes. */
final class Tables {

    private Tables() {}

    /** A committed row. The value is JSON, or null after a deletion. */
    record Row(@Nullable String value, long version) {}

    static void create(TestDatabase database, List<Integer> storeCounts) {
        database.execute("""
                create sequence item_version;
                create table change_log (seq bigserial, source text not null, id text not null, value text);
                create function log_change() returns trigger language plpgsql as $$
                begin
                  insert into change_log (source, id, value) values (tg_table_name, coalesce(new.id, old.id), new.value);
                  return null;
                end $$
                """);
        for (int stores : storeCounts) {
            database.execute("""
                    create table $table (
                      id text collate "C" primary key,
                      value text not null,
                      version bigint not null default nextval('item_version'),
                      updated_at timestamptz not null default now());
                    create trigger log_change after insert or update or delete on $table
                      for each row execute function log_change()
                    """.replace("$table", Replica.table(stores)));
        }
    }

    /** Changes a row. Its lock orders concurrent writers, and their versions. */
    static Row write(Connection tx, String table, Write write) throws SQLException {
        String upsert = "insert into " + table + " as t (id, value) values (?, %s) on conflict (id) do update"
                + " set value = %s, version = default, updated_at = default returning value, version";
        String sql = switch (write.kind()) {
            case PUT -> upsert.formatted("jsonb_build_object('write', ?)::text", "excluded.value");
            case INCREMENT -> upsert.formatted("'1'", "(t.value::bigint + 1)::text");
            case DELETE ->
                "with deleted as (delete from " + table + " where id = ? returning id)"
                        + " select null, nextval('item_version') from (select count(*) from deleted) as done";
        };
        try (PreparedStatement statement = tx.prepareStatement(sql)) {
            statement.setString(1, write.id());
            if (write.kind() == Write.Kind.PUT) {
                statement.setInt(2, write.number());
            }
            try (ResultSet row = statement.executeQuery()) {
                row.next();
                return new Row(row.getString(1), row.getLong(2));
            }
        }
    }

    /** Returns a table's changes with the server's commit timestamps. */
    static List<Change> changes(TestDatabase database, String table) throws SQLException {
        try (Connection connection = database.connect();
                PreparedStatement query = connection.prepareStatement("""
                        select (extract(epoch from pg_xact_commit_timestamp(xmin)) * 1000000)::bigint, id, value
                          from change_log where source = ? order by seq
                        """)) {
            query.setString(1, table);
            List<Change> changes = new ArrayList<>();
            try (ResultSet rows = query.executeQuery()) {
                while (rows.next()) {
                    changes.add(new Change(rows.getLong(1), rows.getString(2), rows.getString(3)));
                }
            }
            return changes;
        }
    }
}
