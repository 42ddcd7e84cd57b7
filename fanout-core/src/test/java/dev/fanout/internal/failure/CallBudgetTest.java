// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.internal.failure.CallBudget.Evidence;
import dev.fanout.internal.failure.CallBudget.Turn;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CallBudgetTest {

    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    @Test
    void after_a_retry_that_timed_out_retries_wait_only_while_new_events_keep_arriving() {
        CallBudget budget = new CallBudget(1, Settings.defaults(), 0);
        budget.started(Turn.RETRY, 1, 0);
        budget.ended(Turn.RETRY, 1, Evidence.FAILURE, true, 0, MINUTE);
        budget.started(Turn.FIRST_ATTEMPT, 1, MINUTE);
        budget.ended(Turn.FIRST_ATTEMPT, 1, Evidence.SUCCESS, false, MINUTE, MINUTE);

        assertThat(budget.next(false, true, 2 * MINUTE - 1)).isEqualTo(Turn.WAIT);
        assertThat(budget.nextTurnIn(false, true, MINUTE)).isEqualTo(MINUTE);
        assertThat(budget.next(false, true, 2 * MINUTE)).isEqualTo(Turn.RETRY);
        assertThat(budget.next(true, true, 2 * MINUTE)).isEqualTo(Turn.FIRST_ATTEMPT);
    }

    @Test
    void a_retry_takes_an_idle_thread_beside_long_ones_but_rarely_after_one_has_hung() {
        long second = Duration.ofSeconds(1).toNanos();
        CallBudget lending = new CallBudget(8, Settings.defaults(), 0);
        lending.lendIdleThreads();
        lending.started(Turn.RETRY, 1, 0);
        lending.started(Turn.RETRY, 1, 0);

        assertThat(lending.next(false, true, 1)).isEqualTo(Turn.WAIT);
        assertThat(lending.next(true, true, second)).isEqualTo(Turn.FIRST_ATTEMPT);
        assertThat(lending.next(false, true, second)).isEqualTo(Turn.RETRY);
        lending.started(Turn.RETRY, 1, second);
        lending.ended(Turn.RETRY, 1, Evidence.FAILURE, false, second, 3 * second);
        assertThat(lending.nextTurnIn(false, true, 3 * second)).isEqualTo(58 * second);
    }
}
