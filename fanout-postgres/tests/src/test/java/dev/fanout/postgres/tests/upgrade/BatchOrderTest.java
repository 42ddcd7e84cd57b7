// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Baseline;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.VersionConflictException;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Batches lock in sorted order and write in the caller's order. Runs on an upgraded dump of 0.8.0, and keeps that
 * release's batch function under another name for comparison. Each case has its own tenant.
 */
@FanoutTest
@Tag("long")
class BatchOrderTest {

    private static final String EVENTS = " from fanout.event v join fanout.entity e on e.no = v.entity_no";

    private static TestDatabase database;
    private static Fanout<Connection> fanout;

    @BeforeAll
    static void upgrade(PostgresServer server) throws Exception {
        database = server.createDatabase();
        Dump.load(database, "support", Duration.ofHours(1));
        database.execute(released(database.text("select pg_get_functiondef('fanout.append_batch'::regproc)")));
        fanout = Fanout.builder(PostgresStore.of(database.pool(8))).stream("parts", s -> s.entities("part")).stream(
                        "spares", s -> s.entities("spare").lane(1))
                .stream("forwarded", s -> s)
                .child("forwarder", c -> c.of("parts").stream("forwarded"))
                .build();
        fanout.start();
    }

    @AfterAll
    static void close() {
        fanout.close();
        database.close();
    }

    @ParameterizedTest
    @CsvSource({"pair, 2, 2, 0", "distinct, 600, 600, 0", "repeated, 1200, 7, 0", "streamed, 20, 20, 60000"})
    void a_batch_reaches_the_log_in_list_order_with_one_statement(String tenant, int size, int entities, int bytes)
            throws Exception {
        List<String> ids = IntStream.range(0, size)
                .mapToObj(i -> "p" + (size - 1 - i) % entities)
                .toList();
        List<Append> batch = ids.stream()
                .map(id -> to(tenant, id).event("saved", "x".repeat(bytes)))
                .toList();
        List<String> statements = new ArrayList<>();
        fanout.inTransaction(tx -> {
            Connection recording = rewriting(tx, sql -> {
                statements.add(sql);
                return sql;
            });
            fanout.append(recording, batch);
            statements.clear();
            return fanout.append(recording, batch);
        });

        assertThat(statements).hasSize(1);
        List<String> twice = new ArrayList<>(ids);
        twice.addAll(ids);
        assertOrder(tenant, twice);
    }

    @Test
    void a_baseline_keeps_the_order_of_its_rows_across_transactions() throws Exception {
        List<String> ids = descending(520);
        Baseline<Connection> rows = (tx, after, limit) -> ids.stream()
                .skip(after == null ? 0 : ids.indexOf(after) + 1)
                .limit(limit)
                .map(id -> new Baseline.Row(id, saved("baseline", id)))
                .toList();
        fanout.rebuilds().importBaseline("parts", rows, progress -> {});
        assertOrder("baseline", ids);
    }

    @Test
    void timers_that_fire_together_keep_their_due_order() throws Exception {
        List<String> ids = descending(5);
        Instant past = Instant.now().minusSeconds(60);
        fanout.inTransaction(tx -> {
            ids.forEach(id -> fanout.schedule(tx, id, past.plusSeconds(ids.indexOf(id)), saved("timers", id)));
            return ids;
        });
        assertOrder("timers", ids);
    }

    @Test
    void emit_keeps_the_order_of_its_calls() {
        database.column("select fanout.emit('part', 'p' || n, 'saved', '{}', 'emit') from generate_series(5, 1, -1) n");
        assertOrder("emit", descending(5));
    }

    @ParameterizedTest
    @CsvSource({"3, false", "3, true", "20, false", "20, true"})
    void opposite_batches_do_not_deadlock(int size, boolean besideRelease) throws Exception {
        String tenant = "opposite-" + size + besideRelease;
        List<Append> down =
                descending(size).stream().map(id -> saved(tenant, id)).toList();
        // A key selects the function, whatever the size.
        List<Append> up =
                new ArrayList<>(down.stream().map(append -> append.key("up")).toList());
        Collections.reverse(up);
        fanout.inTransaction(tx -> fanout.append(tx, saved(tenant, "p3")));
        try (Connection holder = Engines.writer(database.dataSource())) {
            fanout.append(holder, saved(tenant, "p2"));
            var both = CompletableFuture.allOf(inBackground(down, false), inBackground(up, besideRelease));
            await().atMost(Engines.PATIENCE)
                    .until(() ->
                            database.number("select count(*) from pg_stat_activity where datname = current_database()"
                                            + " and wait_event = 'transactionid'")
                                    == 2);
            holder.commit();
            both.join();
        }
        String events = "select v.seq" + EVENTS + " where e.tenant = ? order by e.no, ";
        assertThat(database.column(events + "v.seq", tenant))
                .hasSize(2 * size + 2)
                .isEqualTo(database.column(events + "v.version", tenant));
    }

    @Test
    void conflicts_and_repeated_keys_give_the_results_and_rows_of_the_release() throws Exception {
        assertThat(randomBatches("current", UnaryOperator.identity()))
                .anyMatch(outcome -> outcome.startsWith("conflict"))
                .anyMatch(outcome -> outcome.startsWith("repeated"))
                .isEqualTo(randomBatches("released", BatchOrderTest::released));
    }

    private static List<String> randomBatches(String tenant, UnaryOperator<String> rewrite) throws Exception {
        Random random = new Random(1);
        List<String> outcomes = new ArrayList<>();
        List<Appended.Id> seen = new ArrayList<>();
        fanout.inTransaction(tx -> {
            Connection rewritten = rewriting(tx, rewrite);
            for (int round = 0; round < 200; round++) {
                List<Append> batch = random.ints(6, round / 2, round / 2 + 3)
                        .mapToObj(id -> randomAppend(random, to(tenant, "p" + id)))
                        .toList();
                try {
                    for (Appended result : fanout.append(rewritten, batch)) {
                        seen.addAll(result.events());
                        outcomes.add((result.repeated() ? "repeated " : "written ")
                                + result.version()
                                + result.events().stream().map(seen::indexOf).toList()
                                + result.streams().stream().sorted().toList());
                    }
                } catch (VersionConflictException e) {
                    outcomes.add("conflict " + e.getMessage().replace(tenant + "/", ""));
                }
            }
            return outcomes;
        });
        awaitPublished(tenant);
        outcomes.addAll(database.column("""
                select (e.id, e.version, e.source_version, e.deleted, e.state, v.version, v.size, v.span, v.deleted, v.type,
                        v.streams, v.key, v.payload, v.headers, l.stream, l.partition)::text
                  from fanout.entity e left join fanout.event v on v.entity_no = e.no
                  left join fanout.log l on l.event_seq = v.seq and l.stream = any (v.streams)
                 where e.tenant = ? order by e.id, v.seq, l.stream""", tenant));
        return outcomes;
    }

    private static Append randomAppend(Random random, Append to) {
        Append append = switch (random.nextInt(5)) {
            case 0 -> to.deleted();
            case 1 -> to.deleted().event("revived", 1);
            case 2 -> to.event("first", 1).event("second", 2).header("user", "clerk");
            case 3 -> to.event("saved", 3).state(random.nextInt());
            default -> to.event("touched", random.nextInt());
        };
        append = random.nextBoolean() ? append.key("k" + random.nextInt(3)) : append;
        append = random.nextInt(12) == 0 ? append.expecting(random.nextInt(3)) : append;
        append = random.nextInt(6) == 0 ? append.sourceVersion(random.nextInt(9)) : append;
        return switch (random.nextInt(3)) {
            case 0 -> append.historyOnly();
            case 1 -> append.publish("parts", "spares");
            default -> append;
        };
    }

    private static void awaitPublished(String tenant) {
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number(
                                "select count(*)" + EVENTS
                                        + " join fanout.outbox o on o.event_seq = v.seq where e.tenant = ?",
                                tenant)
                        == 0);
    }

    private static void assertOrder(String tenant, List<String> ids) {
        String logged = "select e.id" + EVENTS + " join fanout.log l on l.event_seq = v.seq"
                + " join fanout.stream s on s.no = l.stream where e.tenant = ? and s.name = ?";
        for (String stream : List.of("parts", "forwarded")) {
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.column(logged, tenant, stream).size() >= ids.size());
            assertThat(database.column(logged + " order by v.seq", tenant, stream))
                    .isEqualTo(ids);
            assertThat(database.column(logged + " order by l.position", tenant, stream))
                    .as(stream)
                    .isEqualTo(ids);
        }
    }

    private static CompletableFuture<Void> inBackground(List<Append> batch, boolean asReleased) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        fanout.inTransaction(
                                tx -> fanout.append(asReleased ? rewriting(tx, BatchOrderTest::released) : tx, batch));
                    } catch (Exception e) {
                        throw new IllegalStateException(e);
                    }
                },
                Engines.ASIDE);
    }

    private static String released(String sql) {
        return sql.replace(".append_batch(", ".released_batch(");
    }

    private static Connection rewriting(Connection tx, UnaryOperator<String> rewrite) {
        return (Connection) Proxy.newProxyInstance(
                BatchOrderTest.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                        arguments[0] = rewrite.apply((String) arguments[0]);
                    }
                    return method.invoke(tx, arguments);
                });
    }

    private static List<String> descending(int size) {
        return IntStream.range(0, size).mapToObj(i -> "p" + (size - i)).toList();
    }

    private static Append saved(String tenant, String id) {
        return to(tenant, id).event("saved", 0);
    }

    private static Append to(String tenant, String id) {
        return Append.to(new EntityRef(tenant, "part", id));
    }
}
