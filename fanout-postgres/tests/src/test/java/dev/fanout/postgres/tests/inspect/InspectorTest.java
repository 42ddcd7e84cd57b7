// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.inspect;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Inspector;
import dev.fanout.Inspector.Delivery;
import dev.fanout.Inspector.Delivery.State;
import dev.fanout.Inspector.Kind;
import dev.fanout.Inspector.Tail;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Operates an application's database from an engine that declares nothing and never starts. */
@FanoutTest
@Tag("long")
class InspectorTest {

    private static final EntityRef ORDER = new EntityRef("acme", "order", "1");
    private static final EntityRef POISON = new EntityRef("bolt", "order", "poison");
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final Fanout<Connection> application;
    private final Fanout<Connection> tool;
    private final Inspector inspector;

    InspectorTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
        this.application = Fanout.builder(PostgresStore.of(pool))
                .settings(BRISK.attempts(1).leaseLength(Duration.ofSeconds(3)))
                .nodeName("app")
                .stream("orders", s -> s.entities("order").partitions(2))
                .stream("paid", s -> s.lane(1))
                .stream("users", s -> s.entities("user").lane(2).partitioner(Partitioner.TENANT))
                .child(
                        "search",
                        c -> c.of("orders")
                                .selfGated(event ->
                                        event.entity().equals(POISON) ? Outcome.park("refused") : Outcome.applied()))
                .child("to-paid", c -> c.of("orders").stream("paid").filter(Filter.type("paid")))
                .child("ledger", c -> c.of("paid").transactional((tx, event) -> Outcome.applied()))
                .child("jobs", c -> c.of("orders").queue())
                .child("directory", c -> c.of("users").projection(event -> Outcome.applied()))
                .build();
        engines.add(application);
        this.tool = openTool(pool);
        this.inspector = tool.inspect();
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    void the_topology_lists_streams_children_and_their_owners() {
        application.start();
        tool.children().detach("directory");
        eventually(() -> assertThat(inspector.topology().children())
                .extracting(
                        c -> c.stored().name(), Inspector.Child::kind, Inspector.Child::target, Inspector.Child::owners)
                .containsExactly(
                        tuple("directory", Kind.PROJECTION, Optional.empty(), Map.of()),
                        tuple("jobs", Kind.QUEUE, Optional.empty(), Map.of(0, "app", 1, "app")),
                        tuple("ledger", Kind.TRANSACTIONAL, Optional.empty(), Map.of(0, "app")),
                        tuple("search", Kind.PROJECTION, Optional.empty(), Map.of(0, "app", 1, "app")),
                        tuple("to-paid", Kind.STREAM, Optional.of("paid"), Map.of(0, "app", 1, "app"))));

        Inspector.Topology topology = inspector.topology();
        assertThat(topology.streams())
                .extracting(Inspector.Stream::name, Inspector.Stream::partitions, Inspector.Stream::lane)
                .containsExactly(tuple("orders", 2, 0), tuple("paid", 1, 1), tuple("users", 1, 2));
        assertThat(topology.nodes()).singleElement().satisfies(node -> {
            assertThat(node.name()).isEqualTo("app");
            assertThat(node.children()).contains("search", "jobs").noneMatch(name -> name.contains("@"));
        });
    }

    @Test
    void deliveries_follow_an_event_from_the_outbox_through_a_child_stream() throws Exception {
        append(ORDER, "paid");
        append(POISON, "placed");
        assertThat(inspector.deliveries(EntityRef.of("order", "unknown"))).isEmpty();
        assertThat(inspector.deliveries(ORDER))
                .extracting(Delivery::state)
                .hasSize(4)
                .containsOnly(State.PENDING);

        tool.children().pause("to-paid");
        application.start();
        eventually(() -> assertThat(inspector.deliveries(ORDER))
                .containsExactly(
                        new Delivery("jobs", 1, State.APPLIED),
                        new Delivery("ledger", 0, State.PENDING),
                        new Delivery("search", 1, State.APPLIED),
                        new Delivery("to-paid", 0, State.PAUSED)));

        tool.children().resume("to-paid");
        append(ORDER, "shipped");
        eventually(() -> assertThat(inspector.deliveries(ORDER))
                .containsExactly(
                        new Delivery("jobs", 2, State.APPLIED),
                        new Delivery("ledger", 1, State.EXCLUDED),
                        new Delivery("search", 2, State.APPLIED),
                        new Delivery("to-paid", 1, State.EXCLUDED)));
        eventually(() -> assertThat(inspector.deliveries(POISON)).contains(new Delivery("search", 0, State.PARKED)));

        application.children().detach("search");
        application.children().attach("search");
        assertThat(inspector.deliveries(ORDER)).contains(new Delivery("search", 0, State.EXCLUDED));
    }

    @Test
    void a_tail_continues_in_order_across_a_repartition_and_removed_records() throws Exception {
        application.start();
        String start = inspector.tail("orders", "", 5).next();
        for (int i = 0; i < 6; i++) {
            if (i == 3) {
                awaitPublished();
                assertThat(tool.repartition("orders", 3).await(PATIENCE)).isTrue();
            }
            append(ORDER, "placed");
        }
        awaitPublished();

        Tail last = inspector.tail("orders", "", 4);
        assertThat(versions(last)).containsExactly(3L, 4L, 5L, 6L);
        assertThat(inspector.tail("orders", last.next(), 4)).isEqualTo(new Tail(List.of(), last.next()));
        assertThat(follow(start)).isEqualTo(LongStream.rangeClosed(1, 6).boxed().toList());

        database.execute("delete from fanout.log where partition < 2");
        assertThat(follow(start)).containsExactly(4L, 5L, 6L);

        for (String from :
                List.of("x", "1.", ".", "1.-1", inspector.tail("users", "", 1).next())) {
            assertThatThrownBy(() -> inspector.tail("orders", from, 1)).hasMessageContaining("is not a position");
        }
        assertThatThrownBy(() -> inspector.tail("unknown", "", 1)).hasMessageContaining("there is no stream");
        assertThatThrownBy(() -> inspector.tail("orders", "", 0)).hasMessageContaining("limit 0");
    }

    @Test
    void one_observation_finds_a_late_child_and_a_stopped_or_crashed_application() throws Exception {
        assertThat(inspector.observeStatus().isHealthy()).isFalse();
        assertThat(stuckChildren(inspector.observeStatus())).hasSize(5);

        application.start();
        eventually(() -> assertThat(inspector.observeStatus().isStuck()).isFalse());

        pauseSearch();
        append(ORDER, "placed");
        awaitPublished();
        database.execute("update fanout.log set committed_at = committed_at - interval '10 minutes'");
        eventually(() -> assertThat(stuckChildren(openTool(pool).inspect().observeStatus()))
                .containsExactly("search"));

        // A node that crashed leaves its row behind.
        application.stop(PATIENCE);
        database.execute("insert into fanout.node (name, lease_length, children, schema_version)"
                + " values ('crashed', '1 second', '{ledger}', 79)");
        assertThat(stuckChildren(openTool(pool).inspect().observeStatus())).contains("ledger");
    }

    @Test
    void the_tool_finds_and_requeues_dead_items_of_all_tenants() throws Exception {
        Queue jobs = application.queue("jobs");
        jobs.register(
                List.of(InstanceSpec.of("acme", "a"), InstanceSpec.of("acme", "b"), InstanceSpec.of("bolt", "a")));
        application.start();
        append(POISON, "placed");
        Queue queue = tool.queue("jobs");
        eventually(() -> assertThat(queue.depths("bolt", 10))
                .extracting(Queue.Depth::items)
                .containsExactly(1L));
        jobs.fail(jobs.claim("bolt", "a", 1, MINUTE), "broken");

        assertThat(queue.tenants("", 1)).containsExactly("acme");
        assertThat(queue.tenants("acme", 10)).containsExactly("bolt");
        assertThat(queue.instances("acme", 10)).hasSize(2);
        assertThat(queue.dead("bolt", "a", 10)).extracting(Queue.Dead::cause).containsExactly("broken");
        assertThat(queue.requeue("bolt", "a")).isEqualTo(1);
        assertThat(jobs.claim("bolt", "a", 1, MINUTE)).hasSize(1);
        assertThatThrownBy(() -> tool.queue("search").tenants("", 1)).hasMessageContaining("search");
    }

    @Test
    void the_tool_erases_cancels_a_rebuild_and_reports_a_restore() throws Exception {
        application.start();
        append(ORDER, "paid");
        eventually(() -> assertThat(inspector.deliveries(ORDER)).contains(new Delivery("ledger", 1, State.APPLIED)));
        assertThat(tool.history(ORDER).events()).hasSize(1);

        assertThat(tool.erase(ORDER)).isTrue();
        eventually(() -> assertThat(inspector.deliveries(ORDER))
                .extracting(Delivery::appliedVersion)
                .containsExactly(2L, 2L, 2L, 2L));

        application.stop(PATIENCE);
        application.rebuilds().start("search", Rebuilds.Option.SIDE_EFFECTS);
        assertThat(inspector.deliveries(ORDER)).contains(new Delivery("search", 0, State.REBUILDING));
        assertThat(tool.rebuilds().cancel("search")).isTrue();
        assertThat(tool.rebuilds().latest("search").map(Rebuild::state)).contains(Rebuild.State.CANCELLED);

        tool.restored();
        assertThat(tool.children().list())
                .filteredOn(Children.Child::needsRebuild)
                .extracting(Children.Child::name)
                .contains("directory")
                .doesNotContain("ledger");
    }

    @Test
    void opening_leaves_a_sequence_that_is_behind_and_an_erasure_raises_it() throws Exception {
        append(ORDER, "placed");
        append(ORDER, "paid");
        String sequence = database.text("select pg_get_serial_sequence('fanout.event', 'seq')");
        database.number("select setval(?::regclass, 1)", sequence);

        Fanout<Connection> fresh = openTool(pool);
        assertThat(database.number("select last_value from " + sequence)).isEqualTo(1);

        assertThat(fresh.erase(ORDER)).isTrue();
        assertThat(fresh.history(ORDER).latestVersion()).isEqualTo(3);
    }

    @Test
    void a_role_with_select_privileges_reads_everything() throws Exception {
        application.queue("jobs").register(InstanceSpec.of("acme", "a"));
        application.start();
        append(POISON, "placed");
        String role = database.name() + "_reader";
        database.execute("create role " + role);
        try (HikariDataSource reading = new HikariDataSource()) {
            database.execute("grant usage on schema fanout to " + role);
            database.execute("grant select on all tables in schema fanout to " + role);
            reading.setDataSource(database.dataSource());
            reading.setMaximumPoolSize(2);
            reading.setConnectionInitSql("set role " + role);
            try (Fanout<Connection> reader = openTool(reading)) {
                eventually(() -> assertThat(reader.children().parked("search")).hasSize(1));
                eventually(() ->
                        assertThat(reader.inspect().observeStatus().isStuck()).isFalse());
                assertThat(reader.status().allChildren()).hasSize(8);
                assertThat(reader.inspect().topology().children()).hasSize(5);
                assertThat(reader.inspect().deliveries(POISON)).hasSize(4);
                assertThat(reader.inspect().tail("orders", "", 10).records()).hasSize(1);
                assertThat(reader.history(POISON).events()).hasSize(1);
                assertThat(reader.rebuilds().latest("search")).isEmpty();
                assertThat(reader.queue("jobs").tenants("", 10)).containsExactly("acme");
                assertThat(reader.queue("jobs").depths("acme", 10)).hasSize(1);
                assertThat(reader.queue("jobs").dead("acme", "a", 10)).isEmpty();
                assertThatThrownBy(() -> reader.children().pause("search")).hasMessageContaining("permission denied");
            }
        } finally {
            database.execute("drop owned by " + role);
            database.execute("drop role " + role);
        }
    }

    @Test
    void an_administrative_store_creates_registers_and_starts_nothing() {
        assertThatThrownBy(() -> Fanout.builder(PostgresStore.builder(pool)
                                .schema("absent")
                                .administrative()
                                .build())
                        .build())
                .isInstanceOf(StartRefusedException.class);
        assertThatThrownBy(() -> Fanout.builder(
                                PostgresStore.builder(pool).administrative().build())
                        .stream("more", s -> s.entities("more"))
                        .build())
                .hasMessageContaining("registers no streams");
        assertThatThrownBy(tool::start).hasMessageContaining("runs no node");

        assertThat(database.number("select count(*) from pg_namespace where nspname = 'absent'"))
                .isZero();
        assertThat(inspector.topology().nodes()).isEmpty();
    }

    private Fanout<Connection> openTool(DataSource dataSource) {
        Fanout<Connection> opened = Fanout.builder(
                        PostgresStore.builder(dataSource).administrative().build())
                .build();
        engines.add(opened);
        return opened;
    }

    private void append(EntityRef entity, String type) throws Exception {
        application.inTransaction(tx -> application.append(tx, Append.to(entity).eventJson(type, "{}")));
    }

    private void awaitPublished() {
        eventually(() -> assertThat(tool.status().waiting()).isZero());
    }

    /** The node delivers until it has seen the pause and released the child's leases. */
    private void pauseSearch() {
        eventually(() -> assertThat(searchOwners()).hasSize(2));
        tool.children().pause("search");
        eventually(() -> assertThat(searchOwners()).isEmpty());
    }

    private Map<Integer, String> searchOwners() {
        return inspector.topology().children().stream()
                .filter(child -> child.stored().name().equals("search"))
                .findFirst()
                .orElseThrow()
                .owners();
    }

    private List<Long> follow(String from) {
        List<Long> versions = new ArrayList<>();
        Tail page = inspector.tail("orders", from, 2);
        while (!page.records().isEmpty()) {
            versions.addAll(versions(page));
            page = inspector.tail("orders", page.next(), 2);
        }
        return versions;
    }

    private static List<Long> versions(Tail page) {
        return page.records().stream().map(record -> record.event().version()).toList();
    }

    private static Set<String> stuckChildren(Status status) {
        return status.allChildren().stream()
                .filter(child -> child.lag().state() == Status.State.STUCK)
                .map(Status.Child::child)
                .collect(Collectors.toSet());
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().atMost(PATIENCE).untilAsserted(assertion);
    }
}
