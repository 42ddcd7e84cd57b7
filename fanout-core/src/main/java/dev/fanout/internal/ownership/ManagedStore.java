// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ownership;

import dev.fanout.internal.store.Storage;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A derived store that records which database or test owns it, and that asks the engine for requeues and rebuilds. A sink
 * registers it here, so that the sink's class needs no public method for the engine. The sink only reads and writes the marker, and
 * {@link StoreOwnership} decides. The methods with a body do nothing for a store without generations, a mapping or a refresh.
 */
public abstract class ManagedStore {

    /** The values are weak too, because a bound store refers to its sink through the engine. */
    private static final Map<Object, WeakReference<ManagedStore>> BY_SINK =
            Collections.synchronizedMap(new WeakHashMap<>());

    private final StoreOwnership ownership;

    /** What a store shows of its use, apart from the owners in its marker. */
    public enum Use {
        NONE,
        /** It holds data of a test, or of a writer that recorded nothing. */
        UNKNOWN,
        /** A database has used it, and the store does not show that this one has. */
        OTHER,
        /** The database that asks has used it. */
        OWN
    }

    /**
     * What a store records of its writers.
     *
     * @param owners the text that {@link #writeMarker} has stored; empty in a store that only release 0.12 or older has written
     */
    public record Marker(String owners, Use use) {}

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

    /**
     * Creates a store that no engine has bound.
     *
     * @param description names the store in a message
     * @param isShared whether the application declares that several databases write to it
     */
    @SuppressWarnings("this-escape") // the ownership only keeps the reference
    protected ManagedStore(String description, boolean isShared) {
        this.ownership = new StoreOwnership(this, description, isShared);
    }

    /** Completes the remedy "Give this environment its own store". */
    protected String howToSeparate() {
        return "use another sink name or another server";
    }

    /** Names the settings that declare a shared store. */
    protected String howToShare() {
        return "shared() on the sink";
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

    /** Returns why a child's database may not write to a sink, or empty. Claims the store if it can. */
    public static Optional<String> refusal(@Nullable Object sink, Storage<?> storage, String child)
            throws InterruptedException {
        Optional<ManagedStore> store = of(sink);
        if (store.isEmpty()) {
            return Optional.empty();
        }
        StoreOwnership.Verdict verdict = store.get().ownership.check(storage, child, Duration.ZERO);
        return verdict.isWaiting()
                ? Optional.of(
                        "this database has taken the store over, and waits a few seconds for the former owner to stop writing")
                : verdict.refusal();
    }

    /** Returns whether other databases write to a sink too. An entry that this database does not know may then be theirs. */
    public static boolean isShared(@Nullable Object sink, Storage<?> db, String child) throws InterruptedException {
        StoreOwnership owners = of(sink).map(ManagedStore::ownership).orElse(null);
        return owners != null
                && !owners.check(db, child, Duration.ZERO).others().isEmpty();
    }

    public final StoreOwnership ownership() {
        return ownership;
    }

    /** Reads the marker. Like the next two methods, throws {@link dev.fanout.OutageException} if the store does not answer. */
    protected abstract Marker readMarker(String database) throws InterruptedException;

    /**
     * Replaces the owners in the marker that was read.
     *
     * @param replacesAll whether the store must forget the databases that release 0.12 has recorded
     * @return false if the caller must read the marker again, because another writer may have come first
     */
    protected abstract boolean writeMarker(Marker read, String owners, boolean replacesAll) throws InterruptedException;

    /** Returns whether a {@linkplain dev.fanout.Projection#storeId() store id} came from this store. */
    protected abstract boolean hasId(String storeId) throws InterruptedException;

    /** Returns whether the sink runs in a test, which may share a store with other tests. */
    protected abstract boolean isTest();

    /** Precedes each check of the store's id, and each call of {@link #otherOwner}. */
    public void bind(Child child) {}

    /** Returns why a rebuild would delete the data of a database that is not in the marker, or empty. */
    public Optional<String> otherOwner() throws InterruptedException {
        return Optional.empty();
    }

    /** Confines writes to a store that a test has created. Returns why the test may not use the existing one, or empty. */
    public Optional<String> beginTest() throws InterruptedException {
        return Optional.empty();
    }

    /** Like {@link #beginTest}, but leaves an application's store in normal use, because the test may run on its database. */
    public void beginTestIfUnused() throws InterruptedException {}

    /** Empties the store if it belongs to tests. */
    public void resetAfterTest() throws InterruptedException {}

    /**
     * Returns whether a test's store needs a rebuild, because it has another definition or data from another run or database.
     * Replaces such a store if the child could not write to it.
     */
    public boolean checkStaleInTest() throws InterruptedException {
        return false;
    }

    /** Replaces a test's missing or stale store before the child's first delivery, so that it needs no rebuild. */
    public void renewForTest() throws InterruptedException {}

    /** Makes the acknowledged writes visible to searches. */
    public void refresh() throws InterruptedException {}

    /**
     * Adds newly declared fields to an existing store, unless another database owns it. Needs no engine, and leaves them for later
     * during an outage.
     *
     * @param database queries {@link Child#database()}, only if there are fields to add
     */
    public void addFields(Supplier<String> database) throws InterruptedException {}

    /** Returns why no rebuild can work, because the store serves a generation that the database does not know. */
    public Optional<String> unknownGeneration() throws InterruptedException {
        return Optional.empty();
    }

    /** Returns why a blue/green rebuild must not switch to a generation, or empty. */
    public Optional<String> switchRefusal(int generation) throws InterruptedException {
        return Optional.empty();
    }
}
