// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static dev.fanout.postgres.tests.kit.Engines.STREAM;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the buffers of routine work beside a log that a paused child holds, many parked entities, and many tenants. */
@Tag("long")
class BacklogCostTest {

    private static EmbeddedPostgres server;

    private TestDatabase database;
    private HikariDataSource pool;

    @BeforeAll
    static void startServer() {
        server = InstalledPostgres.builder()
                .set("shared_preload_libraries", "pg_stat_statements")
                .set("autovacuum", "off")
                .start();
    }

    @AfterAll
    static void stopServer() {
        if (server != null) {
            server.close();
        }
    }

    @BeforeEach
    void open() {
        database = server.createDatabase();
        database.execute("create extension pg_stat_statements");
        pool = database.pool(4);
    }

    @AfterEach
    void close() {
        pool.close();
        database.close();
    }

    @Test
    void the_problems_cost_the_same_beside_a_longer_held_log() {
        try (Fanout<Connection> fanout = projecting(Filter.anyType())) {
            fanout.children().pause(CHILD);
            hold(1, 3_000);
            long few = buffers("", () -> assertThat(problems(fanout)).contains("log_held"));
            hold(3_001, 30_000);

            assertThat(buffers("", () -> assertThat(problems(fanout)).contains("log_held")))
                    .isLessThan(few * 3 / 2);
        }
    }

    @Test
    void history_retention_does_not_read_a_held_log_in_each_pass() {
        try (Fanout<Connection> fanout = queueing()) {
            fanout.children().pause(CHILD);
        }
        hold(1, 2_000);
        long few = buffersOfExpiry();
        hold(2_001, 20_000);

        assertThat(buffersOfExpiry()).isLessThan(few * 3 / 2);
        assertThat(database.number("select count(*) from fanout.event")).isEqualTo(20_000);
    }

    private long buffersOfExpiry() {
        String passes = "select coalesce(sum(calls), 0)::bigint from pg_stat_statements where query ~ ?";
        try (Fanout<Connection> fanout = queueing()) {
            database.text("select pg_stat_statements_reset()::text");
            fanout.start();
            await().atMost(Engines.PATIENCE).until(() -> database.number(passes, "fanout expire-history ") >= 2);
        }
        return buffersOf("fanout expire-history ") / database.number(passes, "fanout expire-history ");
    }

    @Test
    void a_batch_of_a_gains_check_reads_only_its_own_part_of_a_held_log() {
        try (Fanout<Connection> fanout = projecting(Filter.type("other"))) {
            fanout.children().pause(CHILD);
        }
        hold(1, 3_000);
        projecting(Filter.type("other", "saved")).close();
        long few = buffers("read-gained-types", () -> assertThat(passedTypes()).isEmpty());
        hold(3_001, 30_000);

        assertThat(buffers("read-gained-types", () -> assertThat(passedTypes()).isEmpty()))
                .isLessThan(few + 100);

        database.execute("update fanout.log set committed_at = committed_at + interval '1 day'");
        assertThat(passedTypes()).as("published long after their append").isEmpty();
        database.execute("update fanout.log set event_seq = 1 where event_seq = 1100");
        assertThat(passedTypes()).containsExactly("saved");
    }

    private Set<String> passedTypes() {
        Gains gains = Storage.of(PostgresStore.of(pool)).gains();
        long gain = Objects.requireNonNull(gains.of(List.of(CHILD)).get(CHILD))
                .get(0)
                .id();
        int stream = (int) database.number("select no from fanout.stream where name = ?", STREAM);
        return gains.read(CHILD, gain, stream, 1_000, 500, new Gains.Passed(Set.of("saved"), null))
                .types()
                .keySet();
    }

    @Test
    void the_oldest_parked_entity_is_found_without_reading_the_others() {
        try (Fanout<Connection> fanout = projecting(Filter.anyType())) {
            Runnable oldest =
                    () -> assertThat(fanout.children().parked(CHILD, 1)).hasSize(1);
            hold(1, 1_000);
            parkAll();
            long few = buffers("search-parked", oldest);
            hold(1_001, 10_000);
            parkAll();

            assertThat(buffers("search-parked", oldest)).isLessThan(few * 3 / 2);
        }
    }

    @Test
    void the_search_for_rejected_items_skips_healthy_tenants() {
        try (Fanout<Connection> fanout = queueing()) {
            Runnable search = () -> assertThat(Storage.of(PostgresStore.of(pool))
                            .filterHistories()
                            .rejectedItems(CHILD, null, "mail", "", 10))
                    .isEmpty();
            register(fanout, 50);
            long few = buffers("list-rejected-items", search);
            register(fanout, 500);

            assertThat(buffers("list-rejected-items", search)).isLessThan(few * 3 / 2);
        }
    }

    private static void register(Fanout<Connection> fanout, int tenants) {
        fanout.queue(CHILD)
                .register(IntStream.range(0, tenants)
                        .mapToObj(tenant -> InstanceSpec.of("t" + tenant, "mail"))
                        .toList());
    }

    private Fanout<Connection> projecting(Filter filter) {
        return Engines.on(pool)
                .child(CHILD, child -> child.of(STREAM).filter(filter).projection(event -> Outcome.applied()))
                .build();
    }

    /** A queue needs no history, so only its unread records keep the events. */
    private Fanout<Connection> queueing() {
        return Engines.on(pool)
                .settings(Engines.BRISK.reconcileInterval(Duration.ofMillis(10)).historyRetention(Duration.ofDays(10)))
                .child(CHILD, child -> child.of(STREAM).queue())
                .build();
    }

    private static List<String> problems(Fanout<Connection> fanout) {
        return fanout.inspect().problems(fanout.inspect().observeStatus()).stream()
                .map(Status.Problem::kind)
                .toList();
    }

    /** Counts the second run, because the first one also reads the catalog. */
    private long buffers(String statement, Runnable work) {
        work.run();
        database.text("select pg_stat_statements_reset()::text");
        work.run();
        return buffersOf(statement);
    }

    private long buffersOf(String statement) {
        long buffers = database.number(
                "select sum(shared_blks_hit + shared_blks_read)::bigint from pg_stat_statements where query ~ ?",
                statement);
        System.out.printf("%s: %d buffers%n", statement, buffers);
        return buffers;
    }

    /** Publishes month-old events a second apart, two for each entity of five tenants. */
    private void hold(int first, int last) {
        database.execute("""
                with n as (insert into fanout.entity (version, deleted, tenant, type, id)
                           select 2, false, 't' || n % 5, 'asset', n::text from generate_series(?, ?, 2) n returning no, id),
                     e as (insert into fanout.event (entity_no, version, occurred_at, id, size, deleted, type, streams, payload)
                           select no, v, now() - interval '30 days' + (id::integer + v) * interval '1 second', gen_random_uuid(), 2,
                                  false, 'saved', array(select no from fanout.stream where name = 'assets'), '{}'
                             from n, generate_series(1, 2) v order by no, v returning seq, streams, occurred_at)
                insert into fanout.log select streams[1], 0, seq - 1, seq, occurred_at from e""", first, last);
        database.execute("analyze fanout.entity, fanout.event, fanout.log");
    }

    private void parkAll() {
        database.execute("""
                insert into fanout.parked_entity (attachment, entity_no, partition, attempts, asks, version, cause)
                select a.no, e.no, 0, 1, 0, 1, repeat('rejected ', 50) from fanout.attachment a, fanout.entity e
                 order by e.no on conflict do nothing""");
    }
}
