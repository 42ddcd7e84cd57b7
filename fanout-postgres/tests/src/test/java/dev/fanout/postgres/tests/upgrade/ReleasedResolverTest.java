// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Runs documents beside the previous release. {@link ReleasedNodeTest} describes the property. */
@FanoutTest
@Tag("long")
@Tag("released")
@EnabledIfSystemProperty(named = ReleasedNodeTest.JARS, matches = ".+")
class ReleasedResolverTest {

    private static final String REFRESHED = "select refreshed_at::text from fanout.document_status";

    @TempDir
    private Path folder;

    /** An engine that copies the documents into the table {@code store}. */
    record Node(DataSource pool, Fanout<Connection> fanout, DocumentStream documents) implements AutoCloseable {

        static final Duration TIMEOUT = Duration.ofSeconds(90);

        static Node open(DataSource pool) {
            FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(pool));
            DocumentStream documents = Documents.of("item")
                    .view("item_search")
                    .idColumns("shop", "id")
                    .table("item", List.of("shop", "id"))
                    .table("brand", "id", "select shop, id from item where brand = any(?)")
                    .installTriggers()
                    .declare(builder);
            Fanout<Connection> fanout = builder.child(
                            "store",
                            child -> child.of("item").transactional((event, tx) -> {
                                try (PreparedStatement insert =
                                        tx.prepareStatement("insert into store values (?::jsonb)")) {
                                    insert.setString(1, event.payload().json());
                                    insert.execute();
                                }
                                return Outcome.applied();
                            }))
                    .build();
            documents.open(fanout);
            return new Node(pool, fanout, documents);
        }

        /** Changes each table, and expects the document in the store as soon as the wait returns. */
        void changeAndAwait(int id) throws SQLException {
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                for (String table : List.of("item", "brand")) {
                    statement.execute("update " + table + " set n = n + 1 where id = " + id);
                    assertThat(documents.awaitApplied("store", TIMEOUT)).isEqualTo(Applied.APPLIED);
                    try (ResultSet stored = statement.executeQuery(
                            "select from item_search join store using (document) where id = " + id)) {
                        assertThat(stored.next())
                                .as("the change of %s has arrived", table)
                                .isTrue();
                    }
                }
            }
        }

        @Override
        public void close() {
            fanout.close();
        }

        /** Changes the first item until the standard input ends. */
        public static void main(String[] arguments) throws SQLException {
            CompletableFuture<?> stop = CompletableFuture.supplyAsync(() -> new Scanner(System.in, UTF_8).hasNext());
            try (HikariDataSource pool = new HikariDataSource()) {
                pool.setJdbcUrl(arguments[0]);
                pool.setUsername(arguments[1]);
                pool.setPassword(arguments[2]);
                try (Node node = open(pool)) {
                    node.fanout.start();
                    while (!stop.isDone()) {
                        node.changeAndAwait(1);
                        System.out.println("applied");
                    }
                }
            }
        }
    }

    @Test
    void waits_stay_exact_across_the_upgrade_and_a_rollback(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase()) {
            database.execute("""
                    drop schema if exists fanout cascade;
                    create table brand (id int primary key, n int);
                    create table item (id int, shop int, brand int unique, n int, primary key (shop, id));
                    create table store (document jsonb);
                    create view item_search as
                    select i.shop, i.id, jsonb_build_object('id', i.id, 'item', i.n, 'brand', b.n) as document
                      from item i join brand b on b.id = i.brand;
                    insert into brand values (1, 0), (2, 0);
                    insert into item values (1, 7, 1, 0), (2, 7, 2, 0)""");
            try (Subprocess released = ReleasedNodeTest.start(folder, database, Node.class)) {
                awaitRounds(released, database);
                String refreshed = database.text(REFRESHED);
                try (Node current = Node.open(database.pool(8))) {
                    current.changeAndAwait(2);
                    awaitRounds(released, database);
                    current.fanout().start();
                    await().atMost(Node.TIMEOUT).until(() -> database.number("select count(*) from fanout.node") == 2);
                    current.changeAndAwait(2);
                    awaitRounds(released, database);
                    released.awaitSuccess();
                    current.changeAndAwait(2);
                }
                assertThat(database.text(REFRESHED)).isEqualTo(refreshed);
            }
            database.execute("update item set n = -1 where id = 2");
            try (Subprocess rolledBack = ReleasedNodeTest.start(folder, database, Node.class)) {
                awaitRounds(rolledBack, database);
                rolledBack.awaitSuccess();
            }
            assertThat(database.column("select document from item_search except select document from store"))
                    .isEmpty();
        }
    }

    private static void awaitRounds(Subprocess node, TestDatabase database) throws IOException {
        node.awaitOutput("applied");
        String rounds = "select n from item where id = 1";
        long before = database.number(rounds);
        await().atMost(Node.TIMEOUT)
                .untilAsserted(() -> assertThat(database.number(rounds))
                        .as("%s", node.output())
                        .isGreaterThan(before + 1));
    }
}
