// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspectable;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two releases that run at once and disagree: about the length of a lease, or about what a child is. In virtual time. */
@Tag("long")
class RollingDeployTest {

    private static final int EVENTS = 64;
    private static final Duration MOMENT = Duration.ofSeconds(3);
    private static final Settings PATIENT =
            Settings.defaults().leaseLength(Duration.ofSeconds(60)).heartbeatInterval(Duration.ofSeconds(15));

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(1);

    /** A process that declares the streams, and at first no child. */
    private final class Node {

        final VirtualPlatform platform = time.another();
        final Heard heard = new Heard();
        final Deliveries got = new Deliveries();
        final Fanout<MemoryTransaction> fanout;

        Node(Settings settings) {
            fanout = Fanout.builder(database.connect(platform)).stream(
                            "assets", s -> s.entities("asset").partitions(16))
                    .stream("orders", s -> s.entities("order").partitions(16))
                    .stream("north", s -> s.partitions(16))
                    .stream("south", s -> s)
                    .instanceFilter("picky", config -> event -> true)
                    .settings(settings)
                    .listener(heard)
                    .build();
            fanout.start();
            time.pass(MOMENT);
        }

        Node plain() {
            return attaches(child("assets").projection(got));
        }

        Node attaches(ChildSpec<MemoryTransaction> child) {
            fanout.children().attach(child);
            time.pass(MOMENT);
            return this;
        }

        Node replacesIt(ChildSpec<MemoryTransaction> child) {
            fanout.children().detach(child.name());
            return attaches(child);
        }

        void appends(String type) throws Exception {
            for (int i = 0; i < EVENTS; i++) {
                Append append = Append.to(type, "e" + i).event("changed", null);
                fanout.inTransaction(tx -> fanout.append(tx, append));
            }
            time.pass(MOMENT);
        }

        List<Leases.Node> nodes() {
            return Storage.of(database.connect(platform)).leases().survey().nodes();
        }

        List<String> hears(String what) {
            return heard.news.stream().filter(news -> news.startsWith(what)).toList();
        }
    }

    private static ChildSpec<MemoryTransaction> child(String stream) {
        return ChildSpec.<MemoryTransaction>named("c").of(stream);
    }

    private Node node() {
        return new Node(Settings.defaults());
    }

    @Test
    void a_node_keeps_its_leases_though_its_heartbeats_are_further_apart_than_the_lease_of_another() {
        Node patient = new Node(PATIENT).plain();
        Node other = node().plain();
        time.pass(Duration.ofMinutes(1));
        List<String> shared = other.hears("taken");

        time.pass(Duration.ofMinutes(5));

        assertThat(patient.hears("leaseLost")).isEmpty();
        assertThat(other.hears("taken")).isNotEmpty().isEqualTo(shared);
    }

    @Test
    void a_node_that_dies_is_replaced_within_its_own_lease_and_two_seconds() throws Exception {
        Node patient = new Node(PATIENT).plain();
        Node other = node().plain();

        other.platform.stop();
        patient.appends("asset");
        time.pass(Settings.defaults().leaseLength().plusSeconds(2).minus(MOMENT));

        assertThat(patient.got.count()).isEqualTo(EVENTS);
    }

    @Test
    void a_child_that_has_become_another_kind_is_left_to_who_knows_that() throws Exception {
        Node old = node().plain();
        Node next = node();

        next.replacesIt(child("assets").transactional(next.got.inTransaction())).appends("asset");

        assertThat(old.got.count()).isZero();
        assertThat(next.got.count()).isEqualTo(EVENTS);
    }

    @Test
    void so_is_one_that_hangs_on_another_stream() throws Exception {
        node().plain();
        Node next = node();

        next.replacesIt(child("orders").projection(next.got)).appends("order");

        assertThat(next.got.count()).isEqualTo(EVENTS);
    }

    @Test
    void so_is_one_that_publishes_to_another_stream() {
        Node old = node().attaches(child("assets").stream("north"));
        List<String> before = old.hears("taken child/");

        node().replacesIt(child("assets").stream("south"));

        assertThat(old.hears("taken child/")).isEqualTo(before);
    }

    @Test
    void a_node_says_when_nobody_is_left_who_knows_that_and_runs_the_child_again_when_it_is_what_it_was()
            throws Exception {
        Node old = node().plain();
        Node next = node();
        next.replacesIt(child("assets").queue()).fanout.close();
        time.pass(Duration.ofMinutes(1));
        assertThat(old.heard.news).containsOnlyOnce("unowned c");

        old.fanout.children().detach("c");
        old.fanout.children().attach("c");
        old.appends("asset");

        assertThat(old.got.count()).isEqualTo(EVENTS);
    }

    @Test
    void a_queue_that_is_left_to_others_lends_them_no_functions() {
        node().attaches(child("assets").queue());
        Node next = node().replacesIt(child("orders").projection(new Deliveries()));

        assertThat(next.nodes()).flatMap(Leases.Node::children).containsExactlyInAnyOrder("c", "#no-reset(c)");
    }

    @Test
    void a_node_neither_rebuilds_below_a_parent_that_has_become_another_nor_says_that_its_events_never_come()
            throws Exception {
        Node old = node();
        old.attaches(child("assets").stream("north")).attaches(leaf(old.got));
        node().replacesIt(child("orders").stream("north"));

        Appended order = old.fanout.inTransaction(
                tx -> old.fanout.append(tx, Append.to("order", "o").event("placed", null)));

        assertThat(old.fanout.awaitApplied("leaf", order, MOMENT)).isEqualTo(Applied.APPLIED);
        assertThatThrownBy(() -> old.fanout.rebuilds().start("leaf", Rebuilds.Option.SIDE_EFFECTS))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("[c]");
    }

    @Test
    void an_old_copy_is_dropped_when_the_longest_lease_has_passed() {
        Copies copies = new Copies();
        Node hasty = node().attaches(child("assets").projection(copies));
        new Node(PATIENT);

        hasty.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);

        time.pass(PATIENT.leaseLength().minusMillis(1));
        assertThat(copies.dropped).isEmpty();
        time.pass(PATIENT.leaseLength());
        assertThat(copies.dropped).containsExactly(0);
    }

    @Test
    void a_queue_runs_under_the_name_of_a_projection_that_was_rebuilt_beside() throws Exception {
        Node node = node().attaches(child("assets").projection(new Copies()));
        node.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);
        time.pass(Duration.ofMinutes(1));

        node.replacesIt(child("assets").queue());
        node.fanout.queue("c").register(InstanceSpec.of("all"));
        node.appends("asset");

        assertThat(node.fanout.status().isDrained()).isTrue();
    }

    @Test
    void a_node_drills_no_child_that_has_become_another_and_says_that_it_does_not_know_it() {
        Copies copies = new Copies();
        Node old = node().attaches(child("assets").projection(copies));
        node().replacesIt(child("assets").selfGated(new Deliveries()));

        copies.drillEvery = Duration.ofNanos(1);
        time.pass(Duration.ofMinutes(2));

        assertThat(old.fanout.rebuilds().latest("c")).isEmpty();
        assertThat(old.fanout.children().list()).noneMatch(Children.Child::known);
    }

    @Test
    void nor_does_it_rebuild_one_that_has_become_another_a_moment_ago() {
        Node old = node().attaches(child("assets").projection(new Copies()));
        Node next = node();

        next.fanout.children().detach("c");
        next.fanout.children().attach(child("assets").selfGated(next.got));

        assertThatThrownBy(() -> old.fanout.rebuilds().start("c"))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("reattached");
    }

    @Test
    void a_child_is_filled_only_by_nodes_that_know_all_children_on_its_way() throws Exception {
        Node other = node();
        Node knowing = node().attaches(child("assets").stream("north"));
        knowing.attaches(leaf(knowing.got)).appends("asset");
        other.attaches(leaf(other.got));
        assertThat(other.hears("taken child/leaf")).isNotEmpty();

        knowing.fanout.rebuilds().start("leaf", Rebuilds.Option.SIDE_EFFECTS);
        time.pass(Duration.ofMinutes(1));

        assertThat(knowing.fanout.rebuilds().latest("leaf").map(Rebuild::state)).contains(Rebuild.State.DONE);
        assertThat(knowing.got.count()).isEqualTo(2 * EVENTS);
        other.appends("asset");
        assertThat(other.got.count()).as("afterwards it has its share again").isPositive();
    }

    @Test
    void a_rebuild_that_was_called_off_ends_although_the_child_has_no_copies_any_more() {
        Node old = node().attaches(child("assets").projection(new Copies()));
        Node next = node();
        old.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);

        next.replacesIt(child("orders").projection(next.got));
        time.pass(Duration.ofMinutes(1));

        assertThat(next.fanout.rebuilds().latest("c").map(Rebuild::state)).contains(Rebuild.State.CANCELLED);
    }

    @Test
    void so_does_one_that_is_called_off_after_a_rollback_to_a_release_without_copies() {
        Node newer = node().attaches(child("assets").projection(new Copies()));
        Node older = node().plain();
        newer.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);
        newer.platform.stop();

        older.fanout.rebuilds().cancel("c");
        time.pass(Duration.ofMinutes(1));

        assertThat(older.fanout.rebuilds().latest("c").map(Rebuild::state)).contains(Rebuild.State.CANCELLED);
    }

    /** Among so many others, one of these would get the rebuild. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void while_one_node_has_copies_it_is_that_one_which_drops_them(boolean calledOff) {
        Copies copies = new Copies();
        Node newer = node().attaches(child("assets").projection(copies));
        for (int i = 0; i < 8; i++) {
            node().plain();
        }

        newer.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);
        if (calledOff) {
            newer.fanout.rebuilds().cancel("c");
        }
        time.pass(Duration.ofMinutes(1));

        assertThat(copies.dropped).containsExactly(calledOff ? 1 : 0);
    }

    @Test
    void a_copy_that_serves_again_since_its_child_began_anew_on_another_stream_is_not_dropped() {
        Copies copies = new Copies();
        Node old = node().attaches(child("north").projection(copies));
        old.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);
        time.pass(MOMENT);
        assertThat(old.fanout.rebuilds().latest("c").map(Rebuild::state)).contains(Rebuild.State.DROPPING);
        old.fanout.close();

        Fanout<MemoryTransaction> next = Fanout.builder(database.connect(time.another())).stream(
                        "assets", s -> s.entities("asset").partitions(16))
                .build();
        next.start();
        next.deleteStream("north");
        next.children().attach(child("assets").projection(copies));
        time.pass(Duration.ofMinutes(1));

        assertThat(next.rebuilds().latest("c").map(Rebuild::state)).contains(Rebuild.State.DONE);
        assertThat(copies.dropped).isEmpty();
    }

    @Test
    void no_copy_is_dropped_while_a_call_may_still_write_to_it() throws Exception {
        Copies copies = new Copies();
        Node node = node().attaches(child("assets").projection(copies));
        node.appends("asset");
        List<List<Integer>> droppedWithinTheCall = new ArrayList<>();
        copies.next = () -> {
            node.fanout.rebuilds().cancel("c");
            time.pass(Settings.defaults().leaseLength().multipliedBy(3));
            droppedWithinTheCall.add(List.copyOf(copies.dropped));
        };

        node.fanout.rebuilds().start("c", Rebuilds.Option.BESIDE);
        time.pass(Duration.ofMinutes(1));

        assertThat(droppedWithinTheCall).containsExactly(List.of());
        assertThat(copies.dropped).containsExactly(1);
    }

    private static ChildSpec<MemoryTransaction> leaf(Deliveries got) {
        return ChildSpec.<MemoryTransaction>named("leaf").of("north").projection(got);
    }

    private static final class Copies implements Projection, Inspectable<Projection> {

        final List<Integer> dropped = new ArrayList<>();
        Duration drillEvery = Duration.ZERO;

        /** Is run within the next call, once. */
        Runnable next = () -> {};

        @Override
        public Outcome apply(Event event) {
            Runnable now = next;
            next = () -> {};
            now.run();
            return Outcome.applied();
        }

        @Override
        public Optional<?> read(int generation, EntityRef entity) {
            return Optional.empty();
        }

        @Override
        public Duration drillEvery() {
            return drillEvery;
        }

        @Override
        public Projection open(int generation) {
            return this;
        }

        @Override
        public void reset() {}

        @Override
        public void activate(int generation) {}

        @Override
        public void drop(int generation) {
            dropped.add(generation);
        }
    }
}
