// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.InstanceSpec;
import dev.fanout.Queue.State;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.Queues.Enqueued;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the move of a queue to its own stream. */
abstract class QueueMoveContract<T> extends QueueFixture<T> {
    private static final StreamSpec OWN =
            StreamSpec.named("jobs-handler-history").partitions(2).including("assets", "audit");

    @Test
    void a_lagging_instance_prevents_the_move_until_it_is_removed() throws Exception {
        fallBehind(registerAndEnqueue(InstanceSpec.of("slow"), List.of()), 0);

        assertThatThrownBy(this::move)
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining("instance \"slow\" of tenant \"default\"");
        assertThat(store.leases().survey().layout().attachment(QUEUE)).contains(queue);

        store.queues().remove(QUEUE, TENANT, "slow");
        assertThat(move().stream()).isNotEqualTo(queue.stream());
    }

    @Test
    void an_instance_that_falls_behind_in_the_former_log_is_rewound_with_the_cursor() throws Exception {
        long instance = registerAndEnqueue(InstanceSpec.of("slow"));
        Attachment moved = move();
        Layout.Stream assets = layout.stream("assets").orElseThrow();
        String id = Stream.iterate(0, n -> n + 1)
                .map(n -> "n" + n)
                .filter(one -> assets.partition(AppendBuilder.asset(one), assets.currentSet()) == 0)
                .findFirst()
                .orElseThrow();
        appended(AppendBuilder.to(id).event(route(assets(0))).event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        Cursor from = store.cursors().cursor(queue, 0);
        Cursor to = from.next(11, new Counts(11, 0, 0, 0, 0, 0, 0));
        store.cursors()
                .advance(new Checkpoint(
                        lease, queue, 0, from, to, Map.of(), Map.of(), Parking.NONE, List.of(), Optional.empty()));
        fallBehind(instance, 10);

        store.inclusions().rewindMoved(takeOver(lease), moved, 0);

        assertThat(store.queues().behind(moved, 0)).extracting(Behind::position).containsExactly(9L);
    }

    private void fallBehind(long instance, long position) {
        enqueue(new Enqueued(
                List.of(), List.of(new Behind(instance, position, State.SATURATED, 1, 0, null)), Set.of()));
    }

    private Attachment move() throws Exception {
        var child = StoreRecords.child(QUEUE, OWN.name(), "QUEUE", true, "00000000000000c2");
        return harness.connect()
                .lifecycle()
                .open(new Declaration(List.of(OWN), List.of(child), new TextCodec(), Settings.defaults()))
                .attachment(QUEUE)
                .orElseThrow();
    }
}
