// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.bridge;

import java.lang.ref.WeakReference;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A derived store that records which database or test created it, and that asks the engine for requeues and rebuilds. A sink
 * registers it here, so that the sink's class needs no public method for the engine.
 */
public abstract class ManagedStore {

    /** The values are weak too, because a bound store refers to its sink through the engine. */
    private static final Map<Object, WeakReference<ManagedStore>> BY_SINK =
            Collections.synchronizedMap(new WeakHashMap<>());

    /** The child that writes to the store. */
    public interface Child {

        /** Distinguishes the children of one database that write to the same store. */
        default String name() {
            return "";
        }

        /** Identifies the child's database and schema, also across a failover. Empty for a store in memory. */
        String database();

        /** Distinguishes the database and schema from earlier ones with the same names. */
        String installation();

        /** Queries a value that changes whenever a test resets or empties fanout's tables. */
        String incarnation();

        /** Queries the generation that serves, according to the database. */
        int generation();

        void requeueParked();

        /** Throws {@link dev.fanout.StartRefusedException} if the rebuild is refused. */
        void rebuildBeside();
    }

    /** A projection that stands for another object, such as a bean. */
    public interface Forwarding {
        Object delegate();
    }

    /** Returns the store of a declared projection, if it has registered one. */
    public static Optional<ManagedStore> of(@Nullable Object projection) {
        Object sink = projection instanceof Forwarding forwarding ? forwarding.delegate() : projection;
        // The hashCode() of an application's projection may be slow or not thread-safe.
        return Optional.ofNullable(sink)
                .filter(own -> own.getClass().getName().startsWith("dev.fanout."))
                .map(BY_SINK::get)
                .map(WeakReference::get);
    }

    /** The sink MUST keep a reference to this store. */
    public final void registerFor(Object sink) {
        BY_SINK.put(sink, new WeakReference<>(this));
    }

    /** Precedes each check of the store's id, and each call of {@link #otherOwner}. */
    public abstract void bind(Child child);

    /** Returns why a rebuild would delete another database's data, or empty. */
    public abstract Optional<String> otherOwner() throws InterruptedException;

    /** Confines writes to a store that a test has created. Returns why the test may not use the existing one, or empty. */
    public abstract Optional<String> beginTest() throws InterruptedException;

    /** Like {@link #beginTest}, but leaves an application's store in normal use, because the test may run on its database. */
    public abstract void beginTestIfUnused() throws InterruptedException;

    /** Empties the store if it belongs to tests. */
    public abstract void resetAfterTest() throws InterruptedException;

    /**
     * Returns whether a test's store needs a rebuild, because it has another definition or data from another run or database.
     * Replaces such a store if the child could not write to it.
     */
    public abstract boolean checkStaleInTest() throws InterruptedException;

    /** Replaces a test's missing or stale store before the child's first delivery, so that it needs no rebuild. */
    public abstract void renewForTest() throws InterruptedException;

    /** Makes the acknowledged writes visible to searches. */
    public abstract void refresh() throws InterruptedException;

    /** Adds newly declared fields to an existing store. Needs no database, and leaves them for later during an outage. */
    public abstract void addFields() throws InterruptedException;

    /** Returns why no rebuild can work, because the store serves a generation that the database does not know. */
    public abstract Optional<String> unknownGeneration() throws InterruptedException;

    /** Returns why a blue/green rebuild must not switch to a generation, or empty. */
    public abstract Optional<String> switchRefusal(int generation) throws InterruptedException;
}
