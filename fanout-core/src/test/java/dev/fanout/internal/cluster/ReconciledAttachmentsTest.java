// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.cluster.Reconciler.Job;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.store.Lease;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** What a node's reconciler does when a child is detached, or attached anew. */
class ReconciledAttachmentsTest {

    private final TestPlatform platform = new TestPlatform();
    private final ListedLeases leases = new ListedLeases();

    @Test
    void a_child_that_is_attached_anew_while_a_node_looks_is_not_called_lost() {
        ListedNode alone = node(Map.of("child/search/0", "search"));
        alone.start();
        platform.pass(Duration.ofSeconds(2));
        alone.events.clear();
        Lease before = alone.running.get("child/search/0");
        leases.duringSurvey = () -> {
            leases.duringSurvey = () -> {};
            leases.raise("child/search/0");
            alone.reconciler.lost(before);
        };
        alone.reconcile();
        alone.all = Map.of("child/search/0", new Job(Set.of("search"), Set.of(), "second", Set.of()));
        platform.pass(Duration.ofSeconds(2));

        assertThat(alone.events).first().isEqualTo("released child/search/0");
        assertThat(alone.running.get("child/search/0").token()).isGreaterThan(before.token());
    }

    @Test
    void a_child_that_is_detached_is_stopped_and_not_called_lost() {
        ListedNode alone = node(Map.of("lane/0", "", "child/search/0", "search"));
        alone.start();
        platform.pass(Duration.ofSeconds(2));
        leases.raise("child/search/0");
        alone.all = ListedNode.jobs(Map.of("lane/0", ""));
        alone.events.clear();
        platform.pass(Duration.ofSeconds(2));

        assertThat(alone.running.keySet()).containsExactly("lane/0");
        assertThat(alone.events).containsExactly("released child/search/0");
    }

    @Test
    void a_child_that_is_attached_again_is_begun_anew_after_the_old_one_has_ended() {
        ListedNode alone = node(Map.of("child/search/0", "search"));
        alone.start();
        platform.pass(Duration.ofSeconds(2));
        alone.blocked = true;
        alone.signalAll();
        leases.raise("child/search/0");
        alone.all = Map.of("child/search/0", new Job(Set.of("search"), Set.of(), "second", Set.of()));
        platform.pass(Duration.ofSeconds(5));
        long old = alone.running.get("child/search/0").token();

        alone.blocked = false;
        alone.endSteps();
        platform.pass(Duration.ofSeconds(2));

        assertThat(alone.running.get("child/search/0").token()).isGreaterThan(old + 1);
        assertThat(alone.events).doesNotContain("lost child/search/0");
    }

    private ListedNode node(Map<String, String> all) {
        return new ListedNode(platform, leases, "a", Set.of("search"), all);
    }
}
