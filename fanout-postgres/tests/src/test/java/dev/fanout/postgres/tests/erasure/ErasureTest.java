// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Progress;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Plants a marker, erases from a process that declares nothing, and searches every row of the schema. */
@FanoutTest
@Tag("long")
class ErasureTest {

    private static final String MARKER = "ada@example.org";
    private static final EntityRef ADA = new EntityRef("acme", "customer", "1");
    private static final EntityRef OTHER = new EntityRef("bolt", "customer", "1");
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final TestDatabase database;
    private final HikariDataSource pool;
    private final List<Fanout<Connection>> engines = new ArrayList<>();

    ErasureTest(TestDatabase database) {
        this.database = database;
        database.reset();
        this.pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    /** A derived store that keeps each entity's last payload. */
    private static class Copies implements Projection {

        final Map<EntityRef, String> rows = new ConcurrentHashMap<>();
        final List<Event> received = new CopyOnWriteArrayList<>();

        @Override
        public Outcome apply(Event event) throws Exception {
            if (event.deleted()) {
                rows.remove(event.entity());
            } else {
                rows.put(event.entity(), event.payload().json());
            }
            received.add(event);
            return Outcome.applied();
        }

        @Override
        public void reset() {
            rows.clear();
            received.clear();
        }

        List<Long> erasedVersions() {
            return received.stream().filter(Event::erased).map(Event::version).toList();
        }
    }

    @Test
    void the_marker_leaves_every_table_and_every_kind_of_child_gets_the_tombstone() throws Exception {
        Copies plain = new Copies();
        Copies filtered = new Copies();
        Copies nested = new Copies();
        Copies named = new Copies();
        Copies paused = new Copies();
        Copies delayed = new Copies();
        Copies parking = new Copies() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return hasMarker(event) ? Outcome.park("refused " + MARKER) : super.apply(event);
            }
        };
        Rollup byMail =
                Rollup.named("by-mail", event -> Contribution.to(event.payload().json(), 1));
        Fanout<Connection> node = open(customers().stream("vip", s -> s).stream("mailing", s -> s)
                .filter("by-ada", event -> MARKER.equals(event.headers().get("by")))
                .instanceFilter("failing", config -> event -> {
                    throw new IllegalStateException(event.payload().json());
                })
                .child("plain", c -> c.of("customers").projection(plain))
                .child(
                        "filtered",
                        c -> c.of("customers")
                                .selfGated(filtered)
                                .filter(Filter.type("customer.moved")
                                        .where("payload.mail")
                                        .exists()))
                .child("to-vip", c -> c.of("customers").stream("vip").filter("by-ada"))
                .child("nested", c -> c.of("vip").projection(nested))
                .child("named", c -> c.of("mailing").projection(named))
                .child("paused", c -> c.of("customers").projection(paused))
                .child("delayed", c -> c.of("customers").projection(delayed).delay(Duration.ofHours(1)))
                .child("parking", c -> c.of("customers").projection(parking))
                .child("by-mail", c -> c.of("customers").transactional(byMail))
                .child("jobs", c -> c.of("customers").queue().filter(Filter.type("customer.*"))));
        Queue jobs = node.queue("jobs");
        jobs.register(List.of(
                InstanceSpec.of("acme", "all"),
                InstanceSpec.of("acme", "selective").filter(Filter.type("customer.left")),
                InstanceSpec.of("acme", "blocked").filter("failing"),
                InstanceSpec.of("bolt", "all")));
        node.children().pause("paused");
        node.start();
        append(node, moved(OTHER, "bob@example.org"));
        append(node, moved(ADA, MARKER).key(MARKER).publish("customers", "mailing"));
        Appended last = append(node, moved(ADA, MARKER));
        assertThat(node.awaitApplied("by-mail", last, PATIENCE)).isEqualTo(Applied.APPLIED);
        node.children().pause("by-mail");
        eventually(() -> assertThat(database.number("select count(*) from fanout.queue_item"))
                .isEqualTo(3));
        jobs.fail(jobs.claim("acme", "all", 1, MINUTE), MARKER);
        eventually(() -> assertThat(tablesWithMarker()).contains("parked_entity", "queue_block"));
        eventually(() -> assertThat(List.of(filtered, nested)).allMatch(child -> child.rows.containsKey(ADA)));
        node.rebuilds().start("plain");
        assertThat(node.rebuilds().await("plain", PATIENCE, progress -> {})).isPresent();
        database.execute("update fanout.rebuild set cause = ?", MARKER);
        database.execute(
                "insert into fanout.failure (attachment, partition, cause) select no, 0, ? from fanout.attachment"
                        + " on conflict do nothing",
                MARKER);
        assertThat(tablesWithMarker())
                .contains("entity", "event", "queue_held", "failure", "rebuild", "rollup_member", "rollup_part");
        List<String> otherTenant = rowsOfOtherTenant();

        assertThat(commandLine().erase(ADA)).isTrue();

        assertThat(tablesWithMarker()).isSubsetOf("failure", "queue_block"); // the filter's last retry may be running
        assertThat(rowsOfOtherTenant()).isEqualTo(otherTenant);
        node.children().resume("paused");
        node.children().resume("by-mail");
        node.children().delay("delayed", Duration.ZERO);
        eventually(() -> assertThat(List.of(plain, filtered, nested, named, paused, delayed, parking))
                .allSatisfy(child -> assertThat(child.erasedVersions()).contains(3L)));
        assertThat(List.of(paused, delayed, parking))
                .allSatisfy(child -> assertThat(child.erasedVersions()).containsExactly(1L, 2L, 3L));
        assertThat(drain(jobs, "all")).containsExactly(1L, 2L, 3L);
        assertThat(jobs.claim("acme", "selective", 9, MINUTE)).isEmpty();
        assertThat(drain(jobs, "blocked")).containsExactly(1L, 2L, 3L);
        assertThat(jobs.claim("bolt", "all", 9, MINUTE))
                .singleElement()
                .matches(item -> !item.event().erased());
        eventually(() -> {
            assertThat(tablesWithMarker()).isEmpty();
            assertThat(database.column(
                            "select child from fanout.audit where not balanced or parked <> 0 or pending <> 0"))
                    .isEmpty();
        });
        assertThat(database.column("select tenant || entities from fanout.rollup_total"))
                .containsExactly("bolt1");

        node.rebuilds().start("plain");
        assertThat(node.rebuilds().await("plain", PATIENCE, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
        assertThat(plain.rows).containsOnlyKeys(OTHER);

        assertThat(node.erase(ADA)).isTrue();
        assertThat(node.erase(new EntityRef("acme", "customer", "2"))).isFalse();
        Appended again = append(node, moved(ADA, "new@example.org").expecting(3));
        assertThat(node.awaitApplied("plain", again, PATIENCE)).isEqualTo(Applied.APPLIED);
        assertThat(plain.rows).containsOnlyKeys(OTHER, ADA);
    }

    @Test
    void a_delivery_in_flight_leaves_neither_its_cause_nor_a_parked_entity() throws Exception {
        CountDownLatch called = new CountDownLatch(1);
        CountDownLatch erased = new CountDownLatch(1);
        Copies slow = new Copies() {
            @Override
            public Outcome apply(Event event) throws Exception {
                called.countDown();
                erased.await();
                return hasMarker(event) ? Outcome.park("refused " + MARKER) : super.apply(event);
            }
        };
        Fanout<Connection> node = open(customers()
                .child("slow", c -> c.of("customers").projection(slow))
                .child("jobs", c -> c.of("customers").queue()));
        Queue jobs = node.queue("jobs");
        jobs.register(InstanceSpec.of("acme", "all"));
        node.start();
        append(node, moved(ADA, MARKER));
        called.await();
        eventually(() -> assertThat(database.number("select count(*) from fanout.queue_item"))
                .isOne());
        List<Queue.Item> claimed = jobs.claim("acme", "all", 1, MINUTE);

        commandLine().erase(ADA);
        erased.countDown();
        assertThat(jobs.fail(claimed, MARKER).complete()).isTrue();

        eventually(() -> {
            assertThat(slow.erasedVersions()).containsExactly(1L, 2L);
            assertThat(tablesWithMarker()).isEmpty();
        });
    }

    @Test
    void a_process_that_only_consumes_drops_its_cached_event() throws Exception {
        Fanout<Connection> node =
                open(customers().child("jobs", c -> c.of("customers").queue()));
        node.queue("jobs").register(InstanceSpec.of("acme", "all"));
        node.start();
        append(node, moved(ADA, MARKER));
        eventually(() -> assertThat(database.number("select count(*) from fanout.queue_item"))
                .isOne());
        Queue consumer = commandLine().queue("jobs");
        List<Queue.Item> claimed = consumer.claim("acme", "all", 1, MINUTE);
        assertThat(claimed).singleElement().matches(item -> hasMarker(item.event()));
        consumer.release(claimed, Duration.ZERO);

        commandLine().erase(ADA);

        assertThat(drain(consumer, "all")).containsExactly(1L, 2L);
    }

    @Test
    void an_interrupted_erasure_of_a_tenant_resumes_and_gives_each_entity_one_tombstone() throws Exception {
        Fanout<Connection> appender = open(customers());
        List<Append> batch = IntStream.range(0, 1_200)
                .mapToObj(i -> moved(new EntityRef("acme", "customer", Integer.toString(i)), MARKER))
                .toList();
        appender.inTransaction(tx -> appender.append(tx, batch));
        append(appender, moved(OTHER, "bob@example.org"));
        database.execute(
                "insert into fanout.rollup_part (rollup, tenant, group_id, entities, amount)"
                        + " values ('r', 'acme', ?, 1, 7), ('r', 'acme', ?, -1, -7)",
                MARKER,
                MARKER);
        List<String> otherTenant = rowsOfOtherTenant();

        assertThatThrownBy(() -> commandLine().eraseTenant("acme", progress -> {
                    throw new IllegalStateException("stopped at " + progress.done());
                }))
                .hasMessage("stopped at 500");
        assertThat(database.number("select count(*) from fanout.entity where deleted"))
                .isEqualTo(500);
        List<Progress> reports = new ArrayList<>();
        Progress end = commandLine().eraseTenant("acme", reports::add);

        assertThat(reports).extracting(Progress::done).containsExactly(500L, 1_000L, 1_200L, 1_200L);
        assertThat(reports).extracting(Progress::total).containsOnly(1_200L);
        assertThat(end.over()).isTrue();
        assertThat(database.column("select distinct version from fanout.entity where tenant = 'acme'"))
                .containsExactly("2");
        assertThat(tablesWithMarker()).isEmpty();
        assertThat(rowsOfOtherTenant()).isEqualTo(otherTenant);
    }

    @Test
    void a_node_keeps_delivering_while_erasures_follow_each_other() throws Exception {
        Copies plain = new Copies();
        Fanout<Connection> node =
                open(customers().child("plain", c -> c.of("customers").projection(plain)));
        node.start();

        Awaitility.await().atMost(PATIENCE).pollInterval(Duration.ofMillis(1)).until(() -> {
            append(node, moved(ADA, MARKER));
            node.erase(ADA);
            return plain.received.size() >= 200;
        });

        long last = database.number("select version from fanout.entity");
        eventually(() -> assertThat(plain.erasedVersions()).contains(last));
        assertThat(plain.rows).isEmpty();
    }

    @Test
    void erasing_the_default_tenant_keeps_the_position_of_an_import() throws Exception {
        Fanout<Connection> appender = open(customers());
        EntityRef position = EntityRef.of("fanout.baseline", "customers");
        append(
                appender,
                Append.to(position).eventJson("baseline.imported", "null").historyOnly());
        append(appender, moved(EntityRef.of("customer", "1"), MARKER));

        appender.eraseTenant(EntityRef.DEFAULT_TENANT);

        assertThat(database.column("select type from fanout.entity where not deleted"))
                .containsExactly(position.type());
    }

    @Test
    void the_runner_role_may_erase_and_an_appender_is_told_which_role_it_needs() throws Exception {
        database.execute(PostgresStore.script("erasing"));
        try (HikariDataSource runnerPool = poolOf("erasing_runner");
                HikariDataSource appenderPool = poolOf("erasing_appender");
                Fanout<Connection> runner =
                        Fanout.builder(PostgresStore.builder(runnerPool)
                                        .schema("erasing")
                                        .build())
                                .stream("customers", s -> s.entities("customer"))
                                .build();
                Fanout<Connection> appender = Fanout.builder(PostgresStore.builder(appenderPool)
                                .schema("erasing")
                                .build())
                        .build()) {
            append(runner, moved(ADA, MARKER));

            assertThatThrownBy(() -> appender.erase(ADA)).hasMessageContaining("a member of erasing_runner");
            assertThat(runner.eraseTenant("acme").done()).isOne();
        } finally {
            database.execute("drop schema erasing cascade; drop role erasing_reader, erasing_appender, erasing_runner");
        }
    }

    private HikariDataSource poolOf(String role) {
        HikariDataSource asRole = new HikariDataSource();
        asRole.setDataSource(database.dataSource());
        asRole.setMaximumPoolSize(2);
        asRole.setConnectionInitSql("set role " + role);
        return asRole;
    }

    private FanoutBuilder<Connection> customers() {
        return Fanout.builder(PostgresStore.of(pool)).settings(BRISK.leaseLength(Duration.ofSeconds(20))).stream(
                "customers", s -> s.entities("customer").partitions(2));
    }

    private Fanout<Connection> commandLine() {
        return open(Fanout.builder(PostgresStore.of(pool)));
    }

    private Fanout<Connection> open(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        return fanout;
    }

    private static Append moved(EntityRef entity, String mail) {
        String json = "{\"mail\": \"" + mail + "\"}";
        return Append.to(entity)
                .stateJson(json)
                .eventJson("customer.moved", json)
                .header("by", mail);
    }

    private static Appended append(Fanout<Connection> fanout, Append append) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, append));
    }

    private static boolean hasMarker(Event event) {
        return event.payload().json().contains(MARKER);
    }

    /** Consumes an instance up to the entity's last version, and returns the versions, which must all be erased. */
    private List<Long> drain(Queue queue, String instance) {
        long last = database.number("select version from fanout.entity where tenant = 'acme'");
        List<Event> events = new CopyOnWriteArrayList<>();
        eventually(() -> {
            List<Queue.Item> items = queue.claim("acme", instance, 9, MINUTE);
            items.forEach(item -> events.add(item.event()));
            queue.acknowledge(items);
            assertThat(events).extracting(Event::version).contains(last);
        });
        assertThat(events).allMatch(Event::erased);
        return events.stream().map(Event::version).toList();
    }

    private List<String> tablesWithMarker() {
        return database.column("select tablename from pg_tables where schemaname = 'fanout'").stream()
                .filter(table -> database.number(
                                "select count(*) from fanout." + table + " t where strpos(t::text, ?) > 0", MARKER)
                        > 0)
                .toList();
    }

    private List<String> rowsOfOtherTenant() {
        return database.column(
                "select e::text || v::text from fanout.entity e join fanout.event v on v.entity_no = e.no"
                        + " where e.tenant = 'bolt'");
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await().atMost(PATIENCE).untilAsserted(assertion);
    }
}
