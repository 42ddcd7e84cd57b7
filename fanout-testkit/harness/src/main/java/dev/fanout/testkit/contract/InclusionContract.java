// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.DeletionRefusedException;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code Inclusions}, if the store has them. */
abstract class InclusionContract<T> extends RebuildFixture<T> {

    private static final StreamSpec BOTH = StreamSpec.named("both").including("assets", "audit");

    private Inclusions inclusions;

    @BeforeEach
    void requireExtension() {
        inclusions = store.inclusions();
    }

    @Test
    void the_next_relay_copies_each_event_once_and_the_history_has_the_earlier_ones() throws Exception {
        Lease before = takeLane();
        appended(AppendBuilder.to("a").event(route(assets(0))));
        placed(new PollBuilder(before));
        appended(AppendBuilder.to("b").event(route(assets(1)), route(audit())));

        StreamPartition both = declare(BOTH);
        appended(AppendBuilder.to("c").event(route(audit()), route(both)));
        appended(AppendBuilder.to("d").event(route(audit())));
        assertThat(history.unpublished(both.stream())).hasSize(3);
        assertThatThrownBy(() -> placed(new PollBuilder(before))).isInstanceOf(FencedException.class);
        placed(new PollBuilder(takeLane()));

        assertThat(read(both))
                .extracting(record -> record.event().entity().id())
                .containsExactly("b", "c", "d");
        OrderedHistory ordered = store.orderedHistory();
        assertThat(Arrays.stream(ordered.keys(both.stream(), 0, ALL, 10).entities()))
                .hasSize(4)
                .allMatch(entity -> entity > 0);
        assertThat(history.routed(AppendBuilder.asset("a"), 100).orElseThrow().versions())
                .containsEntry(both.stream(), 1L);
    }

    @Test
    void a_source_waits_for_a_rebuild_and_the_children_that_missed_its_events_are_marked() throws Exception {
        rebuilds.begin(IN_PLACE);
        declare(ASSETS.including("audit"));
        appended(AppendBuilder.to("a").event(route(audit())));
        assertThat(inclusions.activate(Set.of())).containsExactly(assets(0).stream());

        rebuilds.cancel("search");
        assertThatThrownBy(() -> rebuilds.begin(IN_PLACE)).hasMessageContaining("cannot replay the history yet");
        assertThat(inclusions.activate(Set.of())).isEmpty();
        assertThat(store.attachments().all()).allMatch(Attachments.Stored::needsRebuild);
    }

    @Test
    void unknown_streams_other_lanes_chains_cycles_and_parents_are_refused_across_processes() throws Exception {
        assertRefused(StreamSpec.named("other").including("missing"), "no such stream");
        assertRefused(StreamSpec.named("other").lane(1).including("assets"), "lanes 1 and 0");
        assertRefused(StreamSpec.named("other").including("other"), "no chain or cycle");
        declare(BOTH);
        assertRefused(StreamSpec.named("other").including("both"), "no chain or cycle");
        assertRefused(AUDIT.including("assets"), "no chain or cycle");
        assertThatThrownBy(() -> store.attachments()
                        .attach(new Declaration.Child(
                                "link",
                                "assets",
                                "STREAM",
                                "audit",
                                Duration.ZERO,
                                null,
                                false,
                                "00000000000000c1",
                                null)))
                .hasMessageContaining("neither may have a parent");

        assertThat(inclusions.sources()).hasSize(1);
        assertThat(store.leases().survey().layout().stream("other")).isEmpty();
    }

    @Test
    void a_source_can_be_deleted_only_after_the_stream_that_includes_it() throws Exception {
        declare(BOTH);
        assertThatThrownBy(() -> store.attachments().delete("audit", 10))
                .isInstanceOf(DeletionRefusedException.class)
                .hasMessageContaining("[both] include it");

        assertThat(store.attachments().delete("both", 10)).isInstanceOf(Attachments.Deletion.Gone.class);
        assertThat(inclusions.sources()).isEmpty();
        assertThat(store.attachments().delete("audit", 10)).isInstanceOf(Attachments.Deletion.Gone.class);
    }

    private void assertRefused(StreamSpec stream, String reason) {
        assertThatThrownBy(() -> declare(stream))
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContaining(reason);
    }

    /** Declares only this stream, in another process. */
    private StreamPartition declare(StreamSpec stream) throws Exception {
        Declaration declaration = new Declaration(List.of(stream), List.of(), new TextCodec(), Settings.defaults());
        return new StreamPartition(
                harness.connect().lifecycle().open(declaration).stream(stream.name())
                        .orElseThrow()
                        .no(),
                0);
    }
}
