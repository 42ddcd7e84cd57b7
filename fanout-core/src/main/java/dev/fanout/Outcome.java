// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.Objects;

/**
 * The result of delivering an event to a projection or queue handler. Throwing an exception is equivalent to returning
 * {@link #failed(Throwable)}.
 */
public sealed interface Outcome {

    /** The derived store holds the event's effect. */
    record Done() implements Outcome {
        private static final Done INSTANCE = new Done();
    }

    /**
     * The event is deliberately ignored. It counts as delivered and is reported as skipped.
     *
     * @param why a human-readable reason
     */
    record Skip(String why) implements Outcome {

        /** Checks that there is a reason. */
        public Skip {
            Objects.requireNonNull(why, "why");
        }
    }

    /**
     * The store cannot accept the event now. The event and all later events in its partition wait.
     *
     * @param after the delay, from zero to a year; a projection is retried after at least 10 ms
     */
    record Retry(Duration after) implements Outcome {

        /**
         * Checks the delay.
         *
         * @throws IllegalArgumentException if the delay is negative, or more than 365 days
         */
        public Retry {
            if (Objects.requireNonNull(after, "after").isNegative()) {
                throw new IllegalArgumentException("retry after " + after + ": the time can't be negative");
            }
            Bounds.atMostOneYear("retry after", after);
        }
    }

    /**
     * The event cannot be applied, and a retry would not help. Its entity is parked immediately.
     *
     * @param why a human-readable reason
     */
    record Park(String why) implements Outcome {

        /** Checks that there is a reason. */
        public Park {
            Objects.requireNonNull(why, "why");
        }
    }

    /**
     * This release of the application cannot handle the event. The process leaves the child to other processes.
     *
     * @param why a description of what is unknown
     */
    record Unknown(String why) implements Outcome {

        /** Checks that there is a reason. */
        public Unknown {
            Objects.requireNonNull(why, "why");
        }
    }

    /**
     * Applying the event failed. It is retried with exponential backoff. If it keeps failing while other events
     * succeed, its entity is parked.
     *
     * @param cause the failure
     */
    record Failed(Throwable cause) implements Outcome {

        /** Checks that there is a cause. */
        public Failed {
            Objects.requireNonNull(cause, "cause");
        }
    }

    /**
     * Returns whether the event needs no further delivery.
     *
     * @return true for {@link Done} and {@link Skip}
     */
    default boolean acknowledged() {
        return this instanceof Done || this instanceof Skip;
    }

    /**
     * Reports that the derived store holds the event's effect.
     *
     * @return the outcome
     */
    static Outcome applied() {
        return Done.INSTANCE;
    }

    /**
     * Reports that the event is deliberately ignored.
     *
     * @param why a human-readable reason
     * @return the outcome
     */
    static Outcome skip(String why) {
        return new Skip(why);
    }

    /**
     * Reports that the store cannot accept the event now.
     *
     * @param after the delay before the next attempt, zero or more
     * @return the outcome
     */
    static Outcome retry(Duration after) {
        return new Retry(after);
    }

    /**
     * Reports that the event cannot be applied and that a retry would not help. fanout parks the entity, stores its
     * later events behind this one, and continues with other entities.
     *
     * @param why a human-readable reason
     * @return the outcome
     */
    static Outcome park(String why) {
        return new Park(why);
    }

    /**
     * Reports that this release of the application cannot handle the event, for example because a newer release
     * appended it during a rolling deployment. This process stops running the child until it restarts, and another
     * process resumes at this event. If no process can, the child stops and {@link FanoutListener#unowned} is called. A
     * queue item goes to another consumer.
     *
     * @param why a description of what is unknown, such as the event type
     * @return the outcome
     */
    static Outcome unknown(String why) {
        return new Unknown(why);
    }

    /**
     * Reports that applying the event failed.
     *
     * @param cause the failure
     * @return the outcome
     */
    static Outcome failed(Throwable cause) {
        return new Failed(cause);
    }
}
