// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.FanoutInterceptor;
import dev.fanout.FanoutListener;
import dev.fanout.Generations;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuilds;
import dev.fanout.Settings;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.ReadingStore;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The engine stops between the calls of a handler that takes time, on every delivery path of a cursor. */
@Tag("long")
class SlowHandlerTest extends VirtualScene {

    private static final Duration CALL = Duration.ofMillis(200);

    /** The calls of {@link #CALL} that fit into a time slice. */
    private static final int SLICE = 5;

    private static final int EVENTS = 100;

    /** Covers a takeover. A worker that has started delivers all events before {@code pass} returns. */
    private static final Duration ENOUGH = Duration.ofSeconds(15);

    enum Path {
        PLAIN,
        SELF_GATED,
        TRANSACTIONAL,
        CONCURRENT,
        INTERCEPTED,
        IN_CONTEXT,
        TRANSACTIONAL_IN_CONTEXT,
        REBUILD,
        NEW_GENERATION,
        REQUEUE,
        TRANSACTIONAL_REQUEUE
    }

    private final List<Event> calls = new ArrayList<>();
    private final List<Event> checkpointed = new ArrayList<>();
    private final List<Integer> batches = new ArrayList<>();
    private final Map<Integer, Runnable> duringCall = new HashMap<>();
    private final VirtualPlatform process = time.another();

    private Settings settings = Settings.defaults();
    private IntFunction<Duration> duration = call -> CALL;
    private Function<Event, Outcome> outcome = event -> Outcome.applied();
    private boolean preparing;
    private int mostUnsaved;
    private int failures;
    private int recordsRead;
    private int contexts;

    @ParameterizedTest
    @EnumSource
    void a_stop_waits_for_one_call_and_repeats_nothing(Path path) {
        Fanout<MemoryTransaction> first = deliver(path);
        duringCall.put(13, () -> first.stop(Duration.ZERO));

        time.pass(ENOUGH);
        assertThat(calls).hasSize(13).isEqualTo(checkpointed);

        started(node(time.another(), path));
        time.pass(ENOUGH);
        assertEachOnce(EVENTS);
    }

    @ParameterizedTest
    @EnumSource
    void a_crash_would_repeat_one_slice(Path path) {
        deliver(path);

        time.pass(ENOUGH);

        // With several threads, the worker also checkpoints while calls run.
        assertThat(mostUnsaved).isEqualTo(path == Path.CONCURRENT ? 2 : SLICE);
        assertEachOnce(EVENTS);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NEW_GENERATION") // A pause applies to the serving generation.
    void a_pause_waits_for_one_call_and_repeats_nothing(Path path) {
        Fanout<MemoryTransaction> fanout = deliver(path);
        duringCall.put(13, () -> fanout.children().pause("mail"));

        time.pass(ENOUGH);
        assertThat(calls).hasSize(13);

        fanout.children().resume("mail");
        time.pass(ENOUGH);
        assertEachOnce(EVENTS);
    }

    @Test
    void a_pause_from_another_process_waits_for_one_call_too() {
        deliver(Path.PLAIN);
        Fanout<MemoryTransaction> operator = node(time.another(), Path.PLAIN).build();
        duringCall.put(13, () -> operator.children().pause("mail"));

        time.pass(ENOUGH);

        assertThat(calls).hasSize(13).isEqualTo(checkpointed);
    }

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_NONE,
            names = {"TRANSACTIONAL.*"})
    void a_suspended_owner_finishes_only_its_running_call(Path path) {
        deliver(path);
        int[] afterTakeover = {0};
        duringCall.put(13, () -> {
            process.stop();
            started(node(time.another(), path));
            time.pass(ENOUGH);
            afterTakeover[0] = calls.size();
            process.resume();
        });

        time.pass(ENOUGH);

        assertThat(afterTakeover[0]).isBetween(EVENTS, EVENTS + SLICE);
        assertThat(calls).hasSize(afterTakeover[0]);
    }

    @Test
    void a_partition_that_moves_to_another_node_repeats_nothing() {
        deliver(Path.PLAIN);
        for (int call = 7; call < 70; call += 7) {
            duringCall.put(call, () -> started(node(time.another(), Path.PLAIN)));
        }

        time.pass(ENOUGH);

        assertEachOnce(EVENTS);
    }

    @ParameterizedTest
    @EnumSource
    void the_timeout_applies_to_each_call(Path path) {
        settings = settings.handlerTimeout(CALL.plusMillis(1));
        deliver(path);

        time.pass(ENOUGH);

        assertEachOnce(EVENTS);
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "TRANSACTIONAL", "CONCURRENT"})
    void a_call_that_exceeds_the_timeout_fails_alone(Path path) {
        settings = settings.handlerTimeout(SECOND);
        duration = call -> call == 3 ? SECOND.plus(CALL) : CALL;
        deliver(path);

        time.pass(ENOUGH);

        time.settle();
        assertThat(failures).isEqualTo(1);
        assertThat(checkpointed).hasSize(EVENTS).doesNotHaveDuplicates();
    }

    @Test
    void a_handler_that_turns_slow_in_a_backlog_is_stopped_and_reads_little_again() {
        int fast = 5_000;
        duration = call -> call <= fast ? Duration.ZERO : CALL;
        Fanout<MemoryTransaction> fanout = node(process, Path.PLAIN).build();
        append(fanout, ids(10_000, 10_000));
        duringCall.put(fast + 2 * SLICE, () -> mostUnsaved = 0);
        duringCall.put(fast + 200, () -> fanout.stop(Duration.ZERO));
        fanout.start();

        time.pass(ENOUGH);

        assertThat(calls).hasSize(fast + 200);

        // In a backlog, the checkpoint is written during the next call.
        assertThat(mostUnsaved).isLessThanOrEqualTo(SLICE + 1);
        assertThat(recordsRead).isLessThan(15_000);
    }

    @Test
    void a_deferred_checkpoint_ends_the_slice_when_it_is_due() {
        duration = call -> call <= 15 ? Duration.ZERO : CALL;
        Fanout<MemoryTransaction> fanout = started(node(process, Path.PLAIN));
        for (int i = 0; i < 15; i++) {
            append(fanout, "fast");
            time.pass(Duration.ofMillis(10));
        }
        assertThat(checkpointed).hasSizeLessThan(15);
        int[] savedAtSecondCall = {0};
        duringCall.put(17, () -> savedAtSecondCall[0] = checkpointed.size());

        append(fanout, ids(EVENTS, EVENTS));
        time.pass(ENOUGH);

        assertThat(savedAtSecondCall[0]).isEqualTo(16);
    }

    @Test
    void a_transaction_commits_its_rows_after_a_second() {
        deliver(Path.TRANSACTIONAL);
        List<Boolean> visible = new ArrayList<>();
        duringCall.put(SLICE, () -> visible.add(database.row("e0").isPresent()));
        duringCall.put(SLICE + 1, () -> visible.add(database.row("e0").isPresent()));

        time.pass(ENOUGH);

        assertThat(visible).containsExactly(false, true);
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "TRANSACTIONAL", "REQUEUE", "TRANSACTIONAL_REQUEUE"})
    void only_the_rejected_event_and_its_successors_are_parked(Path path) {
        outcome = event -> event.version() == 3 ? Outcome.park("rejected") : Outcome.applied();
        duration = call -> call % 3 == 0 ? SECOND : CALL;
        Fanout<MemoryTransaction> fanout = deliver(path);

        time.pass(ENOUGH);

        assertThat(fanout.children().parked("mail")).hasSize(10).allMatch(parked -> parked.version() == 3);
        assertThat(checkpointed).hasSize(20);
    }

    @Test
    void a_backlog_does_not_starve_a_retry() {
        outcome = event -> calls.size() == 1 ? Outcome.failed(new IllegalStateException("once")) : Outcome.applied();
        Fanout<MemoryTransaction> fanout = started(node(process, Path.PLAIN));
        append(fanout, ids(EVENTS, EVENTS));

        time.pass(ENOUGH);

        assertThat(calls.lastIndexOf(calls.get(0))).isBetween(1, 5 * SLICE);
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "TRANSACTIONAL"})
    void a_retry_that_succeeds_ahead_of_the_backlog_is_not_delivered_again_with_it(Path path) {
        outcome = event -> calls.size() == 1 ? Outcome.failed(new IllegalStateException("once")) : Outcome.applied();
        Fanout<MemoryTransaction> fanout = started(node(process, path));
        append(fanout, ids(EVENTS, EVENTS));

        time.pass(ENOUGH);

        assertThat(calls.subList(1, calls.size())).hasSize(EVENTS).doesNotHaveDuplicates();
    }

    @Test
    void a_context_is_opened_once_for_each_slice() {
        deliver(Path.IN_CONTEXT);

        time.pass(ENOUGH);

        assertThat(contexts).isBetween(EVENTS / SLICE, EVENTS / SLICE + 2);
    }

    @Test
    void a_slow_filter_is_stopped_like_a_handler() {
        List<Event> delivered = new ArrayList<>();
        UnaryOperator<FanoutBuilder<MemoryTransaction>> filtered =
                builder -> builder.filter("slow", event -> handle(event).acknowledged());
        UnaryOperator<ChildSpec<MemoryTransaction>> child =
                spec -> spec.filter("slow").projection(event -> {
                    delivered.add(event);
                    return Outcome.applied();
                });
        Fanout<MemoryTransaction> first = started(filtered.apply(node(process, child)));
        duringCall.put(13, () -> first.stop(Duration.ZERO));
        append(first, ids(EVENTS, 10));

        time.pass(ENOUGH);
        assertThat(calls).hasSize(13);
        assertThat(delivered).hasSize(2 * SLICE);

        started(filtered.apply(node(time.another(), child)));
        time.pass(ENOUGH);
        assertThat(delivered).hasSize(EVENTS).doesNotHaveDuplicates();
        assertThat(failures).isZero();
    }

    @Test
    void a_slow_filter_of_a_queue_instance_is_stopped_too() {
        Fanout<MemoryTransaction> fanout = started(node(process, ChildSpec::queue)
                .instanceFilter("slow", config -> event -> handle(event).acknowledged()));
        fanout.queue("mail").register(InstanceSpec.of("a").filter("slow"));
        time.pass(ENOUGH);
        duringCall.put(13, () -> fanout.stop(Duration.ZERO));

        append(fanout, ids(EVENTS, 10));
        time.pass(ENOUGH);

        assertThat(calls).hasSize(13).isEqualTo(checkpointed);
        assertThat(mostUnsaved).isEqualTo(SLICE);
    }

    @Test
    void an_override_that_calls_the_default_method_gets_small_whole_batches() {
        Fanout<MemoryTransaction> fanout =
                started(node(process, child -> child.projection(new Batching(Duration.ZERO))));
        append(fanout, ids(EVENTS, 10));

        time.pass(ENOUGH);

        assertThat(batches.get(0)).isEqualTo(8);
        assertThat(batches.subList(1, batches.size())).allMatch(size -> size <= SLICE);
        assertEachOnce(EVENTS);
    }

    @Test
    void the_batches_of_a_fast_store_grow_eightfold() {
        assertThat(batchesOfStore(Duration.ofMillis(1)))
                .startsWith(8, 64, 512, 1_024)
                .hasSizeLessThan(9);
    }

    @Test
    void the_batches_of_a_store_with_a_long_round_trip_grow_too() {
        assertThat(batchesOfStore(Duration.ofMillis(1_200))).hasSizeLessThan(14).contains(2_048);
    }

    @Test
    void the_batches_of_a_store_with_a_round_trip_just_below_a_second_grow_too() {
        assertThat(batchesOfStore(Duration.ofMillis(920))).hasSizeLessThan(14);
    }

    private List<Integer> batchesOfStore(Duration roundTrip) {
        duration = call -> Duration.ZERO;
        Fanout<MemoryTransaction> fanout = node(process, child -> child.projection(new Batching(roundTrip)))
                .build();
        append(fanout, ids(6_000, 6_000));
        fanout.start();
        time.passUntil(() -> checkpointed.size() == 6_000, MINUTE);
        assertThat(checkpointed).hasSize(6_000);
        return batches;
    }

    private void assertEachOnce(int events) {
        time.settle();
        assertThat(calls).hasSize(events).doesNotHaveDuplicates();
        assertThat(checkpointed).containsExactlyInAnyOrderElementsOf(calls);
        assertThat(failures).isZero();
        Map<String, Long> versions = new HashMap<>();
        calls.forEach(event -> assertThat(event.version())
                .isEqualTo(versions.merge(event.entity().id(), 1L, Long::sum)));
    }

    /** Starts a node, and arranges for ten events of each of ten entities to reach the handler by the given path. */
    private Fanout<MemoryTransaction> deliver(Path path) {
        Fanout<MemoryTransaction> fanout = started(node(process, path));
        append(fanout, ids(EVENTS, 10));
        if (path.compareTo(Path.REBUILD) < 0) {
            return fanout;
        }
        Function<Event, Outcome> later = outcome;
        boolean requeues = path.compareTo(Path.REQUEUE) >= 0;
        outcome = event -> requeues ? Outcome.park("not yet") : Outcome.applied();
        preparing = true;
        time.pass(ENOUGH);
        preparing = false;
        outcome = later;
        checkpointed.clear();
        failures = 0;
        if (requeues) {
            fanout.children().requeue("mail");
        } else if (path == Path.REBUILD) {
            fanout.rebuilds().start("mail");
        } else {
            fanout.rebuilds().start("mail", Rebuilds.Option.BESIDE);
        }
        return fanout;
    }

    private static String[] ids(int events, int entities) {
        return IntStream.range(0, events).mapToObj(i -> "e" + i % entities).toArray(String[]::new);
    }

    private Outcome handle(Event event) {
        if (preparing) {
            return outcome.apply(event);
        }
        calls.add(event);
        int call = calls.size();
        mostUnsaved = Math.max(mostUnsaved, call - checkpointed.size());
        duringCall.getOrDefault(call, () -> {}).run();
        if (!duration.apply(call).isZero()) {
            time.pass(duration.apply(call));
        }
        return Thread.interrupted() ? Outcome.failed(new InterruptedException()) : outcome.apply(event);
    }

    private Fanout<MemoryTransaction> started(FanoutBuilder<MemoryTransaction> builder) {
        Fanout<MemoryTransaction> fanout = builder.build();
        fanout.start();
        time.settle();
        return fanout;
    }

    private FanoutBuilder<MemoryTransaction> node(VirtualPlatform platform, Path path) {
        FanoutBuilder<MemoryTransaction> builder = node(platform, child -> switch (path) {
            case SELF_GATED -> child.selfGated(this::handle);
            case CONCURRENT -> child.projection(this::handle).concurrency(4);
            case NEW_GENERATION -> child.projection(new WithGenerations());
            case TRANSACTIONAL, TRANSACTIONAL_IN_CONTEXT, TRANSACTIONAL_REQUEUE ->
                child.transactional((event, tx) -> {
                    tx.put(event.entity().id(), "v" + event.version());
                    return handle(event);
                });
            default -> child.projection(new Resettable());
        });
        return switch (path) {
            case INTERCEPTED -> builder.interceptor(FanoutInterceptor.mdc());
            case IN_CONTEXT, TRANSACTIONAL_IN_CONTEXT -> builder.deliveryContext(new CountingContext());
            default -> builder;
        };
    }

    private FanoutBuilder<MemoryTransaction> node(
            VirtualPlatform platform, UnaryOperator<ChildSpec<MemoryTransaction>> target) {
        Storage<MemoryTransaction> store = ReadingStore.around(
                Storage.of(database.connect(platform)), (log, partition, from, limit, bytes, delay) -> {
                    var read = log.read(partition, from, limit, bytes, delay);
                    recordsRead += read.records().size();
                    return read;
                });
        return Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("mail", child -> target.apply(child.of("assets").fromBeginning()))
                .settings(settings)
                .listener(new FanoutListener() {
                    @Override
                    public void acknowledged(String child, int partition, List<Event> events) {
                        checkpointed.addAll(events);
                    }

                    @Override
                    public void failed(
                            String child, int partition, int attempt, @Nullable Throwable cause, Duration pause) {
                        failures++;
                    }
                });
    }

    private class Resettable implements Projection {

        @Override
        public Outcome apply(Event event) {
            return handle(event);
        }

        @Override
        public void reset() {}
    }

    private final class WithGenerations extends Resettable implements Generations<Projection> {

        @Override
        public Projection open(int generation) {
            return new Resettable();
        }
    }

    /** Ignores the default method's result, as a released wrapper may. */
    private final class Batching extends Resettable {

        private final Duration roundTrip;

        Batching(Duration roundTrip) {
            this.roundTrip = roundTrip;
        }

        @Override
        public List<Outcome> apply(List<Event> batch) throws Exception {
            batches.add(batch.size());
            time.pass(roundTrip);
            super.apply(batch);
            return Collections.nCopies(batch.size(), Outcome.applied());
        }
    }

    private final class CountingContext implements DeliveryContext {

        @Override
        public AutoCloseable open(String tenant) {
            contexts++;
            return () -> {};
        }

        @Override
        public AutoCloseable openForReset() {
            return () -> {};
        }
    }
}
