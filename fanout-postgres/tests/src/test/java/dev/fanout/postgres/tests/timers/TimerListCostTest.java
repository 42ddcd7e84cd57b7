// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.internal.store.Timers.Selection.Scope;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class TimerListCostTest {

    private static final String ENTRIES_READ = "select sum(pg_stat_get_xact_tuples_returned(oid)) from pg_class"
            + " where relnamespace = 'fanout'::regnamespace and relname like 'timer%'";

    @Test
    void a_list_reads_only_its_own_timers(TestDatabase database) throws Exception {
        Fanout.builder(PostgresStore.of(database.dataSource())).build().close();
        database.execute("""
                insert into fanout.timer (due_at, fire_at, entity_version, size, deletes, history_only, tenant, key, entity_type,
                                          entity_id, cause, streams, event_ids, event_types, payloads, headers)
                select now(), now(), 0, 0, false, false, 'acme', 'k' || n, 'order', 'k' || n, case n when 9000 then 'no' end,
                       '{}', '{}', '{}', '{}', '{}'
                  from generate_series(1, 10000) n""");
        assertReadsFew(database);
        database.execute("analyze fanout.timer");
        assertReadsFew(database);
    }

    private static void assertReadsFew(TestDatabase database) throws Exception {
        Statements statements = new Statements(new SchemaName("fanout"));
        try (Connection connection = database.dataSource().getConnection()) {
            connection.setAutoCommit(false);
            for (Scope scope : Scope.values()) {
                long before = entriesRead(connection);
                try (NamedStatement call = statements.prepare(connection, "jdbc/plan-by-index", "append/list-timers")) {
                    call.set("scope", scope.name())
                            .set("tenant", "acme")
                            .set("entity_type", "order")
                            .setTexts("names", List.of("k9000", "absent"), name -> name)
                            .set("rows", 10);
                    assertThat(call.results().skip(1).any()).as("%s", scope).isTrue();
                }
                assertThat(entriesRead(connection) - before).as("%s", scope).isBetween(1L, 20L);
            }
        }
    }

    private static long entriesRead(Connection connection) throws Exception {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(ENTRIES_READ)) {
            row.next();
            return row.getLong(1);
        }
    }
}
