// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Releases with different filters for one projection and one declared instance. In virtual time. */
@Tag("long")
class FilterRolloutTest extends VirtualScene {

    private static final int ENTITIES = 12;
    private static final Duration BRIEFLY = Duration.ofSeconds(8);
    private static final Duration TWO_LEASES = Duration.ofSeconds(20);
    private static final Filter NARROW = Filter.type("placed", "shipped");
    private static final Filter WIDE = Filter.type("placed", "paid", "shipped");

    private final Map<EntityRef, List<String>> projected = new TreeMap<>(Comparator.comparing(EntityRef::toString));
    private final Map<EntityRef, List<String>> consumed = new TreeMap<>(Comparator.comparing(EntityRef::toString));
    private boolean allTenants;

    private final class Release {

        final VirtualPlatform platform = time.another();
        final Fanout<MemoryTransaction> fanout;
        final Queue queue;
        final Filter filter;

        Release(Filter filter) {
            this.filter = filter;
            fanout = Fanout.builder(database.connect(platform)).stream(
                            "orders", s -> s.entities("order").partitions(4))
                    .child("view", c -> c.of("orders").filter(filter).projection(event -> record(projected, event)))
                    .child("mail", c -> c.of("orders").queue())
                    .build();
            queue = fanout.queue("mail");
            if (allTenants) {
                queue.declareForAllTenants(InstanceSpec.of("sender").filter(filter));
            } else {
                queue.declare(InstanceSpec.of("sender").filter(filter));
            }
        }

        Release start() {
            fanout.start();
            queue.consume(ConsumerSpec.of(
                    item -> filter.passes(item.event()) ? record(consumed, item.event()) : Outcome.skip("no handler")));
            return this;
        }

        Release settled() {
            time.pass(BRIEFLY);
            return this;
        }

        void append(String... types) {
            try (MemoryTransaction tx = database.begin()) {
                for (int i = 0; i < ENTITIES; i++) {
                    EntityRef order = new EntityRef(allTenants ? "t" + i % 3 : "default", "order", "o" + i);
                    for (String type : types) {
                        fanout.append(tx, Append.to(order).event(type, Map.of("country", type)));
                    }
                }
                tx.commit();
            }
        }

        List<String> problems() {
            return fanout.status().problems().stream().map(Status.Problem::kind).toList();
        }

        boolean needsRebuild() {
            return fanout.status().children().stream().anyMatch(Status.Child::needsRebuild);
        }
    }

    private static Outcome record(Map<EntityRef, List<String>> store, Event event) {
        store.computeIfAbsent(event.entity(), any -> new ArrayList<>()).add(event.type());
        return Outcome.applied();
    }

    private void assertReceived(String... types) {
        assertThat(projected.values()).as("projected").hasSize(ENTITIES).containsOnly(List.of(types));
        assertThat(consumed.values()).as("consumed").hasSize(ENTITIES).containsOnly(List.of(types));
    }

    private void assertAddedTypeArrives(Filter before, Filter after) {
        new Release(before).start().settled();
        Release next = new Release(after);
        next.append("placed", "paid", "noted", "shipped");
        time.pass(Duration.ofSeconds(3));
        next.start();
        time.pass(MINUTE);

        assertReceived("placed", "paid", "shipped");
        assertThat(next.problems()).isEmpty();
        assertThat(next.needsRebuild()).isFalse();
    }

    @Test
    void anAddedTypeArrivesInOrder() {
        assertAddedTypeArrives(NARROW, WIDE);
    }

    @Test
    void anAddedTypeArrivesForTenantsThatAppearDuringTheRollout() {
        allTenants = true;
        assertAddedTypeArrives(NARROW, WIDE);
    }

    @Test
    void aReleaseMayAddOneTypeAndRemoveAnother() {
        assertAddedTypeArrives(Filter.type("placed", "shipped", "refunded"), WIDE);
    }

    @Test
    void aWiderPayloadConditionLosesNothing() {
        Filter.Where country = Filter.anyType().where("payload.country");
        assertAddedTypeArrives(country.in("placed", "shipped"), country.in("placed", "paid", "shipped"));
    }

    @Test
    void anOldNodeThatRestartsNarrowsNothing() {
        Release old = new Release(NARROW).start().settled();
        Release next = new Release(WIDE).start().settled();
        old.fanout.close();
        new Release(NARROW).start();
        time.pass(MINUTE);

        next.append("placed", "paid", "shipped");
        time.pass(MINUTE);

        assertReceived("placed", "paid", "shipped");
        assertThat(next.problems()).isEmpty();
    }

    @Test
    void oldNodesWaitWhileOnlyAnAppendingProcessIsDeployed() {
        new Release(NARROW).start().settled();
        new Release(WIDE).append("placed", "paid", "shipped");
        time.pass(MINUTE.multipliedBy(3));

        new Release(WIDE).start();
        time.pass(MINUTE);

        assertReceived("placed", "paid", "shipped");
    }

    @Test
    void aRollbackLosesNothing() {
        Release old = new Release(NARROW).start().settled();
        new Release(WIDE).start().settled().fanout.close();
        old.append("placed", "paid");
        time.pass(TWO_LEASES);
        assertReceived("placed");
        assertThat(old.queue.dead("sender", 100)).hasSize(ENTITIES);

        time.pass(HOUR);
        Release fixed = new Release(Filter.type("placed", "paid", "refunded")).start();
        time.pass(MINUTE);

        assertReceived("placed", "paid");
        assertThat(fixed.problems()).isEmpty();
        assertThat(fixed.needsRebuild()).isFalse();
    }

    @Test
    void theRollbackOfATypeThatWasAddedAgainLosesNothing() {
        for (Filter filter : List.of(WIDE, NARROW, WIDE)) {
            Release release = new Release(filter).start();
            time.pass(MINUTE);
            release.fanout.close();
        }
        Release old = new Release(NARROW).start();
        old.append("placed", "paid");
        time.pass(MINUTE);
        old.fanout.close();

        new Release(WIDE).start();
        time.pass(MINUTE);

        assertReceived("placed", "paid");
    }

    @Test
    void aRequeueRecoversTheBacklogOfARolledBackRelease() {
        Release next = new Release(Filter.type("placed", "paid", "noted", "shipped"));
        next.fanout.start();
        next.append("placed", "paid", "noted", "shipped");
        next.settled().fanout.close();
        Release old = new Release(NARROW).start();
        time.pass(MINUTE);

        assertThat(consumed.values()).hasSize(ENTITIES).containsOnly(List.of("placed", "shipped"));
        assertThat(old.queue.dead("sender", 100)).hasSize(2 * ENTITIES);
        assertThat(old.fanout.status().problems())
                .filteredOn(problem -> problem.kind().equals("items_unhandled"))
                .singleElement()
                .satisfies(problem -> assertThat(problem.cause()).contains("[noted, paid]"));

        old.fanout.close();
        new Release(next.filter).start().settled().queue.requeue("sender");
        time.pass(MINUTE);
        assertThat(consumed.values()).containsOnly(List.of("placed", "shipped", "paid", "noted"));
    }

    @Test
    void aRemovedTypeGoesToOldNodesWhileTheyRunAndThenStallsNothing() {
        Release old = new Release(WIDE).start().settled();
        Release next = new Release(NARROW).start().settled();
        next.append("paid");
        time.pass(MINUTE);
        old.fanout.close();
        time.pass(TWO_LEASES);
        next.append("paid", "shipped");
        time.pass(BRIEFLY);

        assertReceived("paid", "shipped");
        assertThat(next.problems()).isEmpty();
        assertThat(next.needsRebuild()).isFalse();
        assertThat(next.queue.instances(1).get(0).spec().filter()).isEqualTo(NARROW);
    }

    @Test
    void anOldNodeThatRestartsDuringTheRemovalOfATypeParksNothing() {
        Release old = new Release(WIDE).start().settled();
        new Release(NARROW).start().settled();
        old.fanout.close();
        Release restarted = new Release(WIDE).start().settled();
        Release next = new Release(NARROW).start().settled();
        restarted.fanout.close();
        time.pass(TWO_LEASES);

        next.append("paid", "shipped");
        time.pass(BRIEFLY);

        assertReceived("shipped");
        assertThat(next.fanout.inspect().problems(next.fanout.status())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 60})
    void anOldNodeThatIsTheLastToRestartDuringARemovalParksNothing(int secondsUntilEvent) {
        Release old = new Release(WIDE).start().settled();
        Release next = new Release(NARROW).start().settled();
        old.fanout.close();
        time.pass(Duration.ofSeconds(5));
        new Release(WIDE).start().settled().fanout.close();
        time.pass(Duration.ofSeconds(secondsUntilEvent));

        next.append("paid", "shipped");
        time.pass(MINUTE);

        assertReceived("shipped");
        // Items that were enqueued before the instance's filter narrowed are dead, as after any removal.
        assertThat(next.fanout.inspect().problems(next.fanout.status()))
                .noneMatch(problem -> problem.kind().equals("filter_rollout"));
    }

    @Test
    void anOldNodeMayRestartSlowlyDuringARemovalWhileAnotherOneRuns() {
        Release old = new Release(WIDE).start();
        Release other = new Release(WIDE).start().settled();
        Release next = new Release(NARROW).start().settled();
        old.fanout.close();
        time.pass(MINUTE);
        new Release(WIDE).start().settled().fanout.close();
        other.fanout.close();
        time.pass(MINUTE);

        next.append("paid", "shipped");
        time.pass(MINUTE);

        assertReceived("shipped");
        assertThat(next.fanout.inspect().problems(next.fanout.status())).isEmpty();
    }

    /** The last old node does the same if its restart takes longer than a lease, and no stored fact tells the two apart. */
    @Test
    void theCanaryOfATypeThatWasAddedAgainLosesNothing() {
        Release old = new Release(WIDE).start().settled();
        Release next = new Release(NARROW).start().settled();
        old.fanout.close();
        time.pass(TWO_LEASES);
        new Release(WIDE).start().settled().fanout.close();
        next.append("placed", "paid");
        time.pass(MINUTE);
        assertReceived("placed");

        new Release(WIDE).start();
        time.pass(MINUTE);

        assertReceived("placed", "paid");
    }

    @Test
    void anInterruptedRolloutOfATypeThatWasAddedAgainLosesNothing() {
        Release old = new Release(WIDE).start().settled();
        new Release(NARROW).start().settled();
        old.fanout.close();
        time.pass(TWO_LEASES);
        Release added = new Release(WIDE).start().settled();
        Release rolledBack = new Release(NARROW).start().settled();
        added.fanout.close();
        time.pass(MINUTE);
        rolledBack.append("placed", "paid");
        time.pass(MINUTE);

        new Release(WIDE).start();
        time.pass(MINUTE);

        assertReceived("placed", "paid");
    }

    @Test
    void aFilterThatAnotherProcessNarrowsIsRestoredAndReported() {
        Release next = new Release(WIDE).start().settled();
        next.queue.register(InstanceSpec.of("sender").filter(NARROW));
        time.pass(BRIEFLY);

        assertThat(next.queue.instances(1).get(0).spec().filter()).isEqualTo(WIDE);
        assertThat(next.problems()).containsExactly("instance_filter_narrowed");
    }
}
