// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.bridge.ParkedOutlook;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.RetryState;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ParkedOutlooksTest {

    private static final Instant NOW = Instant.parse("2030-01-01T00:00:00Z");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # limit | facts | failures | retries | what follows | attempt at stake
            3 | fallback retryable automatic         | 1 | 1  | attempt 1 of 3, next retry in 10s, then the fallback | 2 of 3.
            3 | retryable automatic                  | 2 | 2  | attempt 2 of 3, next retry in 20s, then it stays parked | 3 of 3, and the event stays parked.
            3 | fallback retryable declared          | 2 | 9  | attempt 2 of 3, next retry in 2h, then the fallback | 3 of 3, and the event goes to the fallback.
            3 | fallback retryable automatic         | 0 | 0  | no attempt of 3 has counted, next retry in 5s | 1 of 3.
            3 | fallback retryable automatic         | 0 | 55 | fanout has given up | 1 of 3.
            3 | fallback retryable automatic         | 3 | 2  | the attempts are used up, the fallback runs now |
            3 | fallback                             | 1 | 0  | the attempts are used up, the fallback runs now |
            3 | fallback handed retryable automatic  | 4 | 0  | the attempts are used up, the fallback runs in 5s |
            3 | fallback handed retryable automatic  | 9 | 55 | fanout has given up on the fallback |
            3 | none                                 | 3 | 2  | fanout has given up after 3 attempts |
            3 | requeue                              | 4 | 0  | attempt 4, next retry now |
            0 | retryable automatic                  | 7 | 3  | attempt 7, next retry in 45s |
            0 | retryable automatic paused           | 7 | 3  | attempt 7, next retry after a resume |
            0 | retryable automatic                  | 60 | 55 | fanout has given up after 60 attempts |
            0 | retryable automatic stale            | 7 | 3  | fanout has given up after 7 attempts |
            0 | retryable declared stale             | 7 | 0  | attempt 7, next retry now |
            0 | retryable declared                   | 5 | 0  | attempt 5, next retry in 10m |
            0 | declared                             | 1 | 0  | fanout has given up after 1 attempt |
            0 | retryable                            | 5 | 0  | fanout has given up after 5 attempts |
            0 | retryable unknown                    | 5 | 0  | retried only if the handler declares a retrySchedule |
            0 | retryable automatic discard          | 5 | 0  | the discard is requested |
            0 | awaits                               | 0 | 0  | waits for a node that accepts the event |
            """)
    void says_what_follows(int limit, String facts, int failures, int retries, String expected, String atStake) {
        List<Duration> schedule =
                facts.contains("declared") ? List.of(Duration.ofMinutes(10), Duration.ofHours(2)) : List.of();
        Action request = facts.contains("requeue") ? Action.REQUEUE : facts.contains("discard") ? Action.DISCARD : null;
        ParkedOutlooks rules = new ParkedOutlooks(
                new AttemptLimit(limit, facts.contains("fallback")),
                facts.contains("unknown") ? null : schedule,
                facts.contains("paused"),
                NOW);

        ParkedOutlook outlook = rules.of(new RetryState(
                failures,
                facts.contains("handed"),
                facts.contains("retryable"),
                facts.contains("automatic"),
                facts.contains("awaits"),
                retries,
                NOW.minus(facts.contains("stale") ? Duration.ofDays(8) : Duration.ofMillis(200)),
                request));

        assertThat(outlook.describe()).isEqualTo(expected);
        assertThat(outlook.nextRetryAt().isPresent())
                .isEqualTo(expected.contains("next retry") || expected.contains("runs"));
        assertThat(outlook.warning())
                .isEqualTo(atStake == null ? "" : "If it fails again, this uses up attempt " + atStake);
    }

    @Test
    void a_requeue_of_several_entities_has_a_warning_only_with_a_limit() {
        assertThat(new ParkedOutlooks(AttemptLimit.NONE, List.of(), false, NOW).warning())
                .isEmpty();
        assertThat(new ParkedOutlooks(new AttemptLimit(3, true), List.of(), false, NOW).warning())
                .contains("one of its 3 attempts", "goes to the fallback");
    }
}
