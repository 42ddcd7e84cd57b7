// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.spi.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two releases that run at once and disagree: about the length of a lease, or about what a child is. In virtual time. */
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
                    .stream("north", s -> s)
                    .stream("south", s -> s)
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
        time.pass(Settings.defaults().leaseLength().plusSeconds(2));
        patient.appends("asset");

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
}
