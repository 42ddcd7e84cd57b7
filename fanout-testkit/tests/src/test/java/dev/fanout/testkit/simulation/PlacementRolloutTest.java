// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three replicas run ten children with three partitions, and ten with one. */
@Tag("long")
class PlacementRolloutTest {

    private static final int CHILDREN = 10;

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
    private final Storage<MemoryTransaction> observer = Storage.of(database.connect(time.another()));
    private final Deque<Fanout<MemoryTransaction>> replicas = new ArrayDeque<>();

    @Test
    void a_rollout_leaves_nothing_unowned_and_moves_no_single_partition_needlessly() {
        IntStream.range(0, 3).forEach(i -> start());

        replaceAll();

        assertThat(ownersPerChild(0)).containsOnly(3L);
    }

    @Test
    void the_partitions_from_before_a_repartition_do_not_count() {
        IntStream.range(0, 3).forEach(i -> start());
        replicas.getFirst().repartition("wide", 2);
        settle();
        replicas.getFirst().repartition("wide", 3);
        settle();

        assertThat(ownersPerChild(5)).containsOnly(3L);
    }

    private void replaceAll() {
        for (int i = 0; i < 3; i++) {
            List<Held> before = owned("child/single");
            start();
            var nodes = observer.leases().survey().nodes().stream()
                    .mapToLong(node -> node.no())
                    .summaryStatistics();
            List<Held> between = owned("child/single");
            assertThat(owned("child/")).hasSize(4 * CHILDREN);
            assertThat(between)
                    .allMatch(lease -> before.contains(lease) || lease.node().orElseThrow() == nodes.getMax());

            replicas.removeFirst().close();
            settle();
            List<Held> after = owned("child/");
            assertThat(after).hasSize(4 * CHILDREN);
            assertThat(between)
                    .allMatch(lease -> after.contains(lease) || lease.node().orElseThrow() == nodes.getMin());
        }
    }

    private void start() {
        Storage<MemoryTransaction> store = Storage.of(database.connect(time.another()));
        var builder = Fanout.builder(store.asStore());
        builder.stream("wide", stream -> stream.entities("asset").partitions(3));
        builder.stream("single", stream -> stream.entities("order"));
        for (int i = 0; i < CHILDREN; i++) {
            for (String stream : List.of("wide", "single")) {
                builder.child(stream + i, child -> child.of(stream).projection(event -> Outcome.applied()));
            }
        }
        replicas.add(builder.build());
        replicas.getLast().start();
        settle();
    }

    private void settle() {
        time.pass(Duration.ofSeconds(10));
    }

    private List<Long> ownersPerChild(int firstPartition) {
        return IntStream.range(0, CHILDREN)
                .mapToObj(child -> IntStream.range(firstPartition, firstPartition + 3)
                        .mapToObj(no ->
                                owned("child/wide" + child + "/" + no).get(0).node())
                        .distinct()
                        .count())
                .toList();
    }

    private List<Held> owned(String prefix) {
        return observer.leases().survey().leases().stream()
                .filter(lease ->
                        lease.resource().startsWith(prefix) && lease.node().isPresent())
                .toList();
    }
}
