// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.ReadingStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checkpoints of an external projection are deferred under sustained traffic, and only then. */
@Tag("long")
class CheckpointIntervalTest extends VirtualScene {

    private static final Duration GAP = Duration.ofMillis(20);

    /** So long that the interval cannot explain a checkpoint. */
    private static final Settings HOURLY = Settings.defaults().checkpointInterval(HOUR);

    private final Deliveries deliveries = new Deliveries();
    private final List<Event> checkpointed = new ArrayList<>();
    private int checkpoints;

    @Test
    void sustained_traffic_is_checkpointed_once_per_interval() throws Exception {
        Fanout<MemoryTransaction> fanout = started(Settings.defaults());

        traffic(fanout, 200, GAP);
        time.pass(Settings.defaults().checkpointInterval());

        assertThat(checkpoints).isBetween(20, 30);
        assertThat(checkpointed).hasSize(200).isEqualTo(deliveries.all());
        deliveries.assertDenseAndOnce();
    }

    @Test
    void an_interval_of_zero_checkpoints_every_batch() throws Exception {
        traffic(started(Settings.defaults().checkpointInterval(Duration.ZERO)), 50, GAP);

        assertThat(checkpoints).isEqualTo(50);
    }

    @Test
    void sporadic_events_and_short_bursts_are_checkpointed_immediately() throws Exception {
        Fanout<MemoryTransaction> fanout = started(Settings.defaults());

        traffic(fanout, 20, Duration.ofMillis(150));
        traffic(fanout, 7, GAP);

        assertThat(checkpoints).isEqualTo(27);
    }

    @Test
    void a_transactional_projection_checkpoints_every_batch() throws Exception {
        traffic(
                start(node(Storage.of(connect()), HOURLY, child -> child.transactional(deliveries.inTransaction()))),
                50,
                GAP);

        assertThat(checkpoints).isEqualTo(50);
    }

    @Test
    void a_checkpoint_covers_at_most_about_one_batch() throws Exception {
        traffic(started(HOURLY.slabRecords(10)), 100, GAP);

        assertThat(checkpointed).hasSizeGreaterThan(90);
        assertThat(checkpoints).isLessThan(20);
    }

    @ParameterizedTest(name = "remote: {0}")
    @ValueSource(booleans = {false, true})
    void a_waiter_triggers_the_checkpoint(boolean remote) throws Exception {
        Fanout<MemoryTransaction> owner = started(HOURLY);
        Fanout<MemoryTransaction> caller = remote ? node(Storage.of(connect()), HOURLY) : owner;
        Appended last = deferring(owner);

        assertThat(caller.awaitApplied("search", last, Duration.ofMillis(50))).isEqualTo(Applied.APPLIED);
    }

    @Test
    void a_batch_is_not_deferred_while_a_caller_is_waiting() throws Exception {
        Fanout<MemoryTransaction> fanout = started(HOURLY);
        deferring(fanout);

        assertThat(fanout.awaitApplied("search", write(fanout, "next"), GAP)).isEqualTo(Applied.APPLIED);
    }

    @Test
    void a_graceful_stop_repeats_nothing() throws Exception {
        Fanout<MemoryTransaction> first = started(HOURLY);
        deferring(first);

        first.close();
        started(HOURLY);

        assertThat(checkpointed).hasSize(20);
        deliveries.assertDenseAndOnce();
    }

    @Test
    void a_lost_listener_connection_repeats_nothing() throws Exception {
        DeafenedStore store = new DeafenedStore(connect());
        Fanout<MemoryTransaction> fanout = start(node(Storage.of(store), HOURLY));
        deferring(fanout);

        store.deafen();
        write(fanout, "next");
        time.pass(MINUTE);

        assertThat(checkpointed).hasSize(21);
        deliveries.assertDenseAndOnce();
    }

    @Test
    void a_failure_writes_the_pending_checkpoint() throws Exception {
        Fanout<MemoryTransaction> fanout = started(HOURLY);
        deferring(fanout);

        deliveries.answer(event -> Outcome.failed(new IllegalStateException("down")));
        traffic(fanout, 1, GAP);

        assertThat(checkpointed).hasSize(20);
    }

    @Test
    void a_rebuild_marks_events_of_the_pending_checkpoint_as_replayed() throws Exception {
        Fanout<MemoryTransaction> fanout =
                start(node(Storage.of(connect()), HOURLY, child -> child.projection(new Resettable())));
        deferring(fanout);

        fanout.rebuilds().start("search");
        time.pass(MINUTE);

        assertThat(deliveries.all().stream().skip(20)).hasSize(20).allMatch(Event::replayed);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_merged_checkpoint_reads_no_event_again_and_probes_only_a_remote_relays_records(boolean remote)
            throws Exception {
        List<String> calls = new ArrayList<>();
        Intercepted.Interceptor recording = call -> {
            calls.add(call.method().getName());
            return call.proceed();
        };
        if (remote) {
            start(Fanout.builder(connect()).stream(
                            "assets", s -> s.entities("asset").partitions(1))
                    .build());
        }
        Storage<MemoryTransaction> store = Intercepted.store(Storage.of(connect()), Log.class, recording);
        Fanout<MemoryTransaction> fanout = start(node(store, HOURLY));
        deferring(fanout);
        calls.clear();

        fanout.close();

        assertThat(checkpointed).hasSize(20);
        assertThat(calls).isEqualTo(remote ? List.of("containsAll") : List.of());
    }

    /** The first read of position 20 returns a record whose publication a crash then undoes without a lost connection. */
    @Test
    void a_publication_that_is_undone_between_two_batches_loses_no_event() throws Exception {
        List<LogRecord> undone = new ArrayList<>();
        Storage<MemoryTransaction> store =
                ReadingStore.around(Storage.of(connect()), (log, partition, from, limit, bytes, delay) -> {
                    Log.Batch slab = log.read(partition, from, limit, bytes, delay);
                    if (from != 20 || slab.records().size() < 2 || !undone.isEmpty()) {
                        return slab;
                    }
                    LogRecord other = slab.records().get(1);
                    undone.add(new LogRecord(20, other.committedAt(), other.entityNo(), other.size(), other.event()));
                    return new Log.Batch(undone, slab.dueIn());
                });
        // Another node relays, so that the cursor reads the log.
        Fanout<MemoryTransaction> relay = start(Fanout.builder(connect()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .build());
        Fanout<MemoryTransaction> fanout = start(node(store, HOURLY));
        deferring(relay);

        append(relay, "overwritten", "moved");
        time.pass(SECOND);
        traffic(relay, 1, SECOND);
        fanout.close();
        started(HOURLY);

        assertThat(undone).hasSize(1);
        assertThat(deliveries.versionsOf("overwritten")).containsExactly(1L);
    }

    /** Likewise, but the undone record needs no call, so only the next page's transaction can notice. */
    @Test
    void a_gate_commit_does_not_pass_an_event_in_an_undone_page() throws Exception {
        List<LogRecord> undone = new ArrayList<>();
        Storage<MemoryTransaction> store =
                ReadingStore.around(Storage.of(connect()), (log, partition, from, limit, bytes, delay) -> {
                    Log.Batch slab = log.read(partition, from, limit, bytes, delay);
                    if (from != 20 || slab.records().size() < 2 || !undone.isEmpty()) {
                        return slab;
                    }
                    LogRecord applied =
                            log.read(partition, 0, 1, bytes, delay).records().get(0);
                    undone.add(new LogRecord(
                            20, applied.committedAt(), applied.entityNo(), applied.size(), applied.event()));
                    return new Log.Batch(undone, slab.dueIn());
                });
        Fanout<MemoryTransaction> relay = start(Fanout.builder(connect()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .build());
        start(node(
                store,
                HOURLY,
                child -> child.transactional(deliveries.inTransaction()).transactionPerEvent()));
        deferring(relay);

        append(relay, "overwritten", "overwritten");
        time.pass(MINUTE);

        assertThat(deliveries.versionsOf("overwritten"))
                .as("the first call is rolled back")
                .containsExactly(2L, 1L, 2L);
    }

    private final class Resettable implements Projection {
        @Override
        public Outcome apply(Event event) {
            return deliveries.apply(event);
        }

        @Override
        public void reset() {
            // The test inspects the deliveries from before the reset too.
        }
    }

    /** Appends 20 events, and returns the last one, which is applied but not checkpointed. */
    private Appended deferring(Fanout<MemoryTransaction> fanout) throws Exception {
        traffic(fanout, 19, GAP);
        Appended last = write(fanout, "last");
        time.pass(GAP);
        assertThat(deliveries.count()).isEqualTo(20);
        assertThat(checkpointed).hasSizeLessThan(10);
        return last;
    }

    private void traffic(Fanout<MemoryTransaction> fanout, int events, Duration gap) throws Exception {
        for (int i = 0; i < events; i++) {
            write(fanout, "e" + i % 3);
            time.pass(gap);
        }
    }

    private static Appended write(Fanout<MemoryTransaction> fanout, String id) throws Exception {
        return fanout.inTransaction(
                tx -> fanout.append(tx, Append.to("asset", id).event("changed", null)));
    }

    private Fanout<MemoryTransaction> started(Settings settings) {
        return start(node(Storage.of(connect()), settings));
    }

    private Fanout<MemoryTransaction> start(Fanout<MemoryTransaction> fanout) {
        fanout.start();
        time.pass(Duration.ofSeconds(5));
        return fanout;
    }

    private Fanout<MemoryTransaction> node(Storage<MemoryTransaction> store, Settings settings) {
        return node(store, settings, child -> child.projection(deliveries));
    }

    private Fanout<MemoryTransaction> node(
            Storage<MemoryTransaction> store, Settings settings, UnaryOperator<ChildSpec<MemoryTransaction>> target) {
        return Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", child -> target.apply(child.of("assets")))
                .settings(settings)
                .listener(new FanoutListener() {
                    @Override
                    public void acknowledged(String child, int partition, List<Event> events) {
                        checkpoints++;
                        checkpointed.addAll(events);
                    }
                })
                .build();
    }
}
