// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.AuditedStore;
import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Kind;
import dev.fanout.Audits.Pass;
import dev.fanout.Audits.State;
import dev.fanout.Audits.Summary;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Stores the progress and the findings of audits, and reads the entities that they compare. */
public interface AuditRecords {

    /** How long after its last checkpoint an audit counts as stopped. The view {@code audit_status} has the same time. */
    Duration STOPPED_AFTER = Duration.ofMinutes(1);

    /** The parts of a pass, in order. The names are stored. */
    enum Phase {
        /** Looks up each expected entry in the store. */
        EXPECTED,
        /** Looks up each key of the store in the source. */
        KEYS,
        /** Checks the stored findings again. */
        RECHECK,
        /** Repairs the stored findings. */
        REPAIR,
        /** No pass is running. */
        DONE
    }

    /** Numbers of findings by kind. */
    record Counts(long missing, long different, long excess) {

        /** No findings. */
        public static final Counts NONE = new Counts(0, 0, 0);

        /** Adds to one number, which does not fall below zero. */
        public Counts plus(Kind kind, long change) {
            return new Counts(
                    Math.max(0, missing + (kind == Kind.MISSING ? change : 0)),
                    Math.max(0, different + (kind == Kind.DIFFERENT ? change : 0)),
                    Math.max(0, excess + (kind == Kind.EXCESS ? change : 0)));
        }

        /** Adds other counts. */
        public Counts plus(Counts other) {
            return new Counts(missing + other.missing, different + other.different, excess + other.excess);
        }

        /** Returns the higher number of each kind. */
        public Counts max(Counts other) {
            return new Counts(
                    Math.max(missing, other.missing),
                    Math.max(different, other.different),
                    Math.max(excess, other.excess));
        }

        /** Returns the sum of all kinds. */
        public long total() {
            return missing + different + excess;
        }
    }

    /**
     * How far a pass is. Every entry before the position is judged and counted.
     *
     * @param pass the pass's number; 0 before the first
     * @param epoch the epoch of the attachment whose store the pass reads; empty in shadow mode
     * @param position where the phase continues; null at its start
     * @param unlisted the findings that were not stored, because the limit was reached
     * @param repaired the entries repaired since the pass started
     */
    record Progress(
            long pass,
            String epoch,
            Instant startedAt,
            Phase phase,
            @Nullable String position,
            long checked,
            long skipped,
            Counts unlisted,
            long repaired) {

        /** The progress of a new audit. */
        public static final Progress NONE = new Progress(0, "", Instant.EPOCH, Phase.DONE, null, 0, 0, Counts.NONE, 0);
    }

    /**
     * All that the owner of an audit stores, apart from findings.
     *
     * @param state any state but {@link State#STOPPED}
     * @param lastUnlisted the findings of the last complete pass that are not stored
     * @param repaired the entries repaired by all passes
     * @param maxAge the age of the last complete pass at which the audit is overdue
     * @param limitations what the audit cannot detect in its store; null if nothing, or if that is accepted
     */
    record Checkpoint(
            boolean shadow,
            boolean repairable,
            State state,
            Progress progress,
            @Nullable Pass lastPass,
            Counts lastUnlisted,
            long repaired,
            Duration maxAge,
            @Nullable String error,
            @Nullable String repairRefusal,
            @Nullable String limitations) {}

    /**
     * An audit's stored state.
     *
     * @param now the database's time
     * @param requestedPass the highest pass number that was requested; 0 for none
     * @param requestedCap how many entries that pass may repair; 0 if no repair was requested
     * @param stored the number of stored findings
     */
    record Control(Instant now, Checkpoint checkpoint, long requestedPass, int requestedCap, long stored) {}

    /**
     * A finding to store.
     *
     * @param version the entity's version when it was compared. The finding is dropped if the entity was erased since
     */
    record Confirmed(AuditedStore.Key key, Kind kind, List<String> fields, long version) {}

    /**
     * The path of events to an audited child.
     *
     * @param stream the stream that they are appended to
     * @param attachment the child's attachment
     * @param upstream the attachments that forward them
     */
    record Scope(int stream, int attachment, List<Integer> upstream) {}

    /**
     * An entity as one snapshot shows it.
     *
     * @param gate the highest version that the child has applied; 0 for none
     * @param parked whether the child, or one upstream, has parked the entity
     * @param routed whether the newest event was appended to the scope's stream
     * @param pruned whether the newest event was requested and is pruned
     * @param expired whether the entity has no gate, and may have lost one when its first events expired
     * @param newest the newest event; null if it was not requested or is pruned, or if the entity has no gate and is not routed
     */
    record EntityState(
            long no,
            EntityRef entity,
            long version,
            boolean deleted,
            long gate,
            boolean parked,
            boolean routed,
            boolean pruned,
            boolean expired,
            @Nullable Event newest) {}

    /** Reads the entities after an entity number, in ascending order, with their newest events. */
    List<EntityState> entities(Scope scope, long after, int limit);

    /** Reads those of the given entities that exist. */
    List<EntityState> entities(Scope scope, List<EntityRef> entities, boolean withEvents);

    /** Reads one event of each entity, unless it is pruned. The map gives the versions. */
    List<Event> events(Map<EntityRef, Long> versions);

    /** Reads an audit's state, or returns empty if it is not stored. */
    Optional<Control> control(String audit);

    /** Stores an audit unless it exists. */
    void create(String audit, boolean shadow, Duration maxAge);

    /**
     * Stores a checkpoint, and adds and removes findings, in one transaction. Does nothing if the audit is not stored.
     *
     * @param found findings with distinct keys; each replaces the one with its key, but keeps that one's time
     * @param cleared the keys of the findings to remove; none of them is among {@code found}
     * @throws dev.fanout.internal.store.FencedException if another node has acquired the lease; nothing is stored
     */
    void save(
            Lease lease, String audit, Checkpoint checkpoint, Collection<Confirmed> found, Collection<String> cleared);

    /**
     * Runs work while appends to an entity wait, and returns its result.
     *
     * @param timeout after which the store may let the appends continue, and fail this call
     * @return false, without running the work, if the entity has or is getting another version
     */
    boolean whileUnchanged(EntityState entity, Duration timeout, Callable<Boolean> work) throws Exception;

    /** Returns whether a row with this revision was written while the child received the entity's last event; false if unknown. */
    boolean isWrittenByDelivery(int attachment, EntityState entity, String revision);

    /** Makes {@link #isWrittenByDelivery} cover the writes so far, after the child has received that event again. */
    void extendDelivery(int attachment, EntityState entity);

    /** Returns those of the keys that have a stored finding. */
    Set<String> storedAmong(String audit, List<String> keys);

    /** Reads the keys of the stored findings after a key, or from the start, in an order that the store chooses. */
    List<AuditedStore.Key> findingKeys(String audit, @Nullable String after, int limit);

    /** Reads the state of all audits, ordered by name. */
    List<Summary> summaries();

    /** Reads an audit's findings, oldest first. */
    List<Finding> findings(String audit, int limit);

    /**
     * Requests a new pass. Returns its number, or 0 if the audit is not stored.
     *
     * @param cap how many entries it may repair; 0 keeps the unused cap of an unfulfilled request
     */
    long request(String audit, int cap);

    /** Deletes an audit with its findings, and returns whether it was stored. */
    boolean remove(String audit);
}
