// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inventory;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.Verified;
import dev.fanout.internal.bridge.DeliveryTrace;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.InstalledPostgres;
import dev.fanout.testkit.EmbeddedPostgres;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.time.Instant;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the buffers and statements of tracing, of handling parked entities, and of verifying. */
@Tag("long")
class RecoveryCostTest {

    private static final String BUFFERS = "shared_blks_hit + shared_blks_read";
    private static final String STATEMENTS = "calls";

    private static final Duration DAY = Duration.ofDays(1);
    private static final List<Duration> SCHEDULE = List.of(Duration.ofHours(1), Duration.ofHours(2));
    private static final String WAITING =
            "retryable_attempt = attempts, automatic_attempt = attempts, scheduled_retries = entity_no % 2";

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

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_trace_reads_a_long_history_by_the_page(boolean applied) throws Exception {
        addAuditChild();
        add(1, 2);
        extend(1, 1_000, "assets");
        extend(2, 10_000, "assets");
        if (applied) {
            database.execute("insert into fanout.gate (attachment, entity_no, version) select a.no, e.no, e.version"
                    + " from fanout.attachment a, fanout.entity e where a.child = 'search'");
        } else {
            database.execute(
                    "insert into fanout.log select streams[1], 0, row_number() over (order by seq) - 1, seq, now()"
                            + " from fanout.event where version <= 50");
        }
        List<Long> costs = new ArrayList<>();

        for (int entity : List.of(1, 1, 2)) {
            costs.add(cost(
                    "long trace",
                    BUFFERS,
                    () -> assertThat(DeliveryTrace.read(fanout.inspect(), asset(entity)))
                            .extracting(DeliveryTrace::nextVersion)
                            .containsExactly(applied ? 0L : 1L)));
        }

        assertThat(costs.get(2)).isLessThan(costs.get(1) * 3 / 2);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 200})
    void a_trace_finds_a_child_that_only_older_events_concern(int backlog) {
        addAuditChild();
        add(1, 1 + backlog);
        extend(1, 150, "assets");
        extend(1, 151, "audit");
        extend(1, 300, "assets");
        if (backlog == 0) {
            database.execute("insert into fanout.gate (attachment, entity_no, version) select a.no, e.no, 151"
                    + " from fanout.attachment a, fanout.entity e where a.child = 'auditor'");
        } else {
            database.execute("""
                    insert into fanout.log
                    select s.no, 0, row_number() over (order by e.seq) - 1, e.seq, now()
                      from fanout.event e join fanout.entity t on t.no = e.entity_no, fanout.stream s
                     where s.name = 'audit' and (t.id <> '1' or e.version = 151)""");
        }

        assertThat(DeliveryTrace.read(fanout.inspect(), asset(1)).get(0))
                .returns("auditor", trace -> trace.delivery().child())
                .returns(backlog == 0 ? 0L : 151L, DeliveryTrace::nextVersion);
    }

    private void addAuditChild() {
        fanout.close();
        fanout = Engines.on(pool).stream("audit", stream -> stream.entities("entry"))
                .child("auditor", child -> child.of("audit").projection(event -> Outcome.applied()))
                .build();
        assertThat(fanout.children().parked("auditor")).isEmpty();
    }

    /** Appends events of 1 kB to an entity, up to a version. */
    private void extend(int entity, int version, String stream) {
        database.execute("""
                insert into fanout.event (entity_no, version, id, size, deleted, type, streams, payload)
                select t.no, v, gen_random_uuid(), 1000, false, 'saved', array(select no from fanout.stream where name = ?),
                       jsonb_build_object('text', repeat('x', 990))
                  from fanout.entity t, generate_series(t.version + 1, ?) v where t.id = ?""", stream, version, Integer.toString(entity));
        database.execute("update fanout.entity set version = ? where id = ?", version, Integer.toString(entity));
        database.execute("analyze fanout.event");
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

    @Test
    void listing_the_oldest_parked_entities_and_selecting_one_cost_the_same_among_ten_times_as_many() throws Exception {
        Storage<Connection> store = Storage.of(PostgresStore.of(pool));
        Attachment child = store.leases().survey().layout().attachments().get(0);

        assertIndependentOfParked("", () -> {
            assertThat(store.parked().search(child, Parked.Selection.ALL, Parked.Position.START, 20, true))
                    .hasSize(20);
            return assertThat(store.parked().select(child, null, asset(7), Instant.MAX, Instant.MAX))
                    .hasSize(1);
        });
    }

    @Test
    void a_poll_for_retries_costs_the_same_beside_ten_times_as_many_waiting_entities() throws Exception {
        Storage<Connection> store = Storage.of(PostgresStore.of(pool));
        Attachment child = store.leases().survey().layout().attachments().get(0);
        Parked parked = store.parked();

        assertIndependentOfParked(WAITING, () -> {
            assertThat(parked.waitingAttachments(SCHEDULE.size(), DAY)).containsExactly(child.no());
            assertThat(parked.retryTransient(child, SCHEDULE, DAY, 5_000)).isZero();
            return assertThat(parked.retryParked(child, SCHEDULE, 5_000)).isZero();
        });
    }

    @Test
    void a_node_finds_requests_at_the_same_cost_among_ten_times_as_many() throws Exception {
        Storage<Connection> store = Storage.of(PostgresStore.of(pool));
        Attachment child = store.leases().survey().layout().attachments().get(0);

        assertIndependentOfParked(WAITING + ", wish = 'REQUEUE', wish_up_to = 0, asked_at = now()", () -> {
            store.leases().survey();
            assertThat(store.parked().waitingAttachments(SCHEDULE.size(), DAY)).containsExactly(child.no());
            return assertThat(store.parked().requests(child, 0, 8)).hasSize(8);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void due_entities_are_retried_with_and_without_their_index(boolean indexed) {
        Storage<Connection> store = Storage.of(PostgresStore.of(pool));
        Attachment child = store.leases().survey().layout().attachments().get(0);
        add(1, 100);
        parkAll();
        database.execute(
                "update fanout.parked_entity set " + WAITING + ", last_tried_at = now() - interval '90 minutes'");
        if (!indexed) {
            database.execute("drop index fanout.parked_entity_retry");
        }

        assertThat(store.parked().retryTransient(child, SCHEDULE, DAY, 20)).isEqualTo(20);
        assertThat(store.parked().retryTransient(child, SCHEDULE, DAY, 99)).isEqualTo(30);
        assertThat(store.parked().retryParked(child, List.of(Duration.ofHours(1)), 99))
                .isEqualTo(50);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            attempts = 1 | parked events
            retryable_attempt = 1, automatic_attempt = 1, scheduled_retries = entity_no % 2 | waiting for an automatic retry
            retryable_attempt = 1, automatic_attempt = 1, wish = 'REQUEUE', wish_up_to = 0, asked_at = now() | waiting for an automatic retry
            retryable_attempt = 1, automatic_attempt = nullif(entity_no = 900, true)::integer + 1 | and 1 entity needs an operator
            retryable_attempt = 1, automatic_attempt = 1, scheduled_retries = (entity_no = 900)::integer * 999 | and 1 entity needs an operator
            automatic_attempt = 1, last_tried_at = now() - (entity_no <> 900)::integer * interval '1 year' | and at least 100 entities need an operator
            rejected_by = 'filter' | at least 100 entities for another release
            """)
    void the_problems_cost_the_same_among_ten_times_as_many_parked_entities(String assignments, String summary)
            throws Exception {
        database.execute("""
                insert into fanout.cursor select (jsonb_populate_record(c, jsonb_build_object('step', c.step + 1, 'parked', 10000))).*
                  from fanout.cursor c""");
        Callable<?> problems = () -> assertThat(fanout.inspect().problems(fanout.status()))
                .extracting(Problem::summary)
                .anyMatch(text -> text.endsWith(summary));

        assertIndependentOfParked(assignments, problems);

        database.execute("drop index fanout.parked_entity_state");
        problems.call();
    }

    /** Compares the buffers of some work beside 1,000 and 10,000 parked entities, whose columns get the given values. */
    private void assertIndependentOfParked(String assignments, Callable<?> work) throws Exception {
        List<Long> costs = new ArrayList<>();
        for (int entities : List.of(1_000, 10_000)) {
            add(costs.isEmpty() ? 1 : 1_001, entities);
            parkAll();
            if (!assignments.isEmpty()) {
                database.execute("update fanout.parked_entity set " + assignments);
            }
            database.execute("vacuum fanout.parked_entity");
            work.call();
            costs.add(cost("beside " + entities, BUFFERS, work));
        }
        assertThat(costs.get(1)).isLessThan(2 * costs.get(0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"discard", "requeue", "requeue in transactions"})
    void a_request_takes_less_than_a_statement_per_entity(String action) throws Exception {
        boolean requeue = action.startsWith("requeue");
        String name = action.endsWith("transactions") ? "ledger" : CHILD;
        if (!name.equals(CHILD)) {
            fanout.close();
            fanout = Engines.on(pool)
                    .settings(Settings.defaults())
                    .child(name, child -> child.of(Engines.STREAM).transactional((event, tx) -> Outcome.applied()))
                    .build();
            assertThat(fanout.children().parked(name)).isEmpty();
        }
        add(1, 1_000);
        parkAll();

        database.execute(
                "delete from fanout.parked_entity where attachment in (select no from fanout.attachment where child <> ?)",
                name);

        long statements = cost(action, STATEMENTS, () -> {
            long requested = requeue
                    ? fanout.children().requeue(name)
                    : fanout.children().discard(name);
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
        assertThat(statements).isLessThan(1_000);
    }

    /** These transactional handlers need a transaction for each entity, which has five statements. */
    @ParameterizedTest
    @CsvSource({
        "maxAttempts, false, 1000, 1",
        "concurrency, false, 10000, 0.5",
        "join, true, 1000, 12",
        "maxAttempts, true, 1000, 9.5"
    })
    void a_requeue_releases_entities_together_whatever_the_options(
            String option, boolean transactional, int entities, double statementsEach) throws Exception {
        fanout.close();
        fanout = Engines.on(pool).settings(Settings.defaults()).stream(
                        "mixed", stream -> stream.entities("asset", "owner"))
                .child("ledger", child -> {
                    ChildSpec<Connection> spec = transactional
                            ? child.of("mixed").transactional((_, _) -> Outcome.applied())
                            : child.of("mixed").projection(_ -> Outcome.applied());
                    return switch (option) {
                        case "maxAttempts" -> spec.maxAttempts(3);
                        case "concurrency" -> spec.concurrency(8);
                        default -> spec.joins(true);
                    };
                })
                .build();
        assertThat(fanout.children().parked("ledger")).isEmpty();
        add(1, entities);
        database.execute("update fanout.entity set type = 'owner' where no % 2 = 0");
        parkAll();
        database.execute(
                "delete from fanout.parked_entity where attachment in (select no from fanout.attachment where child <> 'ledger')");

        long statements = cost(option, STATEMENTS, () -> {
            long requested = fanout.children().requeue("ledger");
            fanout.start();
            await().atMost(Engines.PATIENCE)
                    .until(() -> database.number("select count(*) as unmeasured from fanout.parked_entity") == 0);
            return requested;
        });

        assertThat(database.number("select count(*) from fanout.gate")).isEqualTo(entities);
        assertThat((double) statements / entities).isLessThan(statementsEach);
    }

    @Test
    void a_requeued_entity_that_fails_in_a_shared_transaction_stays_parked_alone() {
        fanout.close();
        database.execute("create table ledger (id text primary key check (id not like '%00'))");
        fanout = Engines.on(pool)
                .child(
                        "ledger",
                        child -> child.of(Engines.STREAM).transactional((event, tx) -> {
                            try (PreparedStatement insert = tx.prepareStatement("insert into ledger values (?)")) {
                                insert.setString(1, event.entity().id());
                                insert.execute();
                            }
                            return Outcome.applied();
                        }))
                .build();
        assertThat(fanout.children().parked("ledger")).isEmpty();
        add(1, 350);
        parkAll();

        fanout.children().requeue("ledger");
        fanout.start();
        await().atMost(Engines.PATIENCE)
                .until(() -> database.number("select count(*) from fanout.parked_entity where wish is not null") == 0);

        assertThat(database.number("select count(*) from ledger")).isEqualTo(347);
        assertThat(fanout.children().parked("ledger"))
                .extracting(ParkedEntity::entity)
                .containsExactlyInAnyOrder(asset(100), asset(200), asset(300));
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
