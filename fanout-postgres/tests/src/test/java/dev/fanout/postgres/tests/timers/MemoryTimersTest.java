// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.AppendRecorder;
import dev.fanout.testkit.TestTime;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class MemoryTimersTest extends TimersContract<MemoryTransaction> {

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final SteppingClock clock = SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z"));
    private final MemoryDatabase database = MemoryDatabase.create(clock);

    @Override
    Storage<MemoryTransaction> store() {
        return Storage.of(database.connect(time.another()));
    }

    @Override
    Instant now() {
        return clock.instant();
    }

    @Override
    void until(BooleanSupplier condition) {
        assertThat(time.passUntil(condition, Duration.ofMinutes(1))).isLessThanOrEqualTo(Duration.ofMinutes(1));
    }

    /** Follows {@link TestTime#advance}, which waits in real time. */
    @Override
    Status advance(Duration by, Fanout<MemoryTransaction> fanout) {
        time.pass(Duration.ofSeconds(3));
        fanout.stop(Duration.ofSeconds(30));
        database.advanceTime(by);
        fanout.start();
        time.pass(Duration.ofSeconds(3));
        return fanout.status();
    }

    @Test
    void test_time_fires_a_timer_on_a_store_with_threads() throws Exception {
        Fanout<MemoryTransaction> fanout =
                started(Fanout.builder(database.connect()).stream("orders", s -> s.entities("order")));
        schedule(fanout, "expire", Duration.ofHours(1), event(ORDER, "expired"));

        TestTime.advance(Duration.ofHours(1), fanout);

        assertThat(types(fanout, ORDER)).containsExactly("expired");
    }

    @Test
    void a_timer_that_no_node_fires_shows_as_overdue() throws Exception {
        Fanout<MemoryTransaction> fanout = built(orders());
        schedule(fanout, "expire", Duration.ofDays(-1), event(ORDER, "expired"));
        assertThat(fanout.status().problems()).isEmpty();

        database.advanceTime(Duration.ofMinutes(2));

        assertThat(fanout.status().problems()).extracting(Status.Problem::kind).containsExactly("timers_overdue");
    }

    @Test
    void advancing_past_a_timer_does_not_make_it_overdue() throws Exception {
        Fanout<MemoryTransaction> fanout = built(orders());
        schedule(fanout, "expire", Duration.ofHours(1), event(ORDER, "expired"));

        database.advanceTime(Duration.ofDays(1));

        assertThat(database.dueTimers()).isOne();
        assertThat(fanout.status().problems()).isEmpty();
    }

    @Test
    void the_recorder_lists_timers() {
        AppendRecorder<Object> recorder = AppendRecorder.create();
        try (Fanout<Object> fanout = Fanout.builder(recorder).stream("orders", s -> s.entities("order"))
                .build()) {
            fanout.schedule(this, "kept", Instant.EPOCH, event(ORDER, "expired"));
            fanout.schedule(this, "cancelled", Instant.EPOCH, event(ORDER, "expired"));

            assertThat(fanout.cancel(this, "cancelled")).isTrue();
            assertThat(recorder.timers()).isEqualTo(Map.of("kept", Instant.EPOCH));
        }
    }
}
