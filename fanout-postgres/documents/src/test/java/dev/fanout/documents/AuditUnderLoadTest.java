// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.Audits;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that audits report nothing while two nodes deliver hot entities, deletions and large changes, and children are paused
 * and rebuilt. {@code -Dfanout.audit.seconds=300} runs it for longer.
 *
 * <p>The child {@code store} is compared with the tables of its documents, {@code queried} with a query, and {@code latest}
 * with its newest events. They repair their findings, so that a finding which lasts only a moment still leaves a count.
 */
@FanoutTest
@Tag("long")
class AuditUnderLoadTest {

    private static final Duration LENGTH = Duration.ofSeconds(Long.getLong("fanout.audit.seconds", 15));
    private static final Duration PHASE = Duration.ofSeconds(3);
    private static final List<String> AUDITS = List.of("store", "queried", "latest");
    private static final int ROWS = 300;

    private final TestDatabase database;

    AuditUnderLoadTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    @Timeout(3_600)
    void nothing_is_reported() throws Exception {
        Node.reset(database);
        Shop.create(database, ROWS);
        database.execute("""
                create table account (id int primary key, balance int);
                create table queried (id text primary key, document jsonb, version bigint not null);
                create table latest (like queried including all)""");
        DataSource pool = database.pool(4);
        Random products = new Random(1);
        Random accounts = new Random(2);
        long start = System.nanoTime();
        try (Node first = node();
                Node second = node()) {
            Fanout<Connection> fanout = first.fanout;
            try (Writer sql = new Writer(number -> changeProduct(pool, products, number));
                    Writer events = new Writer(number -> changeAccount(second.fanout, accounts))) {
                Node.eventually(() -> assertThat(fanout.audits().list()).hasSize(AUDITS.size()));
                do {
                    whilePaused(fanout, AUDITS);
                    whilePaused(fanout, List.of("product.resolver"));
                    whilePaused(fanout, List.of("product.refresher"));
                    AUDITS.forEach(child -> fanout.rebuilds().start(child));
                    for (String child : AUDITS) {
                        assertThat(fanout.rebuilds()
                                        .await(child, Node.PATIENCE, progress -> {})
                                        .map(Rebuild::state))
                                .contains(Rebuild.State.DONE);
                    }
                    completePasses(fanout);
                    sql.check();
                    events.check();
                } while (System.nanoTime() - start < LENGTH.toNanos());
            }
            first.applied();
            Node.eventually(() -> assertThat(fanout.status().isDrained()).isTrue());
            completePasses(fanout);

            for (Audits.Summary audit : fanout.audits().list()) {
                Audits.Pass pass = audit.lastPass().orElseThrow();
                assertThat(pass.skipped()).as("%s", audit).isZero();
                assertThat(pass.checked())
                        .as("%s", audit)
                        .isGreaterThanOrEqualTo(database.number("select count(document) from " + audit.name()));
            }
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
        }
    }

    private static void whilePaused(Fanout<Connection> fanout, List<String> children) {
        children.forEach(fanout.children()::pause);
        long start = System.nanoTime();
        await().atMost(Node.PATIENCE)
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(250))
                .until(() -> {
                    assertNothingReported(fanout);
                    return System.nanoTime() - start > PHASE.toNanos();
                });
        children.forEach(fanout.children()::resume);
    }

    /** Lets the running passes end, because a requested pass would discard their suspects. */
    private static void completePasses(Fanout<Connection> fanout) {
        List<Long> before = AUDITS.stream().map(name -> passes(fanout, name)).toList();
        await().atMost(Node.PATIENCE.multipliedBy(2))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(250))
                .until(() -> {
                    assertNothingReported(fanout);
                    return AUDITS.stream()
                            .allMatch(name -> passes(fanout, name) >= before.get(AUDITS.indexOf(name)) + 2);
                });
    }

    private static long passes(Fanout<Connection> fanout, String name) {
        return fanout.audits()
                .find(name)
                .flatMap(Audits.Summary::lastPass)
                .map(Audits.Pass::number)
                .orElse(0L);
    }

    private static void assertNothingReported(Fanout<Connection> fanout) {
        for (Audits.Summary audit : fanout.audits().list()) {
            assertThat(audit.findings() + audit.repaired())
                    .withFailMessage(() -> audit + " " + fanout.audits().findings(audit.name(), 10))
                    .isZero();
            assertThat(audit.error()).as("%s", audit).isEmpty();
        }
    }

    private Node node() {
        DataSource pool = database.pool(10);
        Audit audit = Audit.defaults()
                .grace(Duration.ofMillis(200))
                .interval(Duration.ofMillis(200))
                .repairUpTo(ROWS);
        Audit queried = audit.store(table(pool, "queried"))
                .source(AuditQuery.of(pool, "account", "select id, balance from account")
                        .columns("balance")
                        .source());
        return new Node(
                pool,
                Shop.documents().pageSize(20),
                builder -> builder.stream("accounts", s -> s.entities("account").partitions(2))
                        .child(
                                "queried",
                                c -> c.of("accounts")
                                        .selfGated(new Copy(pool, "queried"))
                                        .audit(queried))
                        .child(
                                "latest",
                                c -> c.of("accounts")
                                        .selfGated(new Copy(pool, "latest"))
                                        .latestOnly()
                                        .audit(audit.store(table(pool, "latest")))),
                c -> c.audit(
                        audit.store(AuditQuery.table(pool, "product", "store").store())));
    }

    private static AuditedStore table(DataSource pool, String name) {
        return AuditQuery.table(pool, "account", name).versionColumn("version").store();
    }

    /** Half of all writes go to three ids. */
    private static int id(Random random) {
        return 1 + random.nextInt(random.nextBoolean() ? 3 : ROWS);
    }

    /** The names repeat, so a document often returns to an earlier content. */
    private static void changeProduct(DataSource pool, Random random, int number) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            if (number % 100 == 99) {
                Sql.run(
                        connection,
                        "update brand set name = ? where id = ?",
                        "brand " + number,
                        1 + random.nextInt(10));
            } else if (random.nextInt(5) == 0) {
                Sql.run(connection, "delete from product where id = ?", id(random));
            } else {
                Sql.run(
                        connection,
                        "insert into product (id, name, brand_id) values (?, ?, ?) on conflict (id) do update set name = excluded.name",
                        id(random),
                        "name " + random.nextInt(3),
                        1 + random.nextInt(10));
            }
        }
    }

    private static void changeAccount(Fanout<Connection> fanout, Random random) throws Exception {
        int id = id(random);
        int balance = random.nextInt(5);
        Append append = Append.to("account", Integer.toString(id));
        fanout.inTransaction(tx -> {
            if (balance == 0) {
                Sql.run(tx, "delete from account where id = ?", id);
                return fanout.append(tx, append.deleted());
            }
            Sql.run(
                    tx,
                    "insert into account values (?, ?) on conflict (id) do update set balance = excluded.balance",
                    id,
                    balance);
            return fanout.append(tx, append.eventJson("account.saved", "{\"balance\": " + balance + "}"));
        });
    }

    /** A self-gated table, in which a row without a document is a tombstone. */
    private record Copy(DataSource pool, String table) implements Projection {

        @Override
        public Outcome apply(Event event) throws SQLException {
            try (Connection connection = pool.getConnection()) {
                Sql.run(
                        connection,
                        "insert into " + table + " as t values (?, ?::jsonb, ?) on conflict (id) do update"
                                + " set document = excluded.document, version = excluded.version where t.version < excluded.version",
                        event.entity().id(),
                        event.deleted() ? null : event.payload().json(),
                        event.gateVersion());
            }
            return Outcome.applied();
        }

        @Override
        public void reset() throws SQLException {
            try (Connection connection = pool.getConnection()) {
                Sql.run(connection, "delete from " + table);
            }
        }
    }
}
