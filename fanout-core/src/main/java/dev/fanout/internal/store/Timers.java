// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.EntityAppend;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Stores appends until they are due. Only the database's clock decides what is due.
 *
 * @param <T> the application's transaction handle
 */
public interface Timers<T> {

    /** With the tenant, a key must fit in an index entry of PostgreSQL. */
    int MAX_KEY = 600;

    /** The latest due time. */
    Instant LATEST = Instant.parse("9999-01-01T00:00:00Z");

    /** The cause of a timer that keeps its place in its entity's order. A timer with another cause blocks no other. */
    String LOCK_CONFLICT = StoredCauses.LOCK_CONFLICT;

    /** Stands for the version that an entity has when its timer is scheduled. */
    long CURRENT_VERSION = Long.MAX_VALUE;

    /** Identifies a timer. */
    record Key(String tenant, String name) {

        /** Checks both parts. */
        public Key {
            EntityRef.checkTenant(tenant);
            if (Objects.requireNonNull(name, "key").isEmpty() || name.length() > MAX_KEY) {
                throw new IllegalArgumentException(
                        "a timer's key has " + name.length() + " characters: use 1 to " + MAX_KEY);
            }
            if (!Causes.storable(name).equals(name)) {
                throw new IllegalArgumentException("a timer's key has a NUL character or half of a surrogate pair,"
                        + " which PostgreSQL cannot store: remove it");
            }
        }
    }

    /**
     * A scheduled append.
     *
     * @param append has no state, versions or routes; only its last event can be a tombstone
     * @param streams the streams that the append names; empty if the entity's type selects them
     */
    record Timer(Key key, Instant dueAt, EntityAppend append, Set<String> streams, boolean historyOnly) {

        public EntityRef entity() {
            return append.entity();
        }

        public boolean deletes() {
            return append.events().getLast().deleted();
        }
    }

    /** The state of a due timer's entity. */
    enum Target {
        /** The entity has no events, and so no row to lock. */
        ABSENT,
        /** The entity exists, and is locked. */
        LIVE,
        /** The entity is deleted, or was deleted after the timer was scheduled. */
        DELETED,
        /** The entity was erased after the timer was scheduled, or has had no event since its erasure. */
        ERASED
    }

    /** A due timer that the transaction has locked, with the number of its failed attempts. */
    record Due(Timer timer, Target target, int attempts) {}

    /** Whether a timer is due, and how long it is until the next one that is not. */
    record Poll(boolean due, Optional<Duration> next) {}

    /** A failed attempt. A timer with a cause is shown in the status. */
    record Retry(Timer timer, Duration delay, @Nullable String cause) {}

    /** A due timer, with a value that changes whenever another transaction locks it or its entity. */
    record Blocked(Key key, EntityRef entity, String holder) {}

    /** A stored timer, without its events. It has a cause if its last attempt was refused. */
    record Waiting(
            String key,
            EntityRef entity,
            Instant dueAt,
            Instant nextAttemptAt,
            int attempts,
            @Nullable String cause) {}

    /**
     * The timers to list. Each scope has an index, and ignores the fields that it does not name.
     *
     * @param names the timers' keys, or the entities' ids
     */
    record Selection(Scope scope, String tenant, String entityType, List<String> names) {

        public Selection(Scope scope, String tenant, String entityType, String name) {
            this(scope, tenant, entityType, List.of(name));
        }

        /** What selects the timers. The names are parameters of a statement. */
        public enum Scope {
            ALL,
            REFUSED,
            TENANT,
            /** The tenant and the names. */
            KEY,
            /** All three fields. */
            ENTITY
        }
    }

    /** The two row locks that firing needs. */
    enum Lock {
        ENTITY,
        TIMER
    }

    /** Appends the events of due timers. */
    @FunctionalInterface
    interface Firing<T> {

        /**
         * Returns the timers to delete in the transaction. The store reports those of a deleted entity as dropped.
         *
         * @param appends the store's own, which accepts {@code tx} also if a wrapper has changed the handle's type
         */
        List<Key> fire(T tx, Appends<T> appends, List<Due> due);
    }

    /** Refuses what an append may contain, but a timer may not. */
    static void check(Instant dueAt, Append append) {
        if (Objects.requireNonNull(dueAt, "dueAt").isBefore(Instant.EPOCH) || dueAt.isAfter(LATEST)) {
            throw new IllegalArgumentException("a timer is due at " + dueAt + ": use a time from 1970 to 9998");
        }
        if (append.state().isPresent()) {
            throw new AppendRefusedException(append + " cannot be scheduled with a state, which could overwrite a newer"
                    + " one: schedule only the event, and change the state in the projection that handles it");
        }
        if (append.expecting().isPresent() || append.sourceVersion().isPresent()) {
            throw new AppendRefusedException(append + " cannot be scheduled with expecting(..) or sourceVersion(..),"
                    + " because the version can change before it is due: omit it, and cancel the timer instead");
        }
        List<Append.NewEvent> events = append.events();
        if (events.stream().limit(Math.max(0, events.size() - 1)).anyMatch(Append.NewEvent::deleted)) {
            throw new AppendRefusedException(append + " cannot be scheduled with an event after a tombstone, because"
                    + " a timer never recreates an entity: make the tombstone the last event");
        }
    }

    /**
     * Stores a timer in the application's transaction, and replaces the one with the same key.
     *
     * @param seenVersion the entity's version that the caller acts on; a later tombstone drops the timer
     * @return the time until it is due, which is zero for a time in the past
     */
    Duration schedule(T tx, Timer timer, long seenVersion);

    /** Deletes a timer in the application's transaction, and returns whether it existed. */
    boolean cancel(T tx, Key key);

    /**
     * Returns whether the default tenant, or else any other, has a timer with a key. Locks nothing, and MUST NOT read all
     * timers.
     */
    boolean exists(T tx, String name, boolean inDefaultTenant);

    /**
     * Records in the application's transaction that a child's handler schedules or cancels timers. MUST NOT wait for another
     * transaction. The record follows a rename, a reattachment and a rebuild.
     */
    void recordCaller(T tx, Layout.Attachment attachment);

    /** Stores a child's {@code timer_skipped} in the application's transaction, until it is resolved. */
    void reportSkipped(T tx, String child);

    /**
     * Lists timers by their next attempt; but refused ones by their due time, and a tenant's by key. MUST NOT read the timers
     * outside the selection.
     */
    List<Waiting> list(Selection selection, int limit);

    /** Looks for due timers. The cost does not depend on how many are waiting. */
    Poll poll();

    /**
     * Fires due timers in one durable transaction, oldest first. MUST skip a timer if another transaction has locked it
     * or its entity, and MUST fail at once instead of waiting for another lock. MUST pass an entity's timers in due
     * order, and none behind one that it leaves out, unless that one was refused.
     *
     * @param only the timers to consider, or empty for all
     * @param bytes the most bytes of events, unless the first timer has more
     */
    void fire(List<Key> only, int limit, long bytes, Firing<T> firing);

    /** Lists the first due timer of entities that may be locked, one for each lock holder. */
    List<Blocked> blocked();

    /**
     * Waits for one lock, and then fires the due timers of that entity like {@link #fire}. MUST hold no row lock while
     * it waits, so that it cannot cause a deadlock. Does nothing if the wait times out.
     */
    void awaitAndFire(Blocked timer, Lock lock, Duration timeout, int limit, long bytes, Firing<T> firing);

    /** Returns whether {@link #fire} failed because it would have had to wait for a lock. */
    boolean isLockConflict(RuntimeException failure);

    /**
     * Returns whether a child has parked first deliveries that may schedule or cancel timers, which a replay would not
     * do. False for a self-gated child, and for one that was never {@linkplain #recordCaller recorded}.
     */
    boolean hasParkedCalls(String child);

    /** Postpones timers after a failed attempt. Skips those that are locked or were rescheduled. */
    void postpone(List<Retry> retries);

    /**
     * Deletes the timers of an entity or of a whole tenant, and returns their number. An erasure also deletes an entity's
     * timers by itself, but only if the entity has events.
     */
    long erase(String tenant, @Nullable EntityRef entity);
}
