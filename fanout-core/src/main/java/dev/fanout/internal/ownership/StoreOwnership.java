// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.ownership;

import static dev.fanout.internal.ownership.StoreOwners.haveSameName;

import dev.fanout.OutageException;
import dev.fanout.Status.Problem;
import dev.fanout.internal.ownership.ManagedStore.Marker;
import dev.fanout.internal.ownership.ManagedStore.Use;
import dev.fanout.internal.ownership.StoreOwners.Role;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.store.Promotions;
import dev.fanout.internal.store.Promotions.StoreClaim;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StoredCauses;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a database may write to an external store, and records it in the store's marker. Thread-safe.
 *
 * <p>The first database that finds the store unused owns it. {@link #admit} lists the other ways to become a writer. The engine
 * asks before a child's first write and then periodically, so a write needs no request of its own. A sink that no engine runs, as
 * in a Kafka consumer, is not restricted.
 *
 * <p>After a takeover, the new owner waits until the former one has checked again. Its permission to take over ends only after that
 * wait, so its other nodes, and one that restarts, wait too.
 */
public final class StoreOwnership {

    /** How often a writer checks that it still owns the store. */
    public static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Adds a second, because a partition may start its interval from another partition's check. */
    private static final Duration TAKEOVER_WAIT = INTERVAL.plusSeconds(1);

    private static final int ATTEMPTS = 5;

    private final ManagedStore store;
    private final String description;
    private final Role declared;

    /** By a part of the engine's storage, because one sink can serve several databases, and then by child. */
    private final Map<Object, Map<String, LastCheck>> checks = Collections.synchronizedMap(new WeakHashMap<>());

    /** Why writes must fail, by the worker that delivers without a verdict. */
    private final Map<Object, Throwable> blocks = new ConcurrentHashMap<>();

    /**
     * The result of a check.
     *
     * @param others the other databases that the store records as its writers
     * @param problem present if the database is refused, or shares the store without declaring it
     */
    public record Verdict(boolean mayWrite, List<String> others, Optional<Problem> problem) {

        /** Returns whether the database has taken the store over, and waits for the former owner to notice. */
        public boolean isWaiting() {
            return !mayWrite && problem.isEmpty();
        }

        /** Returns the cause and the remedies if the database is refused. */
        public Optional<String> refusal() {
            return problem.filter(any -> !mayWrite).map(found -> found.cause() + ". " + found.remedy());
        }
    }

    /** Lets the partitions of a child share a check. Guarded by itself. */
    private static final class LastCheck {
        long endedAt;

        @Nullable
        Verdict verdict;

        @Nullable
        OutageException failure;
    }

    StoreOwnership(ManagedStore store, String description, boolean isShared) {
        this.store = store;
        this.description = description;
        this.declared = isShared ? Role.SHARED : Role.SOLE;
    }

    /**
     * Returns whether a child may write, and claims the store if it can.
     *
     * @param maxAge how old an earlier result may be
     * @throws OutageException if the external store does not answer
     */
    public Verdict check(Storage<?> storage, String child, Duration maxAge) throws InterruptedException {
        long oldest = storage.platform().nanoTime() - maxAge.toNanos();
        LastCheck last = checks.computeIfAbsent(storage.history(), any -> new ConcurrentHashMap<>())
                .computeIfAbsent(child, any -> new LastCheck());
        synchronized (last) {
            Verdict verdict = last.verdict;
            if (last.endedAt - oldest > 0 && last.failure != null) {
                throw last.failure;
            }
            boolean waits = verdict != null
                    && verdict.isWaiting()
                    && storage.platform().nanoTime() - last.endedAt < TAKEOVER_WAIT.toNanos();
            if (verdict != null && (waits || last.endedAt - oldest > 0)) {
                return verdict;
            }
            try {
                verdict = storage.promotions().isEmpty()
                        ? decideInMemory(child)
                        : decide(storage.promotions().get(), child, verdict);
            } catch (OutageException outage) {
                last.failure = outage;
                last.endedAt = storage.platform().nanoTime();
                throw outage;
            }
            last.verdict = verdict;
            last.failure = null;
            last.endedAt = storage.platform().nanoTime();
            return verdict;
        }
    }

    /** A database in memory has no name, so it claims nothing. */
    private Verdict decideInMemory(String child) throws InterruptedException {
        Marker marker = store.readMarker("");
        List<String> others = StoreOwners.parse(marker.owners()).named(Role.SOLE, Role.SHARED);
        return others.isEmpty() && marker.use() != Use.OTHER
                ? new Verdict(true, others, Optional.empty())
                : refused(child, others, marker);
    }

    private Verdict decide(Promotions database, String child, @Nullable Verdict last) throws InterruptedException {
        // MUST precede the marker: another node ends its permission only after it has written the marker.
        StoreClaim claim = database.storeClaim(child);
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Marker marker = store.readMarker(claim.database());
            StoreOwners found = StoreOwners.parse(marker.owners());
            StoreOwners next = admit(found, marker, claim, last);
            if (next == null) {
                return refused(child, found.writers(), marker);
            }
            boolean replacesAll = claim.mayTakeOver() && declared == Role.SOLE;
            if ((next.equals(found) && !replacesAll) || store.writeMarker(marker, next.text(), replacesAll)) {
                boolean hasWaited = last != null && last.isWaiting();
                boolean waits =
                        claim.mayTakeOver() && !next.named(Role.FORMER).isEmpty() && !(hasWaited && next.equals(found));
                // A second wait ends the permission too, or two databases could take the store from each other for
                // ever.
                if ((!waits || hasWaited)
                        && (claim.mayTakeOver() || !claim.writer().equals(claim.database()))) {
                    database.recordWriter(child, claim);
                }
                Verdict admitted = admitted(child, next, claim.database());
                return waits ? new Verdict(false, admitted.others(), Optional.empty()) : admitted;
            }
        }
        throw new OutageException("cannot record the owner of " + description + ", because it keeps changing", null);
    }

    /** Returns the owners with which this database may write, or null if it may not. */
    private @Nullable StoreOwners admit(StoreOwners found, Marker marker, StoreClaim claim, @Nullable Verdict last)
            throws InterruptedException {
        String self = claim.database();
        List<String> own = List.of(self);
        List<String> writers = found.writers();
        Predicate<String> isNamesake = other -> haveSameName(self, other);
        if (claim.mayTakeOver()) {
            List<String> replaced = declared == Role.SHARED ? found.named(Role.SOLE, Role.TEST) : writers;
            return found.with(replaced, Role.FORMER).with(own, declared);
        }
        if (writers.contains(self)) {
            return store.isTest() ? found : found.with(own, declared);
        }
        if (store.isTest() && found.named(Role.SOLE, Role.SHARED).isEmpty()) {
            // One entry stands for all tests, each of which may have a new database.
            if (!writers.isEmpty() || marker.use() == Use.NONE) {
                return writers.isEmpty() ? found.with(own, Role.TEST) : found;
            }
        }
        boolean hasWritten = last != null && last.mayWrite();
        boolean isReloaded = !claim.writer().equals(self) && isNamesake.test(claim.writer());
        if ((hasWritten || isReloaded) && writers.stream().anyMatch(isNamesake)) {
            // A dump was restored under the same name, or a test's cleaner has recreated the schema.
            return found.with(writers.stream().filter(isNamesake).toList(), Role.FORMER)
                    .with(own, declared);
        }
        // After a flush, the owner must be the one to claim the store again, and not a database that waits for it.
        boolean awaitsOwner = last != null
                && !last.mayWrite()
                && (last.others().isEmpty() || !last.others().stream().allMatch(isNamesake));
        boolean isFree = writers.isEmpty() && (hasWritten || (marker.use() == Use.NONE && !awaitsOwner));
        boolean isShard = declared == Role.SHARED && !found.named(Role.SHARED).isEmpty();
        boolean wasReplaced = found.named(Role.FORMER).stream().anyMatch(isNamesake.or(self::equals));
        return isFree || isShard || (!wasReplaced && hasDelivered(marker, claim, isReloaded))
                ? found.with(own, declared)
                : null;
    }

    /** Returns whether this database wrote to this very store under a release that recorded no owner. */
    private boolean hasDelivered(Marker marker, StoreClaim claim, boolean isReloaded) throws InterruptedException {
        if (marker.use() == Use.OWN) {
            return true;
        }
        if (marker.use() == Use.NONE || !(isReloaded || claim.writer().equals(claim.database()))) {
            return false;
        }
        return claim.storeId().isEmpty()
                ? claim.hasApplied()
                        && marker.use() == Use.UNKNOWN
                        && marker.owners().isEmpty()
                : store.hasId(claim.storeId());
    }

    private Verdict admitted(String child, StoreOwners owners, String self) {
        List<String> others = owners.named(Role.SOLE, Role.SHARED).stream()
                .filter(other -> !other.equals(self))
                .toList();
        if (others.isEmpty() || declared == Role.SHARED) {
            return new Verdict(true, others, Optional.empty());
        }
        Problem problem = ProblemKind.FOREIGN_STORE.problem(
                child,
                "several databases write to " + description + " and can overwrite each other's data: this one, and "
                        + String.join("; ", others),
                "Give each environment its own target, then run `fanout upgraded` on the database that keeps this one."
                        + " Shards and databases per tenant must each declare " + store.howToShare() + ".");
        return new Verdict(true, others, Optional.of(problem));
    }

    private Verdict refused(String child, List<String> others, Marker marker) {
        boolean isEmptied = others.isEmpty() && marker.use() == Use.NONE;
        String why = !others.isEmpty()
                ? "another database owns " + description + " (" + String.join("; ", others) + ")"
                : isEmptied
                        ? "another database used " + description + " until it was emptied"
                        : "another database or a test has used " + description;
        String remedy = isEmptied
                ? "If that database no longer uses it, restart this process. Otherwise " + store.howToSeparate() + "."
                : "Separate them: " + store.howToSeparate() + ". Shards declare " + store.howToShare()
                        + ". Only if losing the other's data is acceptable, run `fanout upgraded` (moved database),"
                        + " `fanout restored` (restored) or `fanout rebuild --force " + RemedyText.argument(child)
                        + "`.";
        Problem problem = ProblemKind.FOREIGN_STORE.problem(child, "it " + StoredCauses.WRITES_NOTHING + why, remedy);
        return new Verdict(false, others, Optional.of(problem));
    }

    /** Returns whether a problem says that its child writes nothing. Several databases that all write have the same kind. */
    public static boolean isRefusal(Problem problem) {
        return ProblemKind.FOREIGN_STORE.is(problem) && problem.cause().contains(StoredCauses.WRITES_NOTHING);
    }

    /** Returns whether a marker's text names writers, and this database is not among them. */
    public static boolean excludes(String owners, String database) {
        return !owners.isEmpty() && !StoreOwners.parse(owners).writers().contains(database);
    }

    /** Lets a database that was refused claim the store, which a test's cleaner may have emptied. */
    public void forgetRefusals() {
        synchronized (checks) {
            checks.values().forEach(children -> children.values().removeIf(StoreOwnership::isRefusal));
        }
    }

    private static boolean isRefusal(LastCheck last) {
        synchronized (last) {
            return last.verdict != null && !last.verdict.mayWrite();
        }
    }

    /** Makes {@link #guard} throw until {@link #unblock}, because a worker's first check has failed. */
    public void block(Object worker, Throwable failure) {
        blocks.put(worker, failure);
    }

    public void unblock(Object worker) {
        blocks.remove(worker);
    }

    /** MUST precede each write of the sink. Sends no request. */
    public void guard() {
        blocks.values().stream().findAny().ifPresent(failure -> {
            throw new OutageException(
                    failure instanceof OutageException
                            ? String.valueOf(failure.getMessage())
                            : "cannot check which database owns " + description,
                    failure);
        });
    }
}
