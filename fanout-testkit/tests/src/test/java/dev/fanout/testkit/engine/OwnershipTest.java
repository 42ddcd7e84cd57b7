// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that come, pause, are cut off and go, in virtual time, with the default lease of ten seconds. */
@Tag("long")
class OwnershipTest {

    private static final Duration LEASE = Settings.defaults().leaseLength();

    private final SteppingClock clock = new SteppingClock();
    private final MemoryDatabase database = MemoryDatabase.create(clock);
    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final List<Event> told = new ArrayList<>();
    private final Map<String, Set<UUID>> seen = new HashMap<>();

    private Outcome tell(String child, Event event) {
        told.add(event);
        seen.computeIfAbsent(child, unused -> new HashSet<>()).add(event.id());
        return Outcome.applied();
    }

    /** One node that runs the children named. */
    private final class Node {

        final VirtualPlatform platform;
        final MemoryStore store;
        final Heard heard = new Heard();
        final Fanout<MemoryTransaction> fanout;

        Node(VirtualPlatform platform, String... children) {
            this.platform = platform;
            this.store = database.connect(platform);
            FanoutBuilder<MemoryTransaction> builder = Fanout.builder(store).stream(
                            "assets", s -> s.entities("asset").partitions(4))
                    .listener(heard);
            for (String child : children) {
                builder.child(
                        child,
                        c -> c.of("assets")
                                .projection(event -> tell(child, event))
                                .fromBeginning());
            }
            this.fanout = builder.build();
        }

        Node started() {
            fanout.start();
            return this;
        }
    }

    /** The database's clock, which somebody may set. */
    private static final class SteppingClock extends Clock {

        private Instant now = Instant.parse("2026-01-01T00:00:00Z");

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }

        @Override
        public Instant instant() {
            return now;
        }

        void step(Duration by) {
            now = now.plus(by);
        }
    }

    private static void append(Node node, String id) {
        try {
            node.fanout.inTransaction(
                    tx -> node.fanout.append(tx, Append.to("asset", id).event("changed", null)));
        } catch (StoreUnavailableException down) {
            throw down;
        } catch (Exception impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    private void appended(Node node, int times) {
        for (int i = 0; i < times; i++) {
            append(node, "e" + i % 10);
        }
    }

    private void assertToldOnceInOrder() {
        Map<String, Long> last = new HashMap<>();
        for (Event event : told) {
            String entity = event.entity().id();
            assertThat(event.version()).as("version of %s", entity).isEqualTo(last.getOrDefault(entity, 0L) + 1);
            last.put(entity, event.version());
        }
    }

    /** Guards against this failure: a regained lease resumed at the node's own old position, and moved the cursor back. */
    @Test
    void an_owner_that_gets_its_lease_back_goes_on_where_the_other_stopped() {
        Node a = new Node(time, "search").started();
        time.pass(Duration.ofSeconds(10));
        appended(a, 40);
        time.pass(Duration.ofSeconds(1));
        for (int round = 0; round < 3; round++) {
            Node b = new Node(time.another(), "search").started();
            time.pass(Duration.ofSeconds(5));
            a.platform.stop();
            time.pass(LEASE.plusSeconds(5));
            appended(b, 40);
            time.pass(Duration.ofSeconds(5));
            a.platform.resume();
            time.pass(Duration.ofSeconds(5));
            b.fanout.close(Duration.ofSeconds(5));
            appended(a, 40);
            time.pass(Duration.ofSeconds(5));
        }
        assertThat(told).hasSize(40 + 3 * 80);
        assertToldOnceInOrder();
        assertThat(a.fanout.status().children())
                .as("no record was met twice: the gate would have dropped it")
                .allMatch(child -> child.gated() == 0 && child.applied() == child.head());
    }

    /** Guards against this failure: work was given to a node that did not know it, or to nobody, for days. */
    @Test
    void a_node_that_lacks_a_childs_name_never_gets_it_and_nobody_having_it_is_told_once_by_each() {
        Node old = new Node(time, "search").started();
        time.pass(Duration.ofSeconds(5));
        Node deployed = new Node(time.another(), "search", "added").started();
        time.pass(Duration.ofSeconds(20));
        appended(old, 40);
        time.pass(Duration.ofSeconds(2));
        assertThat(told).hasSize(80);
        assertThat(old.heard.news).noneMatch(news -> news.contains("added"));

        assertThat(deployed.fanout.close(Duration.ofSeconds(5))).isTrue();
        time.pass(LEASE.minusSeconds(2));
        assertThat(old.heard.news).as("a deploy takes a moment").doesNotContain("unowned added");
        time.pass(Duration.ofMinutes(5));
        appended(old, 40);
        time.pass(Duration.ofMinutes(5));
        assertThat(old.heard.news).containsOnlyOnce("unowned added").noneMatch(news -> news.contains("child/added"));
        assertThat(told).as("left alone").hasSize(120);

        Node again = new Node(time.another(), "search", "added").started();
        time.pass(Duration.ofSeconds(10));
        assertThat(told).hasSize(160);
        assertThat(again.heard.news).doesNotContain("unowned added");
        again.fanout.close(Duration.ofSeconds(5));
        time.pass(Duration.ofMinutes(1));
        assertThat(old.heard.news.stream().filter("unowned added"::equals))
                .as("another change")
                .hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void a_node_that_can_not_renew_stands_still_before_the_other_begins_and_comes_back(long seed) {
        VirtualPlatform own = VirtualPlatform.seeded(seed);
        Node a = new Node(own, "search").started();
        Node b = new Node(own.another(), "search").started();
        own.pass(Duration.ofSeconds(15));
        appended(b, 40);
        own.pass(Duration.ofSeconds(2));
        a.store.cut();
        own.pass(LEASE.plusSeconds(5));
        appended(b, 40);
        Duration took = own.passUntil(() -> told.size() >= 80, Duration.ofHours(1));
        assertThat(took).isLessThan(Duration.ofSeconds(2));
        a.store.mend();
        own.pass(Duration.ofSeconds(10));
        appended(a, 40);
        own.pass(Duration.ofSeconds(5));
        assertThat(told).hasSize(120);
        assertToldOnceInOrder();
        assertThat(a.heard.news).contains("unavailable", "available");
        List<String> news = a.heard.news;
        // The outage ends when the last worker has recovered, which can be after the node has taken its leases.
        assertThat(news.subList(news.lastIndexOf("unavailable"), news.size()))
                .as("it takes its share again: %s", news)
                .contains("available")
                .anyMatch(one -> one.startsWith("taken"));
    }

    /** Guards against this failure: the clock was set back, and dead nodes looked alive. */
    @Test
    void wall_clocks_that_are_wrong_by_an_hour_kill_nobody_and_revive_nobody() {
        Node a = new Node(time, "search").started();
        Node b = new Node(time.another(), "search").started();
        time.pass(Duration.ofSeconds(15));
        for (Duration step : List.of(Duration.ofHours(1), Duration.ofHours(-2), Duration.ofHours(1))) {
            int before = told.size();
            clock.step(step);
            appended(a, 20);
            time.pass(Duration.ofSeconds(20));
            assertThat(told).hasSize(before + 20);
        }
        assertThat(Stream.of(a, b).flatMap(node -> node.heard.news.stream()))
                .noneMatch(news -> news.startsWith("leaseLost") || news.startsWith("fenced"));

        clock.step(Duration.ofHours(-1));
        a.platform.shutdown(Duration.ZERO);
        int before = told.size();
        appended(b, 20);
        Duration took = time.passUntil(() -> told.size() == before + 20, Duration.ofHours(1));
        assertThat(took).as("a dead node is dead whatever time it is").isLessThan(LEASE.plusSeconds(2));
        assertToldOnceInOrder();
    }

    /** The database is away for a minute from a moment that the seed chooses, in the middle of whatever happens then. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void after_a_minute_without_the_database_every_worker_resumes_and_nothing_is_parked(long seed) {
        Random random = new Random(seed);
        VirtualPlatform own = VirtualPlatform.seeded(seed);
        List<Node> nodes =
                List.of(new Node(own, "search", "copy").started(), new Node(own.another(), "search", "copy").started());
        own.pass(Duration.ofSeconds(15));
        int committed = 0;
        for (int outage = 0; outage < 3; outage++) {
            for (int i = 0; i < 100; i++) {
                append(nodes.get(i % 2), "e" + i % 10);
                committed++;
                own.pass(Duration.ofNanos(random.nextInt(3_000_000)));
            }
            database.crash(0);
            own.pass(Duration.ofSeconds(60));
            database.restart();
            int all = committed;
            own.passUntil(() -> distinct("search") >= all && distinct("copy") >= all, Duration.ofSeconds(30));
            // the outage is over when every worker has found that it is
            own.pass(Duration.ofMinutes(1));
        }
        assertThat(nodes.get(0).fanout.status().isDrained()).isTrue();
        assertThat(nodes.get(0).fanout.children().parked("search")).isEmpty();
        assertThat(nodes.get(0).fanout.children().parked("copy")).isEmpty();
        for (Node node : nodes) {
            assertThat(node.heard.news.stream().filter("unavailable"::equals)).hasSize(3);
            assertThat(node.heard.news.stream().filter("available"::equals)).hasSize(3);
            assertThat(node.heard.news).noneMatch(news -> news.startsWith("failed"));
        }
    }

    private int distinct(String child) {
        return seen.getOrDefault(child, Set.of()).size();
    }
}
