// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import static dev.fanout.internal.cursor.Records.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.runtime.Backoff;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.internal.store.LogRecord;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RetryTrackerTest {

    private final RetryTracker retryTracker = new RetryTracker(
            new ChildHealth(),
            Settings.defaults(),
            new Backoff(new TestPlatform(), Duration.ofSeconds(1), Duration.ofSeconds(1)),
            FailurePolicy.DEFAULT);

    /** The heap grew for as long as an outage lasted. */
    @Test
    void an_entity_that_is_held_keeps_no_event_in_memory() {
        WeakReference<LogRecord> record = failed(record(0, 7, 1));
        System.gc();

        assertThat(retryTracker.attempts(7)).isOne();
        assertThat(record.get()).isNull();
    }

    /** An overdue entity may lie beyond the slab. Waking up for it at once would be a busy loop. */
    @Test
    void the_next_wake_up_ignores_entities_whose_backoff_has_already_ended() {
        long now = Duration.ofSeconds(10).toNanos();
        retryTracker.failed(record(9, 7, 1), Outcome.failed(new IOException("down")), 0);
        retryTracker.failed(record(0, 8, 1), Outcome.failed(new IOException("down")), now);

        assertThat(retryTracker.nextRetryIn(now).orElseThrow()).isPositive();
    }

    private WeakReference<LogRecord> failed(LogRecord record) {
        retryTracker.failed(record, Outcome.failed(new IOException("down")), 0);
        return new WeakReference<>(record);
    }
}
