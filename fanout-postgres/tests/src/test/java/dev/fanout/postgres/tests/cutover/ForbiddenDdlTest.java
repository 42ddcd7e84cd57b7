// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.cutover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks what the manual says about documents on a platform that rejects DDL during a move. */
@Tag("long")
class ForbiddenDdlTest {

    @Test
    void a_view_starts_without_ddl_but_a_query_creates_a_view_at_each_start() {
        Documents query =
                Documents.of("product").query("select id, tenant, jsonb_build_array(note) as document from product");
        Documents view = Documents.of("product").view("product_search");
        try (EmbeddedPostgres server = EmbeddedPostgres.start();
                TestDatabase database = server.createDatabase()) {
            database.execute(OrderService.TABLES);
            database.execute(
                    "create function refuse() returns event_trigger language plpgsql as $$ begin raise '% is forbidden', tg_tag; end $$");
            String forbid = "create event trigger no_ddl on ddl_command_start execute function refuse()";
            startAndDeliver(database, query, "1");
            database.execute(forbid);
            assertThatThrownBy(() -> startAndDeliver(database, query, "2"))
                    .hasStackTraceContaining("CREATE VIEW is forbidden");

            database.execute("drop event trigger no_ddl");
            startAndDeliver(database, view, "3");
            database.execute(forbid);
            startAndDeliver(database, view, "4");
        }
    }

    private static void startAndDeliver(TestDatabase database, Documents definition, String id) {
        Set<String> delivered = ConcurrentHashMap.newKeySet();
        FanoutBuilder<Connection> builder = Engines.on(database.pool(6));
        DocumentStream products = definition.installTriggers().declare(builder);
        builder.child(
                "search",
                c -> c.of("product").selfGated(event -> {
                    delivered.add(event.entity().id());
                    return Outcome.applied();
                }));
        try (Fanout<Connection> fanout = builder.build()) {
            products.open(fanout);
            fanout.start();
            database.execute("insert into product values (?, 'acme', 'new')", id);
            OrderService.eventually(() -> assertThat(delivered).contains(id));
        }
    }
}
