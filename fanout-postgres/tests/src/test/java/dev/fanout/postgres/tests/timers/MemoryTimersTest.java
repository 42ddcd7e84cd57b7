// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.spi.Store;
import dev.fanout.testkit.AppendRecorder;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MemoryTimersTest extends TimersContract<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Store<MemoryTransaction> store() {
        return database.connect();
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
