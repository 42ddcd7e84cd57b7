// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * One rebuild of a child, as it is at one moment; once it is over, its report.
 *
 * @param child the child's name
 * @param form how it is rebuilt
 * @param state where it is
 * @param examined how many events of the history were looked at; may exceed {@code total} by some that were appended since
 * @param total how many there were when it began; those appended since come by the child's stream
 * @param applied how many took effect in the derived store; may lack those of a page that a fault interrupted
 * @param parked how many entities are set aside at the moment; {@link Children#parked(String)} lists them
 * @param cause what was said of the one that is parked longest; or why the store can't be emptied, which is tried again; or what a
 *     drill has found to differ
 * @param elapsed how long it has taken so far
 * @param ended when it ended, by the database's clock; empty while it goes on
 */
public record Rebuild(
        String child,
        Form form,
        State state,
        long examined,
        long total,
        long applied,
        long parked,
        Optional<String> cause,
        Duration elapsed,
        Optional<Instant> ended) {

    /** How a child is rebuilt. */
    public enum Form {
        /** Its store is emptied, and filled again. Until then it holds less than it should. */
        IN_PLACE,
        /** A second copy of its store is filled while the first one serves, and then takes its place. */
        BESIDE,
        /** A second copy of its store is filled, compared with the first one, and dropped ({@link Inspectable}). */
        DRILL
    }

    /** Where a rebuild is. */
    public enum State {
        /** Everything that was delivering to the store ends, and the store is emptied. */
        EMPTYING,
        /** The store gets its events from the history, entity by entity in the order of their versions. */
        FILLING,
        /** A copy is held against the one that serves, entity by entity. */
        COMPARING,
        /** A copy that serves no longer, or was never finished, is dropped. */
        DROPPING,
        /** The child is what its history says, but for what is parked. */
        DONE,
        /** Somebody has called it off. */
        CANCELLED;

        /**
         * Returns whether nothing follows.
         *
         * @return true for the last states
         */
        public boolean isOver() {
            return this == DONE || this == CANCELLED;
        }
    }

    /**
     * Returns how far it is.
     *
     * @return done and total, rate and remaining time
     */
    public Progress progress() {
        return new Progress(child, examined, state == State.DONE ? examined : total, elapsed, state.isOver());
    }

    /** Returns one line for people. */
    @Override
    public String toString() {
        return progress() + ", " + state + " " + form + ", applied " + applied + ", parked " + parked
                + cause.map(why -> " (" + why + ")").orElse("");
    }
}
