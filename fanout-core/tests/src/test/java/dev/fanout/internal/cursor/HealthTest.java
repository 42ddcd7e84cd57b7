// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HealthTest {

    private final Health health = new Health();

    @Test
    void a_call_speaks_against_the_events_that_had_failed_before_it_began_whatever_fails_meanwhile() {
        long earlier = health.alarm();
        long begun = health.alarms();
        long meanwhile = health.alarm();
        health.succeeded(begun);

        assertThat(health.isAtFault(earlier)).isTrue();
        assertThat(health.isAtFault(meanwhile)).isFalse();
        assertThat(health.isAtFault(earlier)).as("while the store is suspect").isFalse();
    }
}
