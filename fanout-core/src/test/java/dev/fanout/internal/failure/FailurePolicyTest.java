// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.fanout.ChildSpec;
import dev.fanout.CodecException;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.runtime.FailureText;
import java.io.IOException;
import java.net.ConnectException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class FailurePolicyTest {

    private static final ChildSpec<Void> CHILD = ChildSpec.named("mails");

    private enum Fate {
        PARKED_AT_ONCE,
        RETRIED_FOR_DAYS
    }

    private static Fate fate(ChildSpec<?> child, Throwable failure) {
        FailurePolicy policy = FailurePolicy.of(child, Settings.defaults());
        if (policy.isPermanent(Outcome.failed(failure))) {
            return Fate.PARKED_AT_ONCE;
        }
        assertThat(policy.isRetriedAutomatically(Outcome.failed(failure))).isTrue();
        return Fate.RETRIED_FOR_DAYS;
    }

    @Test
    void a_listed_class_matches_subclasses_and_causes_and_precedes_the_rules() {
        ChildSpec<?> child = CHILD.retryOn(IllegalArgumentException.class).noRetryOn(IOException.class);

        assertThat(fate(child, new CompletionException(new NumberFormatException())))
                .isEqualTo(Fate.RETRIED_FOR_DAYS);
        assertThat(fate(child, new CompletionException(new ConnectException()))).isEqualTo(Fate.PARKED_AT_ONCE);
        assertThat(fate(child, new IllegalStateException())).isEqualTo(Fate.RETRIED_FOR_DAYS);
    }

    @Test
    void the_more_specific_class_wins_and_otherwise_the_outer_exception() {
        ChildSpec<?> child = CHILD.retryOn(Exception.class, NumberFormatException.class, IOException.class)
                .noRetryOn(IllegalArgumentException.class);

        assertThat(fate(child, new RuntimeException(new IllegalArgumentException())))
                .isEqualTo(Fate.PARKED_AT_ONCE);
        assertThat(fate(child, new IllegalArgumentException(new NumberFormatException())))
                .isEqualTo(Fate.RETRIED_FOR_DAYS);
        assertThat(fate(child, new IOException(new IllegalArgumentException()))).isEqualTo(Fate.RETRIED_FOR_DAYS);
        assertThat(fate(child, new IllegalArgumentException(new IOException()))).isEqualTo(Fate.PARKED_AT_ONCE);
    }

    @Test
    void a_checked_exception_is_more_specific_than_its_wrapper() {
        ChildSpec<?> child = CHILD.retryOn(RuntimeException.class).noRetryOn(IOException.class);

        assertThat(fate(child, new RuntimeException(new IOException()))).isEqualTo(Fate.PARKED_AT_ONCE);
    }

    @Test
    void an_undecodable_payload_is_retried_unless_it_is_listed() {
        CodecException undecodable = new CodecException("truncated", new IOException());

        assertThat(fate(CHILD, undecodable)).isEqualTo(Fate.RETRIED_FOR_DAYS);
        assertThat(fate(CHILD.retryOn(Exception.class).noRetryOn(CodecException.class), undecodable))
                .isEqualTo(Fate.PARKED_AT_ONCE);
    }

    @Test
    void the_lists_change_neither_a_declared_outage_nor_a_request_to_park() {
        assertThat(fate(CHILD.noRetryOn(Exception.class), new OutageException("down", null)))
                .isEqualTo(Fate.RETRIED_FOR_DAYS);
        assertThat(FailurePolicy.of(CHILD.retryOn(Throwable.class), Settings.defaults())
                        .isPermanent(Outcome.park("no")))
                .isTrue();
    }

    @Test
    void a_retried_class_does_not_suggest_an_outage() {
        FailurePolicy policy = FailurePolicy.of(CHILD.retryOn(IllegalStateException.class), Settings.defaults());

        assertThat(policy.suggestsOutage(Outcome.failed(new IllegalStateException())))
                .isFalse();
        assertThat(policy.suggestsOutage(Outcome.failed(new ConnectException())))
                .isTrue();
    }

    @Test
    void an_item_waits_in_its_place_for_about_three_days() {
        List<Duration> schedule = List.of(Duration.ofMinutes(1), Duration.ofHours(1));
        FailurePolicy policy = FailurePolicy.of(CHILD, Settings.defaults().retrySchedule(schedule));

        assertThat(policy.intervalInPlace(0)).contains(Duration.ofMinutes(1));
        assertThat(policy.intervalInPlace(70)).contains(Duration.ofHours(1));
        assertThat(policy.intervalInPlace(75)).isEmpty();
    }

    @Test
    void a_child_can_opt_out_of_the_schedule_of_the_process() {
        Settings settings = Settings.defaults().retrySchedule(List.of(Duration.ofHours(1)));
        FailurePolicy optedOut = FailurePolicy.of(CHILD.inheritRetrySchedule(false), settings);

        assertThat(FailurePolicy.of(CHILD, settings).schedule()).containsExactly(Duration.ofHours(1));
        assertThat(optedOut).isEqualTo(FailurePolicy.of(CHILD, Settings.defaults()));
    }

    @Test
    void a_class_in_both_lists_is_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> CHILD.retryOn(IOException.class).noRetryOn(IOException.class))
                .withMessageContaining("java.io.IOException in both retryOn and noRetryOn");
    }

    @Test
    void a_call_that_timed_out_while_its_transaction_was_idle_is_no_failure_of_the_database() {
        FailurePolicy policy = FailurePolicy.of(CHILD, Settings.defaults());
        SQLException idle = new SQLException("idle in transaction", "25P03");

        assertThat(policy.databaseState(Outcome.failed(idle))).isEqualTo("25P03");
        assertThat(policy.databaseState(Outcome.failed(new HandlerTimeoutException(Duration.ofSeconds(1), idle))))
                .isNull();
    }

    static final class ProductUnavailableException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    @Test
    void the_stored_text_names_the_rule_and_keeps_its_first_line() {
        Throwable failure = new ProductUnavailableException();
        String stored = FailurePolicy.describe(Outcome.failed(failure));

        assertThat(FailureText.firstLine(stored)).isEqualTo(failure.toString());
        assertThat(FailureText.withoutChain(stored)).isEqualTo(failure.toString());
        assertThat(FailureText.statusLine(stored)).isEqualTo(failure + " [transient: class name contains Unavailable]");
        assertThat(FailurePolicy.of(CHILD.retryOn(Exception.class), Settings.defaults())
                        .explain(Outcome.failed(failure)))
                .endsWith("rule: class name contains Unavailable");
        assertThat(FailurePolicy.of(CHILD.noRetryOn(Exception.class), Settings.defaults())
                        .explain(Outcome.failed(failure)))
                .doesNotContain("Transient by rule");
    }
}
