// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * A snapshot of a child's rebuild, or its final report.
 *
 * @param child the child's name
 * @param form the kind of rebuild
 * @param state the current phase
 * @param examined the number of history events read, including those of other streams; may exceed {@code total} because of later appends
 * @param total the number of history events of all streams at the start; later events arrive through the child's stream
 * @param applied the number of events applied to the derived store; may omit those of a page that a failure interrupted
 * @param parked the number of currently parked entities; {@link Children#parked(String)} lists them
 * @param cause the failure of the longest-parked entity, the reason why emptying the store is being retried, the reason
 *     why a blue/green rebuild does not switch, the difference that a drill found, what a finished rebuild
 *     may lack because of pruning, or that it was unordered although the child receives events in append order
 * @param elapsed the time since the start
 * @param ended the end time, by the database's clock; empty while the rebuild runs
 * @param ignoredAppends the number of appends that were {@linkplain Appended#ignored() ignored} for its replayed events, in
 *     transactions that committed; since 0.13
 * @param tables the row counts of a blue/green rebuild of a Spring handler that names its tables; empty until the backfill
 *     has ended, and for any other rebuild; since 0.13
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
        Optional<Instant> ended,
        long ignoredAppends,
        List<Table> tables) {

    /** Copies the list. */
    public Rebuild {
        tables = List.copyOf(tables);
    }

    /**
     * The row counts of a table and its copy. Once the rows are replaced, these are the rows that were deleted and inserted.
     *
     * @param name the name as the handler declares it
     * @param liveRows the number of rows that readers saw before the switch
     * @param copyRows the number of rows that the rebuild has produced
     * @since 0.13.0
     */
    public record Table(String name, long liveRows, long copyRows) {

        /** Returns the name and both counts. */
        @Override
        public String toString() {
            return name + " has " + liveRows + " live rows and " + copyRows + " in its copy";
        }
    }

    /** How a child is rebuilt. */
    public enum Form {
        /** The store is emptied and backfilled. It is incomplete until the rebuild ends. */
        IN_PLACE,
        /** Blue/green: a new generation is backfilled while the active one serves reads, and then replaces it. */
        BESIDE,
        /** A new generation is backfilled, compared with the active one, and dropped. See {@link Inspectable}. */
        DRILL
    }

    /** The phase of a rebuild. */
    public enum State {
        /** Running deliveries finish, and the store is emptied. */
        EMPTYING,
        /** The store is backfilled from the history. */
        FILLING,
        /** The new generation is compared with the active one, entity by entity. */
        COMPARING,
        /** A retired or unfinished generation is dropped. */
        DROPPING,
        /** The rebuild is complete. The store matches the history, except for parked entities. */
        DONE,
        /** The rebuild was cancelled. */
        CANCELLED;

        /** {@return whether this state is {@link #DONE} or {@link #CANCELLED}} */
        public boolean isOver() {
            return this == DONE || this == CANCELLED;
        }
    }

    /** {@return the progress of the rebuild} */
    public Progress progress() {
        return new Progress(child, examined, state == State.DONE ? examined : total, elapsed, state.isOver());
    }

    /** Returns a one-line summary. */
    @Override
    public String toString() {
        String phase = state == State.DROPPING ? "removing the unused copy" : state.name();
        phase += " (" + (form == Form.BESIDE ? "blue/green" : form.name().replace('_', ' ')) + ")";
        return progress() + ", " + phase.toLowerCase(Locale.ROOT) + ", applied " + applied + ", parked " + parked
                + (ignoredAppends == 0 ? "" : ", ignored appends " + ignoredAppends)
                + (tables.isEmpty() ? "" : ", tables " + tables)
                + cause.map(why -> " (" + why + ")").orElse("");
    }
}
