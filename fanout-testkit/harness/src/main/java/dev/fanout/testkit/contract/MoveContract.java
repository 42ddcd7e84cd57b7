// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

/** Tests the move of a child to its own stream, which {@code Inclusions} describes. */
abstract class MoveContract<T> extends RebuildFixture<T> {
    private static final StreamSpec OWN =
            StreamSpec.named("search-handler-history").partitions(2).including("assets", "audit");
    private static final Declaration.Child MOVED =
            StoreRecords.child("search", OWN.name(), "SELF_GATED", true, "00000000000000b1");

    /** An entity that is in partition 0 of a stream with two. */
    private String first() {
        Layout.Stream assets = layout.stream("assets").orElseThrow();
        for (int n = 0; ; n++) {
            if (assets.partition(AppendBuilder.asset("n" + n), assets.currentSet()) == 0) {
                return "n" + n;
            }
        }
    }

    @Test
    void the_unread_records_keep_their_positions_and_only_the_relay_is_fenced() throws Exception {
        publishThree();
        Lease owner = take("child/search/0");
        store.cursors().advance(checkpoint(owner, child("search"), 1, Counts.NONE));
        Lease relay = takeLane();
        appended(AppendBuilder.to(first()).event(route(assets(0)), route(audit())));

        Attachment moved = move(OWN, MOVED);

        assertThat(moved).usingRecursiveComparison().ignoringFields("stream").isEqualTo(child("search"));
        assertThat(stored("table").attachment()).isEqualTo(child("table"));
        assertThatThrownBy(() -> placed(new PollBuilder(relay))).isInstanceOf(FencedException.class);
        store.cursors().advance(checkpoint(owner, child("search"), 1, Counts.NONE));
        placed(new PollBuilder(takeLane()));
        assertThat(log(moved)).extracting(LogRecord::position).containsExactly(1L, 2L, 3L);
        assertThat(log(moved).get(0).committedAt())
                .isEqualTo(read(assets(0)).get(1).committedAt());
        assertThat(store.leases().survey().layout().sources())
                .isEqualTo(Map.of(moved.stream(), List.of(assets(0).stream(), audit().stream())));
    }

    @Test
    void a_child_moves_to_a_stream_that_had_only_settings() throws Exception {
        publishThree();
        StreamSpec early = StreamSpec.named(OWN.name());
        int no = move(early, StoreRecords.child("search", "assets", "SELF_GATED", true, "00000000000000b1")).stream();
        assertThat(no).isEqualTo(assets(0).stream());
        Layout.Stream vacant =
                store.leases().survey().layout().stream(OWN.name()).orElseThrow();

        Attachment moved = move(OWN, MOVED);

        assertThat(moved.stream()).isEqualTo(vacant.no());
        assertThat(log(moved)).hasSize(3);
    }

    @Test
    void the_next_owner_rewinds_once_and_what_was_parked_since_loses_its_position() throws Exception {
        publishThree();
        Lease former = take("child/search/0");
        Attachment moved = move(OWN, MOVED);
        appended(AppendBuilder.to(first()).event(route(audit())));
        appended(AppendBuilder.to(first()).event(route(assets(0))));
        placed(new PollBuilder(takeLane()));
        long entity = read(assets(0)).get(3).entityNo();
        Cursor start = cursor("search");
        store.cursors()
                .advance(new Checkpoint(
                        former,
                        child("search"),
                        0,
                        start,
                        start.next(4, new Counts(3, 0, 0, 0, 1, 0, 0)),
                        Map.of(entityNo(), 3L),
                        Map.of(),
                        new Parking(
                                List.of(StoreRecords.blocked(entity, 2, "failed", 1, 0)),
                                List.of(new ParkedRecord(entity, 2, 3, false)),
                                List.of()),
                        List.of(),
                        Optional.empty()));
        Lease next = takeOver(former);

        assertThatThrownBy(() -> rebuilds.begin(BESIDE)).hasMessageContaining("cannot replay the history yet");
        assertThatThrownBy(() -> store.inclusions().rewindMoved(former, moved, 0))
                .isInstanceOf(FencedException.class);
        assertThat(cursor("search").position()).isEqualTo(4);
        store.inclusions().rewindMoved(next, moved, 0);

        assertThat(cursor("search")).isEqualTo(new Cursor(2, 3, new Counts(3, 0, 0, 0, 0, 0, 0)));
        assertThat(oldestParked(moved, 10)).hasSize(1);
        store.cursors().advance(checkpoint(next, moved, 2, Counts.NONE));
        store.inclusions().rewindMoved(next, moved, 0);
        assertThat(cursor("search").position()).isEqualTo(5);
    }

    @Test
    void a_generation_that_is_being_rebuilt_moves_too_and_the_further_source_waits() throws Exception {
        publishThree();
        rebuilds.begin(BESIDE);
        store.cursors().advance(checkpoint(take("child/search/0"), child("search"), 3, Counts.NONE));

        Attachment moved = move(OWN, MOVED);

        assertThat(stored("search@1").attachment().stream()).isEqualTo(moved.stream());
        assertThat(log(moved)).hasSize(3);
        assertThat(store.inclusions().activate(Set.of())).containsExactly(moved.stream());
    }

    @Test
    void a_paused_and_renamed_child_moves_with_its_barrier() throws Exception {
        publishThree();
        attachments.pause("search", true);
        store.repartitioning().repartition("assets", 3);

        Attachment moved = move(
                OWN,
                new Declaration.Child(
                        "finder",
                        OWN.name(),
                        "SELF_GATED",
                        null,
                        Duration.ZERO,
                        null,
                        true,
                        "00000000000000b2",
                        "search"));

        Layout now = store.leases().survey().layout();
        assertThat(moved.paused()).isTrue();
        assertThat(now.stream(moved.stream()).orElseThrow().setSizes()).containsExactly(2, 3);
        assertThat(now.barriers()).containsEntry(moved.no(), 0);
        assertThat(log(moved)).hasSize(3);
    }

    @Test
    void tenant_sequences_continue() throws Exception {
        StreamSpec tenants = StreamSpec.named("tenants").partitioner(StreamSpec.Partitioner.TENANT);
        Attachment before = move(tenants, StoreRecords.child("feed", "tenants", "PLAIN", false, "00000000000000b3"));
        StreamPartition former = new StreamPartition(before.stream(), 0);
        appended(AppendBuilder.to("a").event(route(former)).event(route(former)));
        placed(new PollBuilder(takeLane()));

        Attachment moved = move(
                StreamSpec.named("feed-handler-history")
                        .partitioner(StreamSpec.Partitioner.TENANT)
                        .including("tenants", "audit"),
                StoreRecords.child("feed", "feed-handler-history", "PLAIN", false, "00000000000000b4"));
        appended(AppendBuilder.to("b").event(route(audit())));
        placed(new PollBuilder(takeLane()));

        assertThat(log(moved))
                .extracting(record -> record.event().tenantSequence())
                .containsExactly(1L, 2L, 3L);
    }

    @Test
    void two_starts_move_a_child_once() throws Exception {
        publishThree();
        Storage<T> one = harness.connect();
        Storage<T> other = harness.connect();

        Future<Layout> racing = inBackground(() -> one.lifecycle().open(declaration(OWN, MOVED)));
        Attachment moved = other.lifecycle()
                .open(declaration(OWN, MOVED))
                .attachment("search")
                .orElseThrow();

        assertThat(await(racing).attachment("search")).contains(moved);
        assertThat(log(moved)).hasSize(3);
    }

    @Test
    void a_refused_start_moves_nothing() throws Exception {
        assertThatThrownBy(() -> move(OWN.partitions(5), MOVED)).isInstanceOf(StartRefusedException.class);
        assertThatThrownBy(() -> move(StreamSpec.named(OWN.name()).including("audit"), MOVED))
                .hasMessageContaining("its cursor cannot be kept");

        assertThat(stored("search").attachment()).isEqualTo(child("search"));
        assertThat(store.leases().survey().layout().stream(OWN.name())).isEmpty();
    }

    @Test
    void a_detached_child_outlasts_its_own_stream() throws Exception {
        move(OWN, MOVED);
        attachments.detach("search");

        assertThat(attachments.delete(OWN.name(), 10)).isInstanceOf(Attachments.Deletion.Gone.class);

        assertThat(harness.connect().lifecycle().open(declaration(OWN, MOVED)).attachment("search"))
                .isEmpty();
        assertThat(attachments.attach(MOVED)).isTrue();
    }

    private List<LogRecord> log(Attachment child) {
        return read(new StreamPartition(child.stream(), 0));
    }

    /** Opens the store in another process. */
    private Attachment move(StreamSpec stream, Declaration.Child child) throws Exception {
        return harness.connect()
                .lifecycle()
                .open(declaration(stream, child))
                .attachment(child.name())
                .orElseThrow();
    }

    private static Declaration declaration(StreamSpec stream, Declaration.Child child) {
        return new Declaration(List.of(stream), List.of(child), new TextCodec(), Settings.defaults());
    }
}
