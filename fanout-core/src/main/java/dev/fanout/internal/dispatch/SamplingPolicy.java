// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.dispatch;

import dev.fanout.internal.failure.CallBudget;
import java.time.Duration;

/**
 * Decides when every second call takes a sample from further on in the log. Oldest entities that all fail may share one dead
 * endpoint, and the back-off would need hours to pass thousands of them. A sample breaks the order across entities, so an ordered
 * child takes samples only when the failures have held other events up for five seconds. A read model waits once more
 * after its first success, which often suffices to pass the failures in order. The dispatcher's lock guards the changes.
 */
final class SamplingPolicy {

    private static final int FAILURES_IN_A_ROW = 8;
    private static final long ORDERED_DELAY_NANOS = Duration.ofSeconds(5).toNanos();

    private final Dispatcher.Target target;
    private final CallBudget budget;
    private int failures;

    /** The last of those failures, during which other events have waited without a break. */
    private int blockingFailures;

    private long blockingSince;
    private long lastFailure;
    private int waitsLeft;
    private volatile boolean active;

    SamplingPolicy(Dispatcher.Target target, CallBudget budget) {
        this.target = target;
        this.budget = budget;
    }

    void reset() {
        failures = 0;
        blockingFailures = 0;
        active = false;
    }

    boolean isActive() {
        return active;
    }

    /** Returns whether samples are due, apart from the delay. Other tenants' events can be read meanwhile, and keep their order. */
    boolean isWaiting() {
        return !active && failures >= FAILURES_IN_A_ROW;
    }

    /** Records the end of a call. It has neither {@code succeeded} nor {@code failed} if it says nothing about the target. */
    void ended(Call call, boolean succeeded, boolean failed, boolean othersWait, long now) {
        boolean isOldest = call.kind == Call.Kind.OLDEST;
        failures = !isOldest ? failures : succeeded ? 0 : failures + (failed ? 1 : 0);
        if (!target.ordered()) {
            active = failures >= FAILURES_IN_A_ROW;
            return;
        }
        if (succeeded && call.kind == Call.Kind.SAMPLE) {
            budget.ruleOutOutage();
        }
        if (!othersWait || (succeeded && (isOldest || waitsLeft > 0))) {
            blockingFailures = 0;
            active = false;
        } else if (isOldest && failed) {
            boolean blocks = blockingFailures++ > 0;
            blockingSince = blocks ? blockingSince : call.begun;
            boolean isNewRun = !blocks && (lastFailure == 0 || call.begun - lastFailure >= ORDERED_DELAY_NANOS);
            waitsLeft = !isNewRun ? waitsLeft : target.rollsBack() ? 2 : 1;
            lastFailure = now;
            if (isWaiting() && (waitsLeft == 0 || now - blockingSince >= ORDERED_DELAY_NANOS)) {
                active = true;
                budget.discount(Math.max(0, blockingFailures - FAILURES_IN_A_ROW));
                waitsLeft = Math.max(0, waitsLeft - 1);
            }
        }
    }
}
