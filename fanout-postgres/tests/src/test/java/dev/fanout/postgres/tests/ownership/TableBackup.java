// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import dev.fanout.testkit.TestDatabase;
import java.util.List;

/** Saves the rows and sequences of the schema and loads them back into the same tables, as a data-only restore does. */
final class TableBackup {

    private final TestDatabase database;
    private final List<String> tables;
    private final List<String> sequences;

    TableBackup(TestDatabase database) {
        this.database = database;
        this.tables = database.column("select tablename from pg_tables where schemaname = 'fanout'");
        this.sequences = database.column("""
                select format('select setval(''fanout.%s'', %s, %L);', sequencename, coalesce(last_value, 1), last_value is not null)
                  from pg_sequences where schemaname = 'fanout'""");
        StringBuilder sql = new StringBuilder("create schema backup;");
        tables.forEach(table -> sql.append("create table backup.%1$s as table fanout.%1$s;".formatted(table)));
        database.execute(sql.toString());
    }

    void restore() {
        StringBuilder sql = new StringBuilder("set session_replication_role = replica;");
        for (String table : tables) {
            String columns = database.text("""
                    select string_agg(quote_ident(column_name), ', ') from information_schema.columns
                     where table_schema = 'fanout' and table_name = ? and is_generated = 'NEVER'""", table);
            sql.append(
                    "delete from fanout.%1$s; insert into fanout.%1$s (%2$s) overriding system value select %2$s from backup.%1$s;"
                            .formatted(table, columns));
        }
        database.execute(sql + String.join("", sequences));
    }
}
