// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.OrderedHistory.Events;
import dev.fanout.internal.store.OrderedHistory.Keys;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code OrderedHistory}, if the store has it. */
abstract class OrderedHistoryContract<T> extends RebuildFixture<T> {

    private OrderedHistory ordered;

    @BeforeEach
    void requireExtension() {
        ordered = store.orderedHistory();
    }

    @Test
    void keys_and_events_come_in_append_order_within_their_limits() throws Exception {
        int stream = assets(0).stream();
        assertThat(ordered.lastSequence()).isZero();
        assertThat(ordered.keys(stream, 0, ALL, 10).sequences()).isEmpty();
        appended(AppendBuilder.to("b").event(route(assets(0))));
        appended(AppendBuilder.to("a").event(route(assets(0))));
        appended(AppendBuilder.to("b").event(route(audit())));
        appended(AppendBuilder.to("b").tombstone(route(assets(0))));

        Keys keys = ordered.keys(stream, 0, ordered.lastSequence(), 10);
        List<Long> all = Arrays.stream(keys.sequences()).boxed().toList();
        assertThat(Arrays.stream(keys.entities()).map(Long::signum)).containsExactly(1L, 1L, -1L, 1L);
        assertThat(ordered.keys(stream, all.get(0), all.get(1), 10).sequences()).containsExactly(all.get(1));
        assertThat(ordered.keys(stream, 0, ALL, 1).sequences()).containsExactly(all.get(0));

        Events events = ordered.events(stream, all, 1_000);
        assertThat(events.records())
                .extracting(
                        record -> record.event().entity().id() + record.event().version())
                .containsExactly("b1", "a1", "b3");
        assertThat(events.inverted()).isFalse();
        assertThat(events.last()).isEqualTo(all.get(3));
        assertThat(ordered.events(stream, all, 1).last())
                .as("the first event ignores the byte limit")
                .isEqualTo(all.get(0));
    }

    @Test
    void the_store_assigns_tenants_to_partitions_as_the_partitioner_does() throws Exception {
        for (int i = 0; i < 12; i++) {
            appended(AppendBuilder.to(new EntityRef("tenant-" + i / 2, "asset", "a" + i))
                    .event());
        }
        List<Numbered> all = history.entities(0, ALL, 20);
        for (int partition : List.of(0, 1, 2)) {
            assertThat(ordered.inTenantPartition(all.stream().map(Numbered::no).toList(), partition, 3))
                    .containsExactlyInAnyOrderElementsOf(all.stream()
                            .filter(one ->
                                    Long.remainderUnsigned(Layout.Stream.hash(one.entity(), Partitioner.TENANT), 3)
                                            == partition)
                            .map(Numbered::no)
                            .toList());
        }
    }

    @Test
    void a_checkpoint_by_entity_makes_a_rebuild_unordered() {
        rebuilds.begin(IN_PLACE);
        Rebuilding rebuild = running();
        Lease lease = takeFree("child/search/0");
        ordered.expectOrder(rebuild);
        rebuilds.move(lease, rebuild, 0, storedCursor(rebuild, 0), new Place(1, -7, ALL, 7, 7, false));
        applyAnEvent();
        ordered.expectOrder(rebuild);
        assertThat(ordered.isUnordered(rebuild)).isFalse();
        assertThat(latest().examined()).isEqualTo(7);

        rebuilds.move(lease, rebuild, 0, storedCursor(rebuild, 0), new Place(2, 3, ALL, 9, 9, true));
        assertThat(ordered.isUnordered(rebuild)).isTrue();
    }

    @Test
    void an_event_applied_before_the_order_was_expected_makes_a_rebuild_unordered() {
        rebuilds.begin(IN_PLACE);
        applyAnEvent();
        assertThat(ordered.isUnordered(running())).isFalse();

        ordered.expectOrder(running());
        assertThat(ordered.isUnordered(running())).isTrue();
    }

    private void applyAnEvent() {
        Cursor from = storedCursor(running(), 1);
        store.cursors()
                .advance(new Checkpoint(
                        takeFree("child/search/1"),
                        store.leases().survey().layout().attachment("search").orElseThrow(),
                        1,
                        from,
                        from.next(from.position(), Counts.NONE),
                        Map.of(1L, 1L),
                        Map.of(),
                        new Parking(List.of(), List.of(), List.of()),
                        List.of(),
                        Optional.empty()));
    }
}
