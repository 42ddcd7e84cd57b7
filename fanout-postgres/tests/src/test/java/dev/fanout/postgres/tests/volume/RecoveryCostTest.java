// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Verified;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the buffers and statements of tracing, of handling parked entities, and of verifying. */
@Tag("long")
class RecoveryCostTest {

    private static final String BUFFERS = "shared_blks_hit + shared_blks_read";
    private static final String STATEMENTS = "calls";

    private static EmbeddedPostgres server;

    private TestDatabase database;
    private HikariDataSource pool;
    private Fanout<Connection> fanout;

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
        fanout = Engines.on(pool)
                .settings(Settings.defaults())
                .child(CHILD, child -> child.of(Engines.STREAM).projection(event -> Outcome.applied()))
                .build();
        assertThat(fanout.children().parked(CHILD)).isEmpty();
    }

    @AfterEach
    void close() {
        fanout.close();
        pool.close();
        database.close();
    }

    @Test
    void a_trace_costs_the_same_among_more_entities_and_little_more_with_a_paused_child() throws Exception {
        add(1, 1_200);
        applyAll();
        long few = trace(1_200, Delivery.State.APPLIED);
        add(1_201, 12_000);
        applyAll();
        long many = trace(1_200, Delivery.State.APPLIED);

        database.execute("delete from fanout.gate where entity_no > 2000");
        publish();
        fanout.children().pause(CHILD);
        long paused = Math.max(trace(9_000, Delivery.State.PAUSED), trace(12_000, Delivery.State.PAUSED));

        assertThat(many).isLessThanOrEqualTo(2 * few);
        assertThat(paused).isLessThanOrEqualTo(many + 1_000);
    }

    private long trace(int entity, Delivery.State expected) throws Exception {
        return cost(
                "trace",
                BUFFERS,
                () -> assertThat(fanout.inspect().deliveries(asset(entity)))
                        .extracting(Delivery::state)
                        .containsExactly(expected));
    }

    @Test
    void a_page_of_parked_entities_costs_the_same_among_ten_times_as_many() throws Exception {
        Callable<?> page = () -> assertThat(EngineAccess.of(fanout.children())
                        .parkedPage(CHILD, null, "", 20)
                        .entities())
                .hasSize(20);
        add(1, 1_000);
        parkAll();
        long few = cost("page", BUFFERS, page);
        add(1_001, 10_000);
        parkAll();

        assertThat(cost("page", BUFFERS, page)).isLessThan(few * 3 / 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void requests_read_parked_entities_in_batches(boolean requeue) throws Exception {
        add(1, 1_000);
        parkAll();

        long statements = cost(requeue ? "requeue" : "discard", STATEMENTS, () -> {
            long requested = requeue
                    ? fanout.children().requeue(CHILD)
                    : fanout.children().discard(CHILD);
            fanout.start();
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) as unmeasured from fanout.parked_entity") == 0);
            return requested;
        });

        assertThat(database.number("select count(*) from fanout.gate")).isEqualTo(requeue ? 1_000 : 0);
        assertThat(
                        database.number(
                                "select coalesce(sum(calls), 0)::bigint from pg_stat_statements where query ~ 'fanout read-parked-events '"))
                .as("reads of a single entity")
                .isLessThan(500);
        // Calls share a checkpoint only for a short time, so the total of a requeue depends on the machine's speed.
        if (!requeue) {
            assertThat(statements).isLessThan(1_000);
        }
    }

    @Test
    void verifying_takes_less_than_a_statement_per_ten_entities() throws Exception {
        add(1, 600);
        applyAll();
        List<EntityRef> all =
                IntStream.rangeClosed(1, 800).mapToObj(RecoveryCostTest::asset).toList();
        Inventory inventory = new Inventory() {
            @Override
            public Map<EntityRef, Long> held(Collection<EntityRef> entities) {
                return entities.stream()
                        .filter(entity -> Integer.parseInt(entity.id()) > 200)
                        .collect(Collectors.toMap(e -> e, e -> Integer.parseInt(e.id()) > 400 ? 2L : 1L));
            }

            @Override
            public List<EntityRef> list(@Nullable EntityRef after, int limit) {
                return after == null ? all.subList(200, 800) : List.of();
            }

            @Override
            public void reapply(Event event) {}

            @Override
            public void remove(EntityRef entity) {}
        };
        List<Verified.Mismatch> ofPages = new ArrayList<>();
        List<Verified.Mismatch> ofSample = new ArrayList<>();

        long pages = cost("verify", STATEMENTS, () -> {
            for (Optional<String> next = Optional.of(""); next.isPresent(); ) {
                Verified page = fanout.children().verify(CHILD, inventory, next.get());
                ofPages.addAll(page.mismatches());
                next = page.next();
            }
            return ofPages;
        });
        long sample = cost(
                "verify a sample",
                STATEMENTS,
                () -> ofSample.addAll(
                        fanout.children().verify(CHILD, inventory, all).mismatches()));

        assertThat(ofPages.stream().collect(Collectors.groupingBy(Verified.Mismatch::kind, Collectors.counting())))
                .isEqualTo(Map.of(Verified.Kind.MISSING, 200L, Verified.Kind.AHEAD, 200L, Verified.Kind.EXCESS, 200L));
        assertThat(ofSample).containsExactlyInAnyOrderElementsOf(ofPages);
        assertThat(List.of(pages, sample)).allMatch(statements -> statements <= 80);
    }

    private long cost(String what, String counter, Callable<?> work) throws Exception {
        database.text("select pg_stat_statements_reset()::text");
        work.call();
        long cost = database.number("select sum(" + counter + ")::bigint from pg_stat_statements"
                + " where query !~ 'unmeasured|pg_stat_statements'");
        System.out.printf("%s: %d (%s)%n", what, cost, counter);
        return cost;
    }

    private static EntityRef asset(int id) {
        return new EntityRef("default", "asset", Integer.toString(id));
    }

    private void add(int first, int last) {
        database.execute("""
                with n as (insert into fanout.entity (version, deleted, tenant, type, id)
                           select 1, false, 'default', 'asset', n::text from generate_series(?, ?) n returning no)
                insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)
                select no, 1, gen_random_uuid(), 2, false, 'saved', array(select no from fanout.stream where name = 'assets'), '{}'
                  from n""", first, last);
        database.execute("analyze fanout.entity, fanout.event");
    }

    private void applyAll() {
        database.execute("insert into fanout.gate (attachment, entity_no, version)"
                + " select a.no, e.no, 1 from fanout.attachment a, fanout.entity e on conflict do nothing");
    }

    private void publish() {
        database.execute("insert into fanout.log select streams[1], 0, row_number() over (order by seq) - 1, seq, now()"
                + " from fanout.event");
    }

    /** Parks the events as a rebuild does, so that they need no log. */
    private void parkAll() {
        database.execute("""
                insert into fanout.parked_entity (attachment, entity_no, partition, attempts, asks, version, cause)
                select a.no, e.no, 0, 1, 0, 1, repeat('rejected ', 50) from fanout.attachment a, fanout.entity e
                 order by e.no on conflict do nothing""");
        database.execute("""
                insert into fanout.parked_event (entity_no, version, position, committed_at, attachment, partition)
                select e.no, 1, ?, now(), a.no, 0 from fanout.attachment a, fanout.entity e on conflict do nothing""", ParkedRecord.OF_HISTORY);
    }
}
