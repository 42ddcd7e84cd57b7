// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import static dev.fanout.internal.cursor.Records.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class DeliveryResultTest {

    private static final List<Event> TWO =
            List.of(record(0, 1, 1).event(), record(1, 1, 2).event());

    @Test
    void an_event_without_an_outcome_is_a_failure_that_says_what_to_do() {
        DeliveryResult one = DeliveryResult.of(TWO, List.of(Outcome.applied()));
        assertThat(one.acknowledged()).isEqualTo(1);
        assertThat(one.failure())
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.cause())
                                .hasMessageContaining("returned 1 outcome(s)")
                                .hasMessageContaining("return one outcome for each event"));
        assertThat(DeliveryResult.of(TWO, Arrays.asList(null, Outcome.applied()))
                        .acknowledged())
                .isZero();
        assertThat(DeliveryResult.of(TWO, null).acknowledged()).isZero();
    }

    @Test
    void outcomes_end_with_the_first_refusal() {
        DeliveryResult deliveryResult = DeliveryResult.of(TWO, List.of(Outcome.park("odd"), Outcome.applied()));
        assertThat(deliveryResult.acknowledged()).isZero();
        assertThat(deliveryResult.outcomes()).hasSize(1);
    }

    @Test
    void an_exception_whose_text_fails_itself_is_told_by_its_class() {
        Outcome refusal = Outcome.failed(new Unspeakable());
        assertThat(FailurePolicy.describe(refusal)).startsWith(Unspeakable.class.getName());
    }

    @Test
    void causes_that_go_in_circles_have_an_end() {
        Exception one = new Exception("one");
        Exception two = new Exception("two", one);
        one.initCause(two);

        assertThat(FailurePolicy.of(ChildSpec.named("view").noRetryOn(CodecException.class), Settings.defaults())
                        .isPermanent(Outcome.failed(one)))
                .isFalse();
        assertThat(FailurePolicy.of(ChildSpec.named("view").noRetryOn(CodecException.class), Settings.defaults())
                        .isPermanent(Outcome.failed(new Exception(new CodecException("odd", one)))))
                .isTrue();
        assertThat(FailurePolicy.describe(Outcome.failed(one)))
                .startsWith("java.lang.Exception: two (wrapped in java.lang.Exception: one)");
    }

    @Test
    void causes_that_never_end_or_fail_themselves_are_no_unreadable_payload() {
        assertThat(FailurePolicy.of(ChildSpec.named("view").noRetryOn(CodecException.class), Settings.defaults())
                        .isPermanent(Outcome.failed(new Endless())))
                .isFalse();
        assertThat(FailurePolicy.of(ChildSpec.named("view").noRetryOn(CodecException.class), Settings.defaults())
                        .isPermanent(Outcome.failed(new Unspeakable())))
                .isFalse();
    }

    private static final class Endless extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public synchronized Throwable getCause() {
            return new Endless();
        }
    }

    private static final class Unspeakable extends RuntimeException {
        private static final long serialVersionUID = 1L;

        @Override
        public String getMessage() {
            throw new IllegalStateException("no text");
        }

        @Override
        public synchronized Throwable getCause() {
            throw new IllegalStateException("no cause");
        }
    }
}
