// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the relay's default pause in virtual time, where a publication takes a millisecond. */
@Tag("long")
class RelayPauseTest {

    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final SplittableRandom random = new SplittableRandom(1);
    private final List<Long> commitTimes = new ArrayList<>();
    private final List<Double> delays = new ArrayList<>();
    private final Fanout<MemoryTransaction> fanout =
            instance(Intercepted.store(Storage.of(database.connect(time)), Outbox.class, this::publishSlowly));
    private Duration publicationTime = Duration.ofMillis(1);
    private int publications;

    @BeforeEach
    void start() {
        fanout.start();
        time.pass(Duration.ofSeconds(5));
    }

    @ParameterizedTest(name = "{0} events a second: {1} publications per event, p50 {2} ms, p99 {3} ms")
    @CsvSource({"50, 1, 1, 2", "100, 1, 1, 2", "400, 0.42, 4.3, 7", "2000, 0.03, 15, 27"})
    void poisson_arrivals_share_publications_only_under_traffic(
            int rate, double publicationsPerEvent, double p50, double p99) {
        DoubleSupplier gap = () -> random.nextExponential() / rate;
        appendAtIntervals(rate, gap);

        appendAtIntervals(2_000, gap);

        assertThat(publications / 2_000.0).isLessThanOrEqualTo(publicationsPerEvent);
        assertThat(delay(0.5)).isLessThanOrEqualTo(p50);
        assertThat(delay(0.99)).isLessThanOrEqualTo(p99);
    }

    /** Most publications have one commit at this rate, although no writer waits for its event. */
    @Test
    void a_slow_server_keeps_the_pause_at_100_events_a_second() {
        publicationTime = Duration.ofMillis(2);
        DoubleSupplier gap = () -> random.nextExponential() / 100;
        appendAtIntervals(100, gap);

        appendAtIntervals(2_000, gap);

        assertThat(publications / 2_000.0).isLessThanOrEqualTo(0.76);
    }

    @ParameterizedTest(name = "with awaitApplied: {0}")
    @ValueSource(booleans = {true, false})
    void a_writer_that_waits_for_each_event_is_rarely_delayed(boolean awaitApplied) {
        appendAndWait(fanout, 600, awaitApplied);

        assertThat(delay(0.98)).isEqualTo(1);
    }

    /** Evenly spaced commits never share a publication unless the relay pauses. */
    @Test
    void the_pause_returns_when_the_writer_no_longer_waits() {
        appendAndWait(fanout, 200, false);
        appendAtIntervals(1_000, () -> 0.0025);

        appendAtIntervals(400, () -> 0.0025);

        assertThat(publications).isLessThan(200);
    }

    @ParameterizedTest(name = "from another process: {0}")
    @ValueSource(booleans = {false, true})
    void await_applied_ends_the_pause(boolean remote) {
        Fanout<MemoryTransaction> caller = remote ? instance(Storage.of(database.connect(time.another()))) : fanout;
        appendAndWait(caller, 1, true);
        appendAtIntervals(400, () -> 0.0025);

        for (int i = 0; i < 20; i++) {
            appendAtIntervals(10, () -> random.nextExponential() / 400);
            delays.clear();

            appendAndWait(caller, 1, true);

            assertThat(delays).containsExactly(1.0);
        }
    }

    @Test
    void the_first_event_after_traffic_has_ended_is_published_at_once() {
        appendAtIntervals(400, () -> 0.0025);
        time.pass(Duration.ofMillis(300));

        appendAtIntervals(1, () -> 0);

        assertThat(delays).containsExactly(1.0);
    }

    /** Appends on timers, so that commits also occur during a publication. Restarts the measurements. */
    private void appendAtIntervals(int events, DoubleSupplier seconds) {
        publications = 0;
        delays.clear();
        long due = 0;
        for (int i = 0; i < events; i++) {
            due += (long) (seconds.getAsDouble() * 1e9);
            time.schedule(Duration.ofNanos(due), () -> append(fanout));
        }
        time.passUntil(() -> delays.size() == events, PATIENCE.plusNanos(due));
    }

    private void appendAndWait(Fanout<MemoryTransaction> writer, int events, boolean awaitApplied) {
        for (int i = 0; i < events; i++) {
            int handled = delays.size();
            time.pass(Duration.ofNanos(500_000));
            Appended appended = append(writer);
            if (awaitApplied) {
                assertThat(writer.awaitApplied("search", appended, PATIENCE)).isEqualTo(Applied.APPLIED);
            }
            time.passUntil(() -> delays.size() > handled, PATIENCE);
        }
    }

    private Appended append(Fanout<MemoryTransaction> writer) {
        Appended appended;
        try (MemoryTransaction tx = database.begin()) {
            appended = writer.append(tx, Append.to("asset", "1").event("changed", null));
            tx.commit();
        }
        commitTimes.add(time.nanoTime());
        writer.committed();
        return appended;
    }

    /** Returns a quantile of the milliseconds from commit to handler. */
    private double delay(double quantile) {
        return delays.stream().sorted().toList().get((int) (quantile * delays.size()));
    }

    private Outcome handle(Event event) {
        delays.add((time.nanoTime() - commitTimes.get((int) event.version() - 1)) / 1e6);
        return Outcome.applied();
    }

    private Object publishSlowly(Intercepted.Call call) throws Throwable {
        Object result = call.proceed();
        if (result instanceof Outbox.Publication publication
                && !publication.placed().isEmpty()) {
            publications++;
            time.pass(publicationTime);
        }
        return result;
    }

    private Fanout<MemoryTransaction> instance(Storage<MemoryTransaction> store) {
        return Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(this::handle))
                .build();
    }
}
