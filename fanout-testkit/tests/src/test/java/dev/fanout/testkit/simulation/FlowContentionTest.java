// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.MILLISECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.MINUTE;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rate;
import dev.fanout.Settings;
import dev.fanout.internal.store.PoolUsage;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks {@link FlowProperty#ISOLATION} for the resources other than threads, on two nodes. Healthy events wait only briefly,
 * and each event is finally applied once and in order.
 */
@Tag("long")
class FlowContentionTest {

    private static final String CHILD = "handler";
    private static final Outcome TIMEOUT = Outcome.failed(new SocketTimeoutException("simulated"));

    private final CoroutineScheduler scheduler = new CoroutineScheduler(new Random(Long.getLong("fanout.seed", 0)));
    private final CoroutineProcess world = scheduler.newProcess();
    private final MemoryDatabase database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
    private final List<Fanout<MemoryTransaction>> nodes = new ArrayList<>();
    private final Map<String, Long> appended = new HashMap<>();
    private final Map<String, Long> applied = new HashMap<>();
    private final Map<String, Long> appliedAt = new HashMap<>();
    private final Set<String> running = new HashSet<>();
    private final List<String> violations = new ArrayList<>();

    private Settings settings = Settings.defaults();
    private Outcome suspectOutcome = Outcome.park("invalid");
    private long suspectNanos;
    private int connections = 100;
    private Runnable borrow = () -> {};

    private final PoolUsage pool = new PoolUsage() {
        @Override
        public State state() {
            int active = Math.min(connections, running.size());
            return new State(connections, active, running.size() - active);
        }

        @Override
        public Runnable watch(Runnable onBorrow, Runnable onReturn) {
            borrow = onBorrow;
            return () -> {};
        }
    };

    @AfterEach
    void close() {
        scheduler.close();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 800, 1, 40000, 4194304, 2048",
        "1, 100, 1, 4000, 1000, 2048",
        "4, 300, 1, 4000, 10000, 2048",
        "4, 40, 8, 1, 100000, 16"
    })
    void requeued_events_leave_room_in_the_window(
            int threads, int entities, int events, int size, int bytes, int records) {
        settings = settings.slabBytes(bytes).slabRecords(records);
        start(child -> child.concurrency(threads));
        park(entities, events, size);

        requeue(Outcome.applied(), 200 * MILLISECOND);

        assertHealthyEventsWaitAtMost(3 * SECOND);
        assertEverythingArrives();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void requeued_events_leave_rate_permits(int threads) {
        start(child -> child.concurrency(threads).rate(Rate.perSecond(5)));
        park(150, 1, 1);

        requeue(Outcome.applied(), 0);

        assertHealthyEventsWaitAtMost(3 * SECOND);
        assertEverythingArrives();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void retries_that_time_out_leave_connections(int poolSize) {
        start(child -> child.concurrency(16));
        park(60, 1, 1);
        connections = poolSize;

        requeue(TIMEOUT, 2 * SECOND);

        assertHealthyEventsWaitAtMost(5 * SECOND);
        assertEverythingArrives();
    }

    @ParameterizedTest
    @CsvSource({"1, true", "4, true", "1, false", "4, false"})
    void a_repartition_does_not_wait_for_requeued_events(int threads, boolean timesOut) {
        start(child -> child.concurrency(threads));
        park(40, 3, 1);
        requeue(timesOut ? TIMEOUT : Outcome.applied(), 2 * SECOND);
        pass(5 * SECOND);

        nodes.get(0).repartition("assets", 3);
        appendToSuspects(40, 1);

        assertHealthyEventsWaitAtMost(8 * SECOND);
        assertEverythingArrives();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_repartition_does_not_wait_for_last_events_that_time_out(boolean hasSchedule) {
        start(child -> hasSchedule ? child.retrySchedule(Duration.ofSeconds(30)) : child);
        suspectOutcome = TIMEOUT;
        appendToSuspects(5, 1);
        pass(2 * SECOND);

        nodes.get(0).repartition("assets", 3);
        appendToSuspects(5, 1);

        assertHealthyEventsWaitAtMost(10 * SECOND);
        assertEverythingArrives();
    }

    private void start(UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        for (int i = 0; i < 2; i++) {
            CoroutineProcess process = scheduler.newProcess();
            nodes.add(
                    Fanout.builder(withPool(Storage.of(database.connect(process)))
                                    .asStore())
                            .settings(settings)
                            .stream("assets", stream -> stream.entities("asset").partitions(1))
                            .child(
                                    CHILD,
                                    child -> options.apply(
                                            child.of("assets").projection(event -> handle(process, event))))
                            .build());
        }
        nodes.forEach(Fanout::start);
        pass(3 * SECOND);
    }

    private Storage<MemoryTransaction> withPool(Storage<MemoryTransaction> store) {
        return Parts.withPoolUsage(store, pool);
    }

    private Outcome handle(CoroutineProcess process, Event event) {
        String id = event.entity().id();
        if (connections < 100) {
            borrow.run();
        }
        if (!running.add(id) || event.version() != applied.getOrDefault(id, 0L) + 1) {
            violations.add(id + "/" + event.version());
        }
        boolean isSuspect = id.startsWith("suspect");
        if (isSuspect && suspectNanos > 0) {
            process.sleep(suspectNanos);
        }
        running.remove(id);
        Outcome outcome = isSuspect ? suspectOutcome : Outcome.applied();
        if (outcome.acknowledged()) {
            applied.put(id, event.version());
            appliedAt.put(id, scheduler.now());
        }
        return outcome;
    }

    private void park(int entities, int events, int size) {
        for (int i = 0; i < events; i++) {
            appendToSuspects(entities, size);
        }
        for (int i = 0; i < 100 && parked() < entities; i++) {
            pass(3 * SECOND);
        }
        assertThat(parked()).isEqualTo(entities);
    }

    private int parked() {
        return nodes.get(0).children().parked(CHILD, 1_000).size();
    }

    private void requeue(Outcome outcome, long nanos) {
        suspectOutcome = outcome;
        suspectNanos = nanos;
        nodes.get(0).children().requeue(CHILD);
    }

    private void appendToSuspects(int entities, int size) {
        for (int i = 0; i < entities; i++) {
            append("suspect" + i, size);
        }
    }

    private void append(String id, int size) {
        try (MemoryTransaction tx = database.begin()) {
            nodes.get(0).append(tx, Append.to("asset", id).event("changed", Map.of("text", "x".repeat(size))));
            tx.commit();
        }
        appended.merge(id, 1L, Long::sum);
    }

    private void assertHealthyEventsWaitAtMost(long limit) {
        Map<String, Long> arrivals = new HashMap<>();
        for (int i = 0; i < 40; i++) {
            append("healthy" + i, 1);
            arrivals.put("healthy" + i, scheduler.now());
            pass(SECOND);
        }
        pass(limit);
        long longest = arrivals.entrySet().stream()
                .mapToLong(arrival -> appliedAt.getOrDefault(arrival.getKey(), scheduler.now()) - arrival.getValue())
                .max()
                .orElseThrow();
        assertThat(Duration.ofNanos(longest)).as("the longest wait").isLessThanOrEqualTo(Duration.ofNanos(limit));
    }

    private void assertEverythingArrives() {
        suspectOutcome = Outcome.applied();
        suspectNanos = 0;
        scheduler.await(world, 3 * MINUTE, () -> applied.equals(appended));
        pass(2 * SECOND);
        assertThat(applied).isEqualTo(appended);
        assertThat(violations).as("calls that overlap, repeat or overtake").isEmpty();
        assertThat(parked()).isZero();
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> scheduler.failure() != null);
        assertThat(scheduler.failure()).isNull();
    }
}
