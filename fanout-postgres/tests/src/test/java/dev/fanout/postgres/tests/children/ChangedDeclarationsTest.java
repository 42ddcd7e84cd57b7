// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static dev.fanout.postgres.tests.kit.Engines.BRISK;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.Children;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.rollup.Contribution;
import dev.fanout.postgres.rollup.Rollup;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Rolls out changed declarations while an engine with the previous ones is running. */
@FanoutTest
@Tag("long")
class ChangedDeclarationsTest {

    private static final String TENANT = EntityRef.DEFAULT_TENANT;

    private final TestDatabase database;
    private final List<Fanout<Connection>> engines = new ArrayList<>();
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private HikariDataSource pool;

    ChangedDeclarationsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        engines.forEach(Fanout::close);
        pool.close();
    }

    @Test
    void an_added_entity_type_survives_a_restart_of_the_old_release() throws Exception {
        Fanout<Connection> old = start("view", c -> c.projection(this::record));
        old.inTransaction(tx -> old.append(tx, event("invoice", "early").historyOnly()));
        Fanout<Connection> next = start(builder("order", "invoice"));
        old.close();
        Fanout<Connection> restarted = start("view", c -> c.projection(this::record));

        Appended invoice = next.inTransaction(tx -> next.append(tx, event("invoice", "7")));

        assertThat(restarted.awaitApplied("view", invoice, PATIENCE)).isEqualTo(Applied.APPLIED);
        restarted.rebuilds().start("view", Rebuilds.Option.SIDE_EFFECTS);
        awaitRebuilt(restarted, "view");
        assertThat(seen).containsOnly("7/1");
        assertThatThrownBy(() -> restarted.inTransaction(tx -> restarted.append(tx, event("invoice", "8"))))
                .isInstanceOf(AppendRefusedException.class);
    }

    @Test
    void an_entity_type_moves_to_another_stream() throws Exception {
        Fanout<Connection> old = start(builder("order", "invoice"));
        Fanout<Connection> next = start(builder("order").stream("billing", s -> s.entities("invoice")));

        assertThat(old.inTransaction(tx -> old.append(tx, event("invoice", "1")))
                        .streams())
                .containsExactly("orders");
        assertThat(next.inTransaction(tx -> next.append(tx, event("invoice", "1")))
                        .streams())
                .containsExactly("billing");
    }

    @ParameterizedTest
    @CsvSource({"PLAIN,SELF_GATED", "SELF_GATED,TRANSACTIONAL", "TRANSACTIONAL,PLAIN"})
    void a_projection_changes_its_kind_in_a_rollout_and_a_rollback(Kind from, Kind to) throws Exception {
        Projection parking = event -> event.entity().id().equals("bad") ? Outcome.park("bad") : record(event);
        Fanout<Connection> old = start("view", c -> ofKind(c, from, parking));
        deliver(old, "view", "1");
        assertThat(old.awaitApplied("view", append(old, "bad"), PATIENCE)).isEqualTo(Applied.PARKED);

        Fanout<Connection> next = start("view", c -> ofKind(c, to, this::record));
        deliver(next, "view", "1");
        old.close();
        start("view", c -> ofKind(c, from, parking)).close();
        deliver(next, "view", "1");
        assertThat(next.children().requeue("view")).isEqualTo(1);
        await().atMost(PATIENCE).until(() -> next.children().parked("view").isEmpty());

        Fanout<Connection> rolledBack = start("view", c -> ofKind(c, from, parking));
        start("view", c -> ofKind(c, to, this::record)).close();
        next.close();
        deliver(rolledBack, "view", "1");
        assertThat(seen).containsExactly("1/1", "1/2", "1/3", "bad/1", "1/4");

        rolledBack.rebuilds().start("view", Rebuilds.Option.SIDE_EFFECTS);
        awaitRebuilt(rolledBack, "view");
    }

    @Test
    void a_renamed_child_waits_for_the_last_call_under_its_former_name() throws Exception {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch finish = new CountDownLatch(1);
        Fanout<Connection> old = start(
                "view",
                c -> c.projection(event -> {
                    entered.countDown();
                    assertThat(finish.await(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                            .isTrue();
                    seen.add("old");
                    return Outcome.applied();
                }));
        Appended appended = append(old, "1");
        assertThat(entered.await(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();

        Fanout<Connection> next = start("index", c -> c.renamedFrom("view").projection(this::record));
        await().atMost(PATIENCE).until(() -> database.number("select count(*) from fanout.node") == 2);
        Applied meanwhile = next.awaitApplied("index", appended, Duration.ofSeconds(1));
        finish.countDown();

        assertThat(meanwhile).isEqualTo(Applied.TIMED_OUT);
        assertThat(old.awaitApplied("view", appended, PATIENCE)).isEqualTo(Applied.APPLIED);
        assertThat(seen).containsExactly("old", "1/1");
    }

    @Test
    void a_renamed_rollup_keeps_its_totals_and_parked_entities_through_a_rollback() throws Exception {
        Rollup count = Rollup.named("count", event -> Contribution.to("all", 1));
        UnaryOperator<ChildSpec<Connection>> spec = c -> c.transactional((event, tx) -> {
            if (event.entity().id().equals("bad")) {
                return Outcome.park("bad");
            }
            record(event);
            return count.apply(event, tx);
        });
        Fanout<Connection> old = start("view", spec);
        assertThat(old.awaitApplied("view", append(old, "bad"), PATIENCE)).isEqualTo(Applied.PARKED);
        deliver(old, "view", "1");

        Fanout<Connection> next = start("index", c -> spec.apply(c.renamedFrom("view")));
        old.close();
        Fanout<Connection> restarted = start("view", spec);
        deliver(restarted, "view", "2");
        assertThat(next.children().list()).extracting(Children.Child::name).containsExactly("index");
        assertThat(next.children().parked("index")).hasSize(1);
        assertThatThrownBy(() -> restarted.children().pause("view")).hasMessageContaining("renamed to 'index'");

        next.close();
        assertThat(restarted.children().rename("index", "view")).isTrue();
        assertThat(restarted.children().rename("index", "view")).isFalse();
        deliver(restarted, "view", "3");

        assertThat(seen).containsExactly("1/1", "2/1", "3/1");
        assertThat(database.number("select entities from fanout.rollup_total")).isEqualTo(3);
    }

    @Test
    void a_rebuild_continues_under_the_new_name() throws Exception {
        Fanout<Connection> old = start("view", c -> c.projection(event -> Outcome.applied()));
        deliver(old, "view", "1");
        old.stop(PATIENCE);
        old.rebuilds().start("view", Rebuilds.Option.SIDE_EFFECTS);

        awaitRebuilt(start("index", c -> c.renamedFrom("view").projection(this::record)), "index");

        assertThat(seen).containsExactly("1/1");
    }

    @Test
    void the_old_release_still_registers_and_consumes_a_renamed_queue() throws Exception {
        Fanout<Connection> old = start("jobs", ChildSpec::queue);
        old.queue("jobs").register(InstanceSpec.of(TENANT, "a"));
        deliver(old, "jobs", "1");

        Fanout<Connection> next = start("tasks", c -> c.renamedFrom("jobs").queue());
        assertThat(old.queue("jobs").register(InstanceSpec.of(TENANT, "b"))).isTrue();
        assertThat(old.queue("jobs").instances(TENANT, 10)).hasSize(2);
        deliver(next, "tasks", "2");
        old.queue("jobs").consume(ConsumerSpec.of(item -> record(item.event())));

        await().atMost(PATIENCE).untilAsserted(() -> assertThat(seen).containsExactlyInAnyOrder("1/1", "2/1", "2/1"));
        assertThat(old.queue("jobs").remove(TENANT, "b")).isTrue();
        assertThatThrownBy(() -> old.queue("jobs").depths(TENANT, 10)).hasMessageContaining("renamed to 'tasks'");
    }

    @Test
    void the_advice_for_a_queue_that_becomes_a_projection_works() throws Exception {
        Fanout<Connection> old = start("jobs", ChildSpec::queue);
        assertThatThrownBy(() -> start("jobs", c -> c.projection(this::record)))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("children().detach(\"jobs\")", "children().attach(\"jobs\")");

        old.children().detach("jobs");
        Fanout<Connection> next = start("jobs", c -> c.projection(this::record));
        next.children().attach("jobs");

        deliver(next, "jobs", "1");
        assertThat(seen).containsExactly("1/1");
    }

    @Test
    void the_advice_for_another_lane_works() throws Exception {
        start("view", c -> c.projection(event -> Outcome.applied())).close();
        assertThatThrownBy(() ->
                        start(empty().stream("orders", s -> s.entities("order").lane(2))))
                .hasMessageContainingAll("second stream", "deleteStream(\"orders\")");

        UnaryOperator<FanoutBuilder<Connection>> second =
                b -> b.stream("orders2", s -> s.entities("order").lane(2))
                        .child("view2", c -> c.of("orders2").projection(this::record));
        Fanout<Connection> both = start(second.apply(builder("order")
                .child("view", c -> c.of("orders").projection(event -> Outcome.applied()))));
        deliver(both, "view2", "1");
        Drained.await(both, PATIENCE);
        both.close();
        Fanout<Connection> next = start(second.apply(empty()));
        next.deleteStream("orders");

        deliver(next, "view2", "1");
        assertThat(seen).containsExactly("1/1", "1/2");
    }

    @Test
    void a_former_name_cannot_be_declared_as_well() {
        assertThatThrownBy(() -> start(builder("order")
                        .child("jobs", c -> c.of("orders").queue())
                        .child("tasks", c -> c.of("orders").renamedFrom("jobs").queue())))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("'tasks'", "'jobs'");
        assertThatThrownBy(() -> ChildSpec.named("jobs").renamedFrom("jobs"))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static ChildSpec<Connection> ofKind(ChildSpec<Connection> child, Kind kind, Projection projection) {
        return switch (kind) {
            case PLAIN -> child.projection(projection);
            case SELF_GATED -> child.selfGated(projection);
            default -> child.transactional((event, tx) -> projection.apply(event));
        };
    }

    private Outcome record(Event event) {
        seen.add(event.entity().id() + "/" + event.version());
        return Outcome.applied();
    }

    private FanoutBuilder<Connection> empty() {
        return Fanout.builder(PostgresStore.of(pool)).settings(BRISK);
    }

    private FanoutBuilder<Connection> builder(String... entityTypes) {
        return empty().stream("orders", s -> s.entities(entityTypes).partitions(1));
    }

    private Fanout<Connection> start(String child, UnaryOperator<ChildSpec<Connection>> spec) {
        return start(builder("order").child(child, c -> spec.apply(c.of("orders"))));
    }

    private Fanout<Connection> start(FanoutBuilder<Connection> builder) {
        Fanout<Connection> fanout = builder.build();
        engines.add(fanout);
        fanout.start();
        return fanout;
    }

    private static Append event(String type, String id) {
        return Append.to(type, id).event("changed", 1);
    }

    private static Appended append(Fanout<Connection> fanout, String order) throws Exception {
        return fanout.inTransaction(tx -> fanout.append(tx, event("order", order)));
    }

    private static void deliver(Fanout<Connection> fanout, String child, String order) throws Exception {
        assertThat(fanout.awaitApplied(child, append(fanout, order), PATIENCE)).isEqualTo(Applied.APPLIED);
    }

    private static void awaitRebuilt(Fanout<Connection> fanout, String child) {
        assertThat(fanout.rebuilds().await(child, PATIENCE, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
    }
}
