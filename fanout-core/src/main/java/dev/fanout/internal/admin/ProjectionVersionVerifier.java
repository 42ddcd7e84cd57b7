// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Inventory;
import dev.fanout.Verified;
import dev.fanout.Verified.Kind;
import dev.fanout.Verified.Mismatch;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.store.Attachments.EntityVersions;
import dev.fanout.internal.store.Attachments.Holding;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Withdrawals.Reader;
import dev.fanout.internal.topology.EventsBeforeAttachment;
import dev.fanout.internal.upcast.Upcasters;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Gatherers;

/**
 * Compares a derived store with what its child has applied, 1,000 entities at a time. The first phase scans the gates,
 * which record what reached the child through streams and filters. The second scans the derived store's own listing, to
 * find entities without a gate.
 * <p>Events that the child never received have no gate. Only a rebuild, which reads the whole history, finds those, so
 * the result states whether any may exist.
 * <p>Deliveries continue meanwhile. MUST read a gate before querying the derived store: the effect precedes the gate,
 * so a correct store holds at least that version. An apparent mismatch is dropped if its gate has moved since.
 */
final class ProjectionVersionVerifier {

    private static final int PAGE_SIZE = 1_000;

    /**
     * Marks the start of the second phase. A position is an entity number in the first phase, and an entity in the
     * second.
     */
    private static final String LISTED = "/";

    private final Storage<?> store;
    private final Attachment child;
    private final boolean isMarked;
    private final Inventory inventory;

    /** The entity types that are known not to be documents. */
    private final Set<String> ordinaryTypes = new HashSet<>();

    ProjectionVersionVerifier(Storage<?> store, Stored child, Inventory inventory) {
        this.store = store;
        this.child = child.attachment();
        this.isMarked = child.needsRebuild();
        this.inventory = inventory;
    }

    /** Compares the next page. */
    Verified from(String place) throws Exception {
        if (place.contains(LISTED)) {
            return listed(place);
        }
        List<Holding> applied = store.attachments().holdings(child, place.isEmpty() ? 0 : number(place), PAGE_SIZE);
        String next = applied.size() < PAGE_SIZE
                ? LISTED
                : Long.toString(applied.getLast().entityNo());
        return new Verified(applied.size(), compare(applied), Optional.of(next), needsRebuild());
    }

    private Verified listed(String place) throws Exception {
        EntityRef after = place.equals(LISTED) ? null : entity(place);
        List<EntityRef> there = inventory.list(after, PAGE_SIZE);
        if (after != null && there.contains(after)) {
            throw new IllegalStateException("Inventory.list(after, limit) lists " + after
                    + " again, but must list only the entities after it: the comparison would never end");
        }
        Optional<String> next = there.isEmpty() ? Optional.empty() : Optional.of(place(there.getLast()));
        return new Verified(there.size(), excess(there), next, needsRebuild());
    }

    private boolean needsRebuild() {
        return isMarked
                || EventsBeforeAttachment.lacksUpTo(
                                store, store.leases().survey().layout(), child)
                        > 0;
    }

    private static long number(String place) {
        try {
            return Long.parseLong(place);
        } catch (NumberFormatException junk) {
            throw invalidPosition(place);
        }
    }

    private static EntityRef entity(String place) {
        String[] parts = place.split(LISTED, 3);
        if (parts.length < 3) {
            throw invalidPosition(place);
        }
        return new EntityRef(decoded(parts[0]), decoded(parts[1]), parts[2]);
    }

    /** Percent-encodes the separator in tenant and type. The id comes last and needs no encoding. */
    private static String place(EntityRef entity) {
        return encoded(entity.tenant()) + LISTED + encoded(entity.type()) + LISTED + entity.id();
    }

    private static String encoded(String name) {
        return name.replace("%", "%25").replace(LISTED, "%2F");
    }

    private static String decoded(String name) {
        return name.replace("%2F", LISTED).replace("%25", "%");
    }

    private static IllegalArgumentException invalidPosition(String place) {
        return new IllegalArgumentException(
                "'" + FanoutException.oneLine(place) + "' is not a verification position: use Verified.next()");
    }

    /** Compares a sample of entities. */
    Verified of(List<EntityRef> sample) throws Exception {
        List<Holding> applied = new ArrayList<>();
        Set<EntityRef> unknown = new HashSet<>();
        Function<EntityRef, EntityVersions> stored = versions(sample);
        for (EntityRef entity : sample) {
            EntityVersions versions = stored.apply(entity);
            if (versions.applied() > 0) {
                applied.add(new Holding(0, entity, versions.applied(), versions.deleted()));
            } else {
                unknown.add(entity);
            }
        }
        List<Mismatch> mismatches = compare(applied);
        mismatches.addAll(excess(List.copyOf(held(unknown).keySet())));
        return new Verified(sample.size(), mismatches, Optional.empty(), needsRebuild());
    }

    private List<Mismatch> compare(List<Holding> applied) throws Exception {
        Map<EntityRef, Long> held = held(applied.stream().map(Holding::entity).toList());
        List<Mismatch> mismatches = new ArrayList<>();
        for (Holding one : applied) {
            Optional<Long> version = Optional.ofNullable(held.get(one.entity())).map(Event::versionOf);
            Optional<Kind> kind = version.isPresent() ? kind(version.get(), one) : missing(one);
            kind.ifPresent(
                    found -> mismatches.add(new Mismatch(found, one.entity(), version.orElse(0L), one.version())));
        }
        Function<EntityRef, EntityVersions> now =
                versions(mismatches.stream().map(Mismatch::entity).toList());
        mismatches.removeIf(one -> {
            EntityVersions versions = now.apply(one.entity());
            // An in-flight event reaches the primary first, then the derived store, then the gate.
            return versions.applied() != one.applied()
                    || (one.kind() == Kind.AHEAD && one.held() <= versions.current());
        });
        return mismatches;
    }

    /** Never passes an empty list to the user's query. */
    private Map<EntityRef, Long> held(Collection<EntityRef> entities) throws Exception {
        return entities.isEmpty()
                ? Map.of()
                : Objects.requireNonNull(inventory.held(entities), "Inventory.held(..) returned null");
    }

    /** A derived store may drop deleted entities. */
    private Optional<Kind> missing(Holding applied) {
        return applied.deleted() || isWithdrawn(applied) ? Optional.empty() : Optional.of(Kind.MISSING);
    }

    /** Only a document can be withdrawn, so this reads one event for each other entity type. */
    private boolean isWithdrawn(Holding applied) {
        String type = applied.entity().type();
        if (ordinaryTypes.contains(type)) {
            return false;
        }
        WithdrawnEvents withdrawn = new WithdrawnEvents(store);
        List<Event> stored =
                store.log().event(applied.entity(), applied.version()).stream().toList();
        if (store.withdrawals().isEmpty()
                || stored.stream().anyMatch(event -> !event.erased() && !withdrawn.isDocument(event))) {
            ordinaryTypes.add(type);
        }
        return withdrawn.of(Reader.of(child), stored).stream().anyMatch(Event::deleted);
    }

    /** Reads an event as the child has received it. */
    private Optional<Event> received(EntityRef entity, long version) {
        List<Event> stored = store.log().event(entity, version).stream().toList();
        return new WithdrawnEvents(store).of(Reader.of(child), stored).stream().findFirst();
    }

    private static Optional<Kind> kind(long held, Holding applied) {
        return held == applied.version()
                ? Optional.empty()
                : Optional.of(held < applied.version() ? Kind.STALE : Kind.AHEAD);
    }

    private List<Mismatch> excess(List<EntityRef> there) {
        Function<EntityRef, EntityVersions> stored = versions(there);
        return there.stream()
                .filter(entity -> stored.apply(entity).current() == 0)
                .map(entity -> new Mismatch(Kind.EXCESS, entity, 0, 0))
                .toList();
    }

    /** Removes an excess or newer entry first, because the derived store would reject an older version. */
    void repair(Mismatch mismatch, Upcasters upcasters) throws Exception {
        EntityRef entity = mismatch.entity();
        ManagedStore.refusal(inventory, store, child.declared()).ifPresent(why -> {
            throw new FanoutException(entity + " was not repaired: " + why);
        });
        if (mismatch.kind() == Kind.EXCESS && ManagedStore.isShared(inventory, store, child.declared())) {
            throw new FanoutException(entity + " was not removed: another database that shares the store may own it");
        }
        if (mismatch.kind() == Kind.EXCESS || mismatch.kind() == Kind.AHEAD) {
            inventory.remove(entity);
        }
        Optional<Event> last =
                received(entity, store.cursors().gate(child, entity).version()).map(upcasters::upcast);
        if (last.isPresent()) {
            int incarnation = store.leases().survey().incarnation().no();
            inventory.reapply(last.get().in(incarnation));
        }
    }

    /** Reads the versions with one statement per page. */
    private Function<EntityRef, EntityVersions> versions(List<EntityRef> entities) {
        Map<EntityRef, EntityVersions> found = new HashMap<>();
        entities.stream()
                .gather(Gatherers.windowFixed(PAGE_SIZE))
                .forEach(page -> found.putAll(store.attachments().versions(child, page)));
        return entity -> found.getOrDefault(entity, EntityVersions.NONE);
    }
}
