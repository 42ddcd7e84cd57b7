// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Audit;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.LagLimits;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Verified;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.UnifiedJedis;

/** Runs several databases with the same sink settings. */
@Tag("long")
@FanoutTest
class RedisOwnerTest {

    private static final String CHILD = "cache";
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String MARKER = "assets:marker{0}";
    private static final String OWNERS = MARKER + ":owners";

    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private PostgresServer postgres;
    private RedisServer server;
    private UnifiedJedis client;

    @BeforeEach
    void startRedis(PostgresServer postgres, @TempDir Path directory) throws IOException {
        this.postgres = postgres;
        server = closeLater(new RedisServer(directory, "--appendonly", "yes", "--appendfsync", "always"));
        client = closeLater(Clients.single(server.port()));
    }

    @AfterEach
    void close() throws Exception {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }

    @Test
    void another_database_writes_nothing_and_delivers_everything_to_its_own_store() throws Exception {
        RedisSink same = sink();
        Fanout<Connection> production = start(newDatabase(), same);
        deliver(production, "pump", "production");
        deliver(production, "valve", "production");
        TestDatabase database = newDatabase();
        Fanout<Connection> staging = start(database, same);
        write(staging, "pump", "first");
        write(staging, "pump", "staging");
        staging.inTransaction(tx -> staging.append(
                tx, Append.to("asset", "valve").event("asset.renamed", 1).deleted()));

        Problem problem = awaitError(staging, "writes nothing");
        assertThat(problem.severity()).isEqualTo(Status.Severity.ERROR);
        assertThat(problem.remedy())
                .contains("Separate them", "fanout upgraded", "fanout restored", "rebuild --force cache", "shared()")
                .contains("another sink name or another server", "Only if losing the other's data is acceptable")
                .doesNotContain("index-prefix", "opensearch");
        Status stuck = await().atMost(TIMEOUT)
                .until(
                        staging::status,
                        status -> status.children().stream()
                                .anyMatch(child -> child.lag().state() == Status.State.STUCK));
        assertThat(staging.inspect().problems(stuck))
                .filteredOn(found -> found.subject().equals(CHILD))
                .extracting(Problem::kind)
                .containsExactly("foreign_store");
        assertThatThrownBy(() -> staging.rebuilds().start(CHILD)).hasMessageContaining("another database owns");
        Verified.Mismatch excess = new Verified.Mismatch(Verified.Kind.EXCESS, EntityRef.of("asset", "valve"), 0, 0);
        assertThatThrownBy(() -> staging.children().repair(CHILD, same, excess))
                .hasMessageContaining("another database owns");
        deliver(production, "pump", "next");
        staging.close();
        assertThat(List.of(value("pump"), value("valve"))).containsExactly("next", "production");
        assertThat(errors(production)).isEmpty();

        RedisSink own = RedisSink.builder(client, "staging").build();
        Fanout<Connection> corrected = start(database, own);
        Drained.await(corrected, TIMEOUT);
        assertThat(own.get(EntityRef.of("asset", "pump"))).get().asString().contains("staging");
        assertThat(errors(corrected)).isEmpty();
    }

    @Test
    void upgraded_and_restored_take_over_once_and_empty_nothing_and_a_copy_inherits_no_permission() throws Exception {
        TestDatabase original = newDatabase();
        Fanout<Connection> first = start(original, sink());
        deliver(first, "pump", "first");
        TestDatabase moved = newDatabase();
        Fanout<Connection> second = start(moved, sink());
        write(second, "valve", "second");
        awaitError(second, "writes nothing");

        second.upgraded();
        Drained.await(second, TIMEOUT);
        assertThat(List.of(value("pump"), value("valve"))).containsExactly("first", "second");
        assertThat(errors(second)).isEmpty();
        awaitError(first, "writes nothing");

        first.restored();
        deliver(first, "tank", "first");
        awaitError(second, "writes nothing");
        second.close();
        moved.execute(
                "update fanout.attachment set takeover_by = ?", original.text("select fanout.identify_database()"));
        Fanout<Connection> copy = start(moved, sink());
        assertThatThrownBy(() -> copy.rebuilds().start(CHILD)).hasMessageContaining("another database owns");
    }

    @Test
    void a_forced_rebuild_takes_over_and_replaces_the_content() throws Exception {
        Fanout<Connection> first = start(newDatabase(), sink());
        deliver(first, "pump", "first");
        Fanout<Connection> second = start(newDatabase(), sink());
        write(second, "valve", "second");

        rebuild(second, Option.FORCE);
        Drained.await(second, TIMEOUT);
        assertThat(List.of(value("pump"), value("valve"))).containsExactly("", "second");
        awaitError(first, "writes nothing");
        assertThat(errors(second)).isEmpty();
    }

    @Test
    void databases_that_delivered_before_the_upgrade_keep_writing_and_a_new_one_does_not() throws Exception {
        List<TestDatabase> earlier = List.of(newDatabase(), newDatabase());
        for (TestDatabase database : earlier) {
            Fanout<Connection> fanout =
                    start(database, RedisSink.builder(client, "assets").shared().build());
            deliver(fanout, database.name(), "before");
            fanout.close();
        }
        // Leaves what release 0.12 stores.
        client.del(OWNERS);
        client.hdel(MARKER, "checked");
        TestDatabase staging = newDatabase();
        Fanout<Connection> elsewhere =
                start(staging, RedisSink.builder(client, "staging").build());
        deliver(elsewhere, "pump", "staging");
        elsewhere.close();
        awaitError(start(staging, sink()), "writes nothing");

        Fanout<Connection> first = start(earlier.get(0), sink());
        deliver(first, "pump", "first");
        assertThat(errors(first)).isEmpty();
        Fanout<Connection> second = start(earlier.get(1), sink());
        deliver(second, "valve", "second");

        assertThat(awaitError(second, "several databases").severity()).isEqualTo(Status.Severity.ERROR);
        awaitError(first, "several databases");
        assertThat(List.of(value("pump"), value("valve"))).containsExactly("first", "second");
    }

    @Test
    void shards_share_only_if_each_declares_it() throws Exception {
        TestDatabase database = newDatabase();
        Fanout<Connection> undeclared = start(database, sink());
        deliver(undeclared, "pump", "first");
        RedisSink shared = RedisSink.builder(client, "assets").shared().build();
        Fanout<Connection> second = start(newDatabase(), shared);
        awaitError(second, "writes nothing");
        undeclared.close();

        Fanout<Connection> first = start(database, shared);
        deliver(second, "valve", "second");
        deliver(first, "tank", "first");
        awaitError(start(newDatabase(), sink()), "writes nothing");
        assertThat(errors(first)).isEmpty();
        assertThat(errors(second)).isEmpty();
        assertThatThrownBy(() -> first.rebuilds().start(CHILD)).hasMessageContaining("FORCE");
    }

    @Test
    void after_a_flush_the_owner_claims_the_store_although_another_database_checks_first() throws Exception {
        TestDatabase database = newDatabase();
        Fanout<Connection> production = start(database, sink());
        deliver(production, "pump", "production");
        Fanout<Connection> staging = start(newDatabase(), sink());
        write(staging, "valve", "staging");
        awaitError(staging, "writes nothing");
        production.close();
        client.flushAll();
        awaitError(staging, "until it was emptied");

        Fanout<Connection> restarted = start(database, sink());
        deliver(restarted, "tank", "production");
        client.flushAll();
        deliver(restarted, "pump", "again");
        await().atMost(TIMEOUT).until(() -> client.exists(OWNERS));
        rebuild(restarted);
        assertThat(List.of(value("pump"), value("valve"))).containsExactly("again", "");
        assertThat(errors(restarted)).isEmpty();
    }

    @Test
    void a_database_that_starts_during_an_outage_writes_nothing_afterwards() throws Exception {
        deliver(start(newDatabase(), sink()), "pump", "production");
        server.kill();
        Fanout<Connection> staging = start(newDatabase(), sink());
        write(staging, "valve", "staging");
        await().atMost(TIMEOUT).until(() -> staging.status().toString().contains("cannot write to Redis"));
        server.start();

        awaitError(staging, "writes nothing");
        staging.close();
        assertThat(value("valve")).isEmpty();
    }

    @Test
    void a_promoted_standby_keeps_the_store() throws Exception {
        EmbeddedPostgres primary = closeLater(EmbeddedPostgres.builder().start());
        TestDatabase database = primary.database("postgres");
        Fanout<Connection> before = start(database, sink());
        deliver(before, "pump", "before");
        before.close();
        TestDatabase standby = closeLater(
                        EmbeddedPostgres.builder().standbyOf(primary.port()).start())
                .database("postgres");
        String end = database.text("select pg_current_wal_flush_lsn()");
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .until(() -> standby.number("select (pg_last_wal_replay_lsn() >= ?::pg_lsn)::int", end) == 1);
        standby.text("select pg_promote()");

        Fanout<Connection> after = start(standby, sink());
        deliver(after, "pump", "after");
        assertThat(value("pump")).isEqualTo("after");
        assertThat(errors(after)).isEmpty();
    }

    @Test
    void tests_share_their_own_store_and_leave_that_of_an_application() throws Exception {
        deliver(start(newDatabase(), inTest("tests")), "pump", "one");
        deliver(start(newDatabase(), inTest("tests")), "valve", "other");
        deliver(start(newDatabase(), sink()), "pump", "production");

        awaitError(start(newDatabase(), inTest("assets")), "writes nothing");
        var memory = closeLater(Fanout.builder(MemoryStore.create()).stream("assets", s -> s.entities("asset"))
                .child(CHILD, c -> c.of("assets").selfGated(sink()))
                .build());
        memory.start();
        awaitError(memory, "writes nothing");
    }

    @Test
    void a_sink_without_an_engine_writes_as_a_kafka_runner_does() throws Exception {
        deliver(start(newDatabase(), sink()), "pump", "production");

        Assets.applyAll(sink(), Assets.events(1, 1));
        Assets.assertStored(sink(), 1, 1);
    }

    @Test
    void the_audit_of_another_database_repairs_nothing() throws Exception {
        deliver(start(newDatabase(), sink()), "pump", "production");
        // An audit judges nothing while events wait, so the child has delivered them elsewhere.
        TestDatabase database = newDatabase();
        Fanout<Connection> elsewhere =
                start(database, RedisSink.builder(client, "staging").build());
        deliver(elsewhere, "valve", "staging");
        elsewhere.close();
        Fanout<Connection> staging = closeLater(Fanout.builder(PostgresStore.of(closeLater(database.pool(4)))).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .child(
                        CHILD,
                        c -> c.of("assets")
                                .selfGated(sink())
                                .latestOnly()
                                .audit(Audit.defaults()
                                        .grace(Duration.ofMillis(100))
                                        .repairUpTo(10)))
                .build());
        staging.start();

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                staging.inspect().problems(staging.status()).toString())
                        .contains("nothing was repaired: it writes nothing"));
        assertThat(value("pump")).isEqualTo("production");
    }

    @Test
    void a_shard_repairs_its_own_entries_and_removes_none_of_another_shard() throws Exception {
        RedisSink shared = RedisSink.builder(client, "assets").shared().build();
        deliver(start(newDatabase(), shared), "pump", "first");
        TestDatabase database = newDatabase();
        Fanout<Connection> unaudited = start(database, shared);
        deliver(unaudited, "valve", "second");
        Verified.Mismatch excess = new Verified.Mismatch(Verified.Kind.EXCESS, EntityRef.of("asset", "pump"), 0, 0);
        assertThatThrownBy(() -> unaudited.children().repair(CHILD, shared, excess))
                .hasMessageContaining("another database that shares the store may own it");
        unaudited.close();
        shared.remove(EntityRef.of("asset", "valve"));

        Audit repairing = Audit.defaults().grace(Duration.ofMillis(100)).repairUpTo(10);
        Fanout<Connection> second = closeLater(Fanout.builder(PostgresStore.of(closeLater(database.pool(4)))).stream(
                        "assets", s -> s.entities("asset").partitions(2))
                .child(CHILD, c -> c.of("assets").selfGated(shared).latestOnly().audit(repairing))
                .build());
        second.start();

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                second.inspect().problems(second.status()).toString())
                        .contains("another child or database may own them"));
        await().atMost(TIMEOUT).until(() -> value("valve").equals("second"));
        assertThat(value("pump")).isEqualTo("first");
    }

    private RedisSink sink() {
        return RedisSink.builder(client, "assets").build();
    }

    private RedisSink inTest(String name) throws InterruptedException {
        RedisSink sink = RedisSink.builder(client, name).build();
        ManagedStore.of(sink).orElseThrow().beginTestIfUnused();
        return sink;
    }

    private String value(String id) {
        return sink().get(EntityRef.of("asset", id))
                .map(json -> json.split("\"", -1)[3])
                .orElse("");
    }

    private Fanout<Connection> start(TestDatabase database, RedisSink sink) {
        Fanout<Connection> fanout = closeLater(Fanout.builder(PostgresStore.of(closeLater(database.pool(4))))
                .settings(Settings.defaults()
                        .reconcileInterval(Duration.ofMillis(100))
                        .heartbeatInterval(Duration.ofMillis(300))
                        .leaseLength(Duration.ofSeconds(3))
                        .retryBackoffCap(Duration.ofSeconds(1)))
                .lagLimits(LagLimits.defaults().late(Duration.ofSeconds(1)).stuck(Duration.ofSeconds(2)))
                .stream("assets", s -> s.entities("asset").partitions(2))
                .child(CHILD, c -> c.of("assets").selfGated(sink))
                .build());
        fanout.start();
        return fanout;
    }

    private static void write(Fanout<Connection> fanout, String id, String name) throws Exception {
        fanout.inTransaction(tx ->
                fanout.append(tx, Append.to("asset", id).event("asset.renamed", Map.of("name", name))));
    }

    private static void deliver(Fanout<Connection> fanout, String id, String name) throws Exception {
        write(fanout, id, name);
        Drained.await(fanout, TIMEOUT);
    }

    private static void rebuild(Fanout<Connection> fanout, Option... options) {
        fanout.rebuilds().start(CHILD, options);
        assertThat(fanout.rebuilds().await(CHILD, TIMEOUT, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
    }

    private static List<Problem> errors(Fanout<?> fanout) {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("foreign_store"))
                .toList();
    }

    private static Problem awaitError(Fanout<?> fanout, String cause) {
        return await().atMost(TIMEOUT)
                .until(
                        () -> errors(fanout),
                        found -> found.stream().anyMatch(one -> one.cause().contains(cause)))
                .get(0);
    }

    private TestDatabase newDatabase() {
        return closeLater(postgres.createDatabase());
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }
}
