// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WarningThrottleKeysTest {

    @Test
    void an_outage_logs_each_event_once_a_minute_and_at_most_fifty() {
        AtomicLong now = new AtomicLong();
        WarningThrottle throttle = new WarningThrottle(now::get);

        assertThat(IntStream.range(0, 1_000).map(i -> i / 2).filter(event -> throttle.admitsOnce("mail", event)))
                .hasSize(50)
                .doesNotHaveDuplicates();
        assertThat(throttle.admitsOnce("search", 0)).isTrue();
        now.set(Duration.ofMinutes(1).toNanos());
        assertThat(throttle.admitsOnce("mail", 499)).isTrue();
    }
}
