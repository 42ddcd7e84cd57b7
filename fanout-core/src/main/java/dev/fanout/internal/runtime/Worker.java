// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import java.time.Duration;

/**
 * A state machine that does one bounded step at a time and says when it wants the next. Its steps never overlap, and
 * each sees what the one before wrote, so a worker needs no locks for its own state.
 */
public interface Worker {

    /**
     * Does one step.
     *
     * @return when to do the next
     * @throws Exception anything; it is reported, and the next step comes after a pause
     */
    NextStep step() throws Exception;

    /**
     * Says how long to wait after a step that failed.
     *
     * @param backoff the pause that all workers get, longer with each failure
     * @return that, or a shorter one
     */
    default Duration pause(Duration backoff) {
        return backoff;
    }

    /** Does what is left to do behind the last step, before others are told that it was the last. Called again if it throws. */
    default void finish() {}

    /**
     * Names the worker.
     *
     * @return a name for logs, such as {@code lane/0}
     */
    String name();
}
