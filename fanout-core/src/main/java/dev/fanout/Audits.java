// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Reads and controls the {@linkplain Audit audits} of all processes, through the database. The calling process need not
 * declare them. An audit is stored once a node that declares it has started. A child's audit has the child's name.
 */
public interface Audits {

    /** How an entry is wrong. */
    enum Kind {
        /** The store lacks an expected entry. */
        MISSING,
        /** The entry's content is not the expected one. */
        DIFFERENT,
        /** The store has an entry that it should not have. */
        EXCESS
    }

    /** What an audit is doing. */
    enum State {
        /** A pass is running. */
        RUNNING,
        /** The next pass is not due yet. Recent changes and findings are still checked. */
        IDLE,
        /** The child is detached, or is being rebuilt in place. */
        WAITING,
        /** The source or the store fails; the audit retries. */
        FAILING,
        /** No node has run the audit for a minute. */
        STOPPED
    }

    /**
     * A complete pass.
     *
     * @param number the pass's number, from 1
     * @param startedAt when it started, by the database's clock
     * @param completedAt when it ended
     * @param checked the entries that it has examined: the expected ones, and the excess ones
     * @param skipped those of them that it could not judge, because they kept changing, were parked or were not delivered
     *     in time
     */
    record Pass(long number, Instant startedAt, Instant completedAt, long checked, long skipped) {}

    /**
     * The state of an audit.
     *
     * @param name the audit's name
     * @param shadow whether it audits a store that fanout does not feed
     * @param state what it is doing
     * @param missing the current findings of the kind {@link Kind#MISSING}
     * @param different the current findings of the kind {@link Kind#DIFFERENT}
     * @param excess the current findings of the kind {@link Kind#EXCESS}
     * @param repaired the entries that it has repaired since it was first stored
     * @param progress the entries that the running pass has examined; 0 between passes
     * @param lastPass the last complete pass, or empty if there is none yet
     * @param age the time since the last complete pass ended, or else since the audit was first stored
     * @param error why the audit is {@link State#FAILING}. Like a failure's cause, it can quote the application's data
     * @param repairRefusal why the last repair was refused; empty once there are no findings
     * @param repairable whether it can repair; false if its store is read-only
     */
    record Summary(
            String name,
            boolean shadow,
            State state,
            long missing,
            long different,
            long excess,
            long repaired,
            long progress,
            Optional<Pass> lastPass,
            Duration age,
            Optional<String> error,
            Optional<String> repairRefusal,
            boolean repairable) {

        /** {@return the current findings of all kinds} */
        public long findings() {
            return missing + different + excess;
        }
    }

    /**
     * A confirmed difference. It is removed when a later check finds the entry right, or when its entity is erased. Values
     * are never stored.
     *
     * @param kind how the entry is wrong
     * @param key the store's key of the entry
     * @param entity the entry's entity, or empty if it belongs to none
     * @param fields up to 20 differing fields of a {@link Kind#DIFFERENT} entry, as paths such as {@code $.brand.name} or
     *     {@code $.tags[2]}. The path {@code $} is the whole content. Show them only where payloads may be shown
     * @param foundAt when it was first confirmed, by the database's clock
     */
    record Finding(Kind kind, String key, Optional<EntityRef> entity, List<String> fields, Instant foundAt) {

        /** Copies the list. */
        public Finding {
            fields = List.copyOf(fields);
        }
    }

    /** {@return all stored audits, ordered by name} */
    List<Summary> list();

    /**
     * Reads one audit.
     *
     * @param name the audit's name
     * @return its state, or empty if it is not stored
     */
    Optional<Summary> find(String name);

    /**
     * Reads an audit's findings. It stores up to 10,000, or up to the cap of its repair; the {@link Summary} counts all.
     *
     * @param name the audit's name
     * @param limit the maximum number of findings, at least 1
     * @return the findings, oldest first; none if the audit is not stored
     * @throws IllegalArgumentException if the limit is not positive
     */
    List<Finding> findings(String name, int limit);

    /**
     * Requests a new pass, which replaces a running one and first rechecks the known findings. Returns at once.
     *
     * @param name the audit's name
     * @return a pass number. The request is fulfilled when {@link Summary#lastPass()} has this number or a higher one
     * @throws IllegalArgumentException if the audit is not stored
     */
    long run(String name);

    /**
     * Requests a new pass that ends by repairing its findings, under the rules of {@link Audit#repairUpTo}. Returns at
     * once. An entry that is repaired by a new event stays a finding until the child has applied that event.
     *
     * <p>A long pass repairs the known findings in its first seconds, unless it has more findings than the cap by then.
     *
     * <p>A repair leaves a counter wrong if the audit does not compare that column, and only events before the entity's
     * last one raise it. No problem reports that, so let the audit compare such a column.
     *
     * @param name the audit's name
     * @param cap the most entries to repair, from 1 to {@link Audit#MAX_REPAIRS}
     * @return a pass number, as for {@link #run}
     * @throws IllegalArgumentException if the audit is not stored, or the cap is out of range
     */
    long repair(String name, int cap);

    /**
     * Deletes an audit's state, findings and problems. Use it after removing the audit from the code. A node that still
     * declares the audit stores it again, and starts a new pass.
     *
     * @param name the audit's name
     * @return false if it was not stored
     */
    boolean remove(String name);
}
