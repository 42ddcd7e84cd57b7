// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.store.Lease;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two nodes with real reconcilers and memberships, on one virtual clock and one list of leases. */
class ReconcilerTest {

    private static final List<String> LANES = List.of("lane/0", "lane/1", "lane/2", "lane/3", "lane/4", "lane/5");

    private final TestPlatform platform = new TestPlatform();
    private final ListedLeases leases = new ListedLeases();

    @Test
    void a_node_alone_runs_everything_that_it_can() {
        ListedNode alone = node("a", Set.of("search"), Map.of("lane/0", "", "child/search/0", "search"));
        alone.start();
        platform.pass(Duration.ofSeconds(2));

        assertThat(alone.running.keySet()).containsExactly("child/search/0", "lane/0");
        assertThat(alone.events).containsExactly("taken child/search/0 1", "taken lane/0 1");
    }

    @Test
    void two_nodes_share_and_nothing_has_two_owners_at_any_moment() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        assertThat(a.running.keySet()).containsExactlyElementsOf(LANES);

        ListedNode b = lanes("b");
        b.start();
        passCheckingThatNothingRunsTwice(Duration.ofSeconds(6), a, b);

        assertThat(b.running).isNotEmpty();
        assertThat(a.running).isNotEmpty();
        assertThat(a.running.size() + b.running.size()).isEqualTo(LANES.size());
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 15})
    void a_restarted_node_does_not_wait_another_lease_for_its_dead_predecessor(int downSeconds) {
        Map<String, String> jobs = new HashMap<>();
        IntStream.range(0, 40).forEach(lane -> jobs.put("lane/" + lane, ""));
        ListedNode survivor = node("a", Set.of(), jobs);
        ListedNode crashed = node("b", Set.of(), jobs);
        survivor.start();
        crashed.start();
        platform.pass(Duration.ofSeconds(5));
        crashed.die();
        platform.pass(Duration.ofSeconds(downSeconds));

        ListedNode restarted = node("b", Set.of(), jobs);
        restarted.start();
        passCheckingThatNothingRunsTwice(Duration.ofSeconds(4), survivor, restarted);

        assertThat(restarted.running).isNotEmpty().hasSize(jobs.size() - survivor.running.size());
    }

    @Test
    void what_only_one_node_knows_runs_there() {
        ListedNode a = node("a", Set.of("search"), Map.of("child/search/0", "search", "child/search/1", "search"));
        ListedNode b = node("b", Set.of("cache"), Map.of("child/cache/0", "cache", "child/cache/1", "cache"));
        a.start();
        b.start();
        platform.pass(Duration.ofSeconds(5));

        assertThat(a.running.keySet()).containsExactly("child/search/0", "child/search/1");
        assertThat(b.running.keySet()).containsExactly("child/cache/0", "child/cache/1");
    }

    @Test
    void a_worker_is_stopped_before_its_lease_is_released() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        a.blocked = true;
        a.signalAll();
        ListedNode b = lanes("b");
        b.start();
        platform.pass(Duration.ofSeconds(30));

        // a handler of a's that never ends keeps its lease, for as long as a's heart beats
        assertThat(b.running).isEmpty();
        assertThat(LANES).allMatch(lane -> leases.owner(lane).equals(a.membership.node()));

        a.blocked = false;
        a.endSteps();
        platform.pass(Duration.ofSeconds(3));
        assertThat(b.running).isNotEmpty();
        assertThat(a.running.size() + b.running.size()).isEqualTo(LANES.size());
    }

    @Test
    void what_others_have_ended_is_taken_by_nobody_while_its_owner_is_still_at_it() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        a.blocked = true;
        a.signalAll();
        LANES.forEach(leases::raise);
        ListedNode b = lanes("b");
        b.start();
        platform.pass(Duration.ofSeconds(30));
        assertThat(b.running).isEmpty();

        a.blocked = false;
        a.endSteps();
        platform.pass(Duration.ofSeconds(3));
        assertThat(b.running).isNotEmpty();
        assertThat(a.running.size() + b.running.size()).isEqualTo(LANES.size());
    }

    @Test
    void a_dead_nodes_leases_are_taken_after_the_length_of_a_lease_and_not_before() {
        ListedNode a = lanes("a");
        ListedNode b = lanes("b");
        a.start();
        b.start();
        platform.pass(Duration.ofSeconds(6));
        a.die();

        platform.pass(Duration.ofSeconds(9));
        assertThat(b.running).hasSizeLessThan(LANES.size());
        platform.pass(Duration.ofSeconds(6));
        assertThat(b.running.keySet()).containsExactlyElementsOf(LANES);
        assertThat(leases.survey().nodes()).hasSize(2);
        platform.pass(Duration.ofSeconds(60));
        assertThat(leases.survey().nodes()).hasSize(1);
    }

    @Test
    void a_node_that_can_not_renew_stands_still_before_others_may_take_over() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        Lease lease = a.running.get("lane/0");
        assertThat(a.reconciler.holds(lease)).isTrue();
        leases.down = true;

        platform.pass(Duration.ofSeconds(5));
        assertThat(a.reconciler.holds(lease)).isTrue();
        platform.pass(Duration.ofMillis(3_001));
        assertThat(a.reconciler.holds(lease)).isFalse();
    }

    @Test
    void a_late_heartbeat_does_not_renew_an_expired_lease() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        Lease expired = a.running.get("lane/0");
        platform.freeze(Settings.defaults().leaseLength());

        a.membership.step();

        assertThat(a.reconciler.holds(expired)).isFalse();
        platform.pass(Duration.ofSeconds(3));
        assertThat(a.running.get("lane/0").token()).isGreaterThan(expired.token());
        assertThat(a.running.values()).hasSameSizeAs(LANES).allMatch(a.reconciler::holds);
    }

    @Test
    void a_heartbeat_just_before_expiry_renews_the_lease() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        a.membership.step();
        platform.freeze(Settings.defaults().leaseLength().minusMillis(1));

        a.membership.step();

        assertThat(a.reconciler.holds(a.running.get("lane/0"))).isTrue();
    }

    @Test
    void it_beats_again_within_one_interval_however_long_it_has_failed() {
        lanes("a").start();
        for (int seconds = 1; seconds <= 20; seconds++) {
            platform.pass(Duration.ofSeconds(3));
            long before = leases.survey().nodes().get(0).heartbeat();
            leases.down = true;
            platform.pass(Duration.ofSeconds(seconds));
            leases.down = false;

            platform.pass(Settings.defaults().heartbeatInterval());

            assertThat(leases.survey().nodes().get(0).heartbeat())
                    .as("after %s s", seconds)
                    .isGreaterThan(before);
        }
    }

    @Test
    void a_node_whose_heart_stands_still_takes_nothing_back() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        assertThat(a.heartbeat.stop()).isCompleted();
        platform.pass(Duration.ofMillis(7_500));
        assertThat(a.events).contains("lost lane/0");
        a.events.clear();

        platform.pass(Duration.ofSeconds(1));

        assertThat(a.events).isEmpty();
        assertThat(a.running).isEmpty();
    }

    @Test
    void after_an_outage_longer_than_the_lease_everything_runs_again_under_new_tokens() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        leases.down = true;
        platform.pass(Duration.ofMinutes(5));
        leases.down = false;
        platform.pass(Duration.ofSeconds(15));

        assertThat(a.running.keySet()).containsExactlyElementsOf(LANES);
        assertThat(a.running.values()).allMatch(lease -> a.reconciler.holds(lease));
        assertThat(LANES)
                .allMatch(lane -> leases.token(lane) == a.running.get(lane).token());
    }

    @Test
    void leases_that_are_lost_together_are_one_line_of_the_log() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        assertThat(logOfLosingAll(a)).singleElement().asString().contains("WARN", "leases lost=" + LANES.size());
    }

    @Test
    void leases_that_are_lost_in_an_outage_add_nothing_to_its_warning() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        a.databaseOutageTracker.failed(
                "lane/0", a.databaseOutageTracker.endedOutages(), new StoreUnavailableException("down", null));
        assertThat(logOfLosingAll(a)).isEmpty();
    }

    private List<String> logOfLosingAll(ListedNode a) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            assertThat(a.heartbeat.stop()).isCompleted();
            platform.pass(Duration.ofMinutes(1));
        } finally {
            System.setErr(before);
        }
        assertThat(a.events).filteredOn(news -> news.startsWith("lost")).hasSize(LANES.size());
        return log.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains("Reconciler"))
                .toList();
    }

    @Test
    void a_process_that_was_stopped_beyond_its_lease_finds_it_lost_and_releases_nothing() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        long other = leases.join("b", Duration.ofSeconds(10), Set.of());
        leases.take("lane/0", leases.token("lane/0"), other);
        a.events.clear();

        platform.pass(Duration.ofMillis(1_500));

        assertThat(a.events).contains("lost lane/0").doesNotContain("released lane/0");
        assertThat(leases.owner("lane/0")).hasValue(other);
    }

    @Test
    void a_fenced_write_gives_the_lease_up_at_the_next_pass() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        Lease stale = a.running.get("lane/0");
        a.reconciler.lost(stale);

        platform.pass(Duration.ofSeconds(3));

        assertThat(a.events).contains("lost lane/0");
        assertThat(a.running.get("lane/0").token()).isGreaterThan(stale.token());
    }

    @Test
    void a_release_that_failed_is_made_up_for() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        a.blocked = true;
        a.signalAll();
        ListedNode b = lanes("b");
        b.start();
        platform.pass(Duration.ofSeconds(5));

        // the workers end while the database can't be reached
        leases.down = true;
        a.blocked = false;
        a.endSteps();
        platform.pass(Duration.ofSeconds(4));
        leases.down = false;
        platform.pass(Duration.ofSeconds(10));

        assertThat(b.running).isNotEmpty();
        assertThat(a.running.size() + b.running.size()).isEqualTo(LANES.size());
    }

    @Test
    void a_lease_whose_answer_was_lost_does_not_stay_with_a_node_that_does_not_run_it() {
        ListedNode a = lanes("a");
        a.start();
        leases.answersLost = true;
        platform.pass(Duration.ofMillis(500));
        ListedNode b = lanes("b");
        b.start();
        platform.pass(Duration.ofMillis(600));
        leases.answersLost = false;
        platform.pass(Duration.ofSeconds(20));

        assertThat(a.running.size() + b.running.size()).isEqualTo(LANES.size());
        assertThat(a.running).isNotEmpty();
        assertThat(b.running).isNotEmpty();
    }

    @Test
    void a_survey_that_took_long_to_come_back_kills_nobody() {
        ListedNode a = lanes("a");
        ListedNode b = lanes("b");
        a.start();
        b.start();
        platform.pass(Duration.ofSeconds(6));
        Map<String, Lease> before = Map.copyOf(b.running);
        leases.duringSurvey = () -> {
            leases.duringSurvey = () -> {};
            platform.freeze(Duration.ofSeconds(9));
            leases.beat(b.membership.node().getAsLong());
        };

        a.reconcile();

        assertThat(before)
                .allSatisfy(
                        (resource, lease) -> assertThat(leases.token(resource)).isEqualTo(lease.token()));
    }

    @Test
    void a_node_that_was_removed_joins_again_under_another_number() {
        ListedNode a = lanes("a");
        a.start();
        platform.pass(Duration.ofSeconds(3));
        long first = a.membership.node().getAsLong();
        leases.remove(first);

        platform.pass(Duration.ofSeconds(6));

        assertThat(a.membership.node().getAsLong()).isGreaterThan(first);
        assertThat(a.running.keySet()).containsExactlyElementsOf(LANES);
        assertThat(a.running.values()).allMatch(lease -> lease.node() > first && a.reconciler.holds(lease));
    }

    @Test
    void a_node_that_leaves_gives_back_at_once_and_others_need_not_wait() {
        ListedNode a = lanes("a");
        ListedNode b = lanes("b");
        a.start();
        b.start();
        platform.pass(Duration.ofSeconds(6));

        assertThat(a.reconciling.stop()).isCompleted();
        assertThat(a.reconciler.stopAll()).isNotNull();
        platform.settle();
        a.reconciler.releaseAll();
        assertThat(a.heartbeat.stop()).isCompleted();
        a.membership.leave();
        platform.pass(Duration.ofSeconds(1));

        assertThat(b.running.keySet()).containsExactlyElementsOf(LANES);
        assertThat(a.running).isEmpty();
        assertThat(leases.survey().nodes()).hasSize(1);
    }

    private void passCheckingThatNothingRunsTwice(Duration time, ListedNode a, ListedNode b) {
        for (int i = 0; i < 600; i++) {
            platform.pass(time.dividedBy(600));
            assertThat(Collections.disjoint(a.running.keySet(), b.running.keySet()))
                    .isTrue();
        }
    }

    private ListedNode lanes(String name) {
        Map<String, String> all = new HashMap<>();
        LANES.forEach(lane -> all.put(lane, ""));
        return node(name, Set.of(), all);
    }

    @Test
    void every_thirtieth_pass_sweeps() {
        ListedNode alone = lanes("a");
        alone.start();
        platform.pass(Duration.ofSeconds(95));

        assertThat(alone.sweeps).isEqualTo(3);
    }

    private ListedNode node(String name, Set<String> children, Map<String, String> all) {
        return new ListedNode(platform, leases, name, children, all);
    }
}
