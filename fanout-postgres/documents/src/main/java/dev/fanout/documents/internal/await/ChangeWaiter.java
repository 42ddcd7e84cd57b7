// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Inspector;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.documents.internal.analysis.CatalogReader;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.children.ChildMonitor;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.resolve.ChangeResolver;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.documents.internal.runtime.RefreshQueue;
import dev.fanout.documents.internal.runtime.TriggerWidening;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.call.HandlerCall;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * One caller's wait for the changes that were committed before it.
 *
 * <p>The waiter appends a barrier to the stream of changes. The relay publishes it after those changes, so once the resolver
 * has applied it, they have become documents or refreshes. At a barrier the resolver also requests the backfill, or a refresh
 * for what the triggers have missed. The waiter then waits for all refreshes that exist by then, and for the child.
 */
public final class ChangeWaiter {

    private static final int BARRIER_ENTITIES = 16;
    private static final long FIRST_PAUSE = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long LONGEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(100);

    /** The tenant is empty unless the document exists. */
    private record Known(boolean failing, Optional<String> tenant) {}

    /** The database's time, the request times of the oldest proceeding and blocked refreshes, and the nodes' heartbeats. */
    private record Unfinished(long now, long proceeding, long blocked, String heartbeats) {}

    private final OpenDefinition context;
    private final Fanout<Connection> fanout;
    private final Inspector.Topology topology;
    private final long deadline;

    /** The children from the stream of documents down to the awaited one. */
    private final List<String> path = new ArrayList<>();

    /** Whether the path starts at a stream that includes the documents' stream instead. */
    private boolean included;

    /** Creates a waiter for {@link #awaitResolved()} alone. */
    public ChangeWaiter(OpenDefinition context, Duration timeout) {
        this.deadline = System.nanoTime() + Math.min(TimeUnit.NANOSECONDS.convert(timeout), Long.MAX_VALUE / 2);
        this.context = context;
        this.fanout = context.fanout();
        Inspector.Topology stored = fanout.inspect().topology();
        if (stored.children().isEmpty()) {
            context.engine().recoverIfEmptied();
            stored = fanout.inspect().topology();
        }
        this.topology = stored;
    }

    public ChangeWaiter(OpenDefinition context, String child, Duration timeout) {
        this(context, timeout);
        Optional<Inspector.Child> step = topology.children().stream()
                .filter(each -> each.stored().name().equals(child))
                .findFirst();
        String top = "";
        while (step.isPresent()) {
            path.addFirst(step.get().stored().name());
            String stream = step.get().stored().stream();
            top = stream;
            if (stream.equals(context.name())) {
                return;
            }
            step = topology.children().stream()
                    .filter(each -> each.target().equals(Optional.of(stream))
                            && !path.contains(each.stored().name()))
                    .findFirst();
        }
        included = context.column("read-including", context.name()).contains(top);
        if (!included) {
            throw new IllegalArgumentException("child '" + FanoutException.oneLine(child) + "' does not read documents "
                    + context.name() + "; name a child of their stream, or of a stream that includes it");
        }
    }

    /** Waits until the child has passed all documents that the earlier changes caused. */
    public Applied all() {
        if (canMissChanges()) {
            return Applied.PARKED;
        }
        Applied refreshed = awaitResolved() ? awaitRefreshes(true) : Applied.TIMED_OUT;
        if (refreshed == Applied.TIMED_OUT || !awaitChildBackfill() || !awaitPath()) {
            return Applied.TIMED_OUT;
        }
        String child = path.getLast();
        if (fanout.rebuilds()
                .latest(child)
                .filter(rebuild -> rebuild.form() == Rebuild.Form.IN_PLACE
                        && !rebuild.state().isOver())
                .isPresent()) {
            return Applied.REBUILDING;
        }
        boolean failing = !context.column("read-failures", context.name(), 1).isEmpty();
        boolean parked = partitions().stream()
                .anyMatch(each -> each.parked() > 0
                        && (path.contains(each.child())
                                || context.definition().resolvingChildren().contains(each.child())));
        return failing || parked ? Applied.PARKED : refreshed;
    }

    /** Waits until the child has applied one document's newest event. */
    public Applied one(String id) {
        if (canMissChanges()) {
            return Applied.PARKED;
        }
        // A document that exists is kept current by its changes, and need not wait for the rest of the backfill.
        Applied refreshed = awaitResolved() ? awaitRefreshes(known(id).tenant().isEmpty()) : Applied.TIMED_OUT;
        if (refreshed != Applied.APPLIED) {
            return refreshed;
        }
        if (!awaitChildBackfill()) {
            return Applied.TIMED_OUT;
        }
        Known known = known(id);
        if (known.failing()) {
            return Applied.PARKED;
        }
        if (known.tenant().isEmpty() && context.plan().source().hasTenant()) {
            // The tenant of a deleted document is no longer known.
            return all();
        }
        EntityRef entity = new EntityRef(known.tenant().orElse(EntityRef.DEFAULT_TENANT), context.name(), id);
        List<Event> newest = context.call(tx -> fanout.find(tx, entity))
                .map(found -> fanout.history(entity, found.version() - 1, 1).events())
                .orElse(List.of());
        if (newest.isEmpty()) {
            return Applied.FILTERED;
        }
        Appended.Id event =
                new Appended.Id(newest.getFirst().id(), newest.getFirst().version());
        String child = path.getLast();
        Appended appended = new Appended(entity, List.of(event), Set.of(context.name()), false);
        Applied applied = fanout.awaitApplied(child, appended, left());
        if (applied != Applied.FILTERED || context.definition().partialChildren.contains(child)) {
            return applied;
        }
        // The child receives a deletion if it holds the document. Only its cursor decides that.
        return awaitPath() ? fanout.awaitApplied(child, appended, left()) : Applied.TIMED_OUT;
    }

    /** A forwarded document passes the outbox again, so each child on the path needs its own lane first. */
    private boolean awaitPath() {
        return path.stream()
                .allMatch(child -> topology.children().stream()
                        .filter(each -> each.stored().name().equals(child))
                        .allMatch(each -> awaitLane(each.stored().stream(), child) && awaitHead(child)));
    }

    /** A new child's cursor is at the head before it has any document. */
    private boolean awaitChildBackfill() {
        String child = path.getLast();
        return pollAndFlush(
                child, () -> !(included ? hasState("backfill") : ChildMonitor.awaitsBackfill(context, child)));
    }

    private boolean hasState(String state) {
        return context.column("read-included-child", context.name(), path.getLast(), path.getFirst())
                .contains(state);
    }

    private Known known(String id) {
        return context.rows(
                        "read-document",
                        row -> new Known(row.getBoolean(1), Optional.ofNullable(row.getString(2))),
                        context.name(),
                        id)
                .getFirst();
    }

    /** Must precede the barrier: if the triggers are repaired just before this check, the barrier finds the gap. */
    private boolean canMissChanges() {
        if (context.replan().isPresent() || (included && hasState("excluded"))) {
            return true;
        }
        return hasFaultyTrigger() && (!new TriggerWidening(context, context.plan()).run() || hasFaultyTrigger());
    }

    private boolean hasFaultyTrigger() {
        List<TriggerScript> all = context.plan().triggers();
        return context.call(tx -> {
            for (TriggerScript triggers : all) {
                if (new CatalogReader(context.sql(), tx).fault(triggers).isPresent()) {
                    return true;
                }
            }
            return false;
        });
    }

    /** Waits until the changes that are committed now have become documents or refreshes. */
    public boolean awaitResolved() {
        Definition definition = context.definition();
        if (!awaitBarrier()) {
            return false;
        }
        // The barrier says nothing about other partitions, or about the application's streams.
        if (stream(definition.changesStream()).partitions() > 1 && !awaitHead(definition.resolverChild())) {
            return false;
        }
        for (Definition.Events source : definition.events) {
            if (!awaitLane(source.stream(), definition.eventChild(source))
                    || !awaitHead(definition.eventChild(source))) {
                return false;
            }
        }
        return true;
    }

    /** Waits for the refreshes that exist now. Returns {@code PARKED} if one of them is held or fails. */
    private Applied awaitRefreshes(boolean backfill) {
        Unfinished first = unfinished(backfill, "{}");
        AtomicReference<Unfinished> last = new AtomicReference<>(first);
        if (first.proceeding() <= first.now()
                && !pollAndFlush(context.definition().refresherChild(), () -> {
                    Unfinished next = unfinished(
                            backfill, Objects.requireNonNull(last.get()).heartbeats());
                    last.set(next);
                    return next.proceeding() > first.now();
                })) {
            return Applied.TIMED_OUT;
        }
        return Objects.requireNonNull(last.get()).blocked() <= first.now() ? Applied.PARKED : Applied.APPLIED;
    }

    private Unfinished unfinished(boolean backfill, String heartbeats) {
        return context.call(tx -> context.sql()
                        .call(tx, "read-unfinished")
                        .set("heartbeats", heartbeats)
                        .set("definition", context.name())
                        .set("with_backfill", backfill)
                        .set("settled_seconds", RefreshQueue.SETTLED.toSeconds())
                        .set("declaration", context.declaration())
                        .query(row -> new Unfinished(row.getLong(1), row.getLong(2), row.getLong(3), row.getString(4))))
                .getFirst();
    }

    private boolean awaitBarrier() {
        String id = "barrier-" + ThreadLocalRandom.current().nextInt(BARRIER_ENTITIES);
        Append barrier = Append.to(new EntityRef("fanout.documents", "fanout.changes", id))
                .eventJson(ChangeResolver.BARRIER, "[]")
                .publish(context.definition().changesStream());
        // A handler may wait during a replay, which must not ignore the barrier.
        Appended appended = HandlerCall.outside(() -> context.call(tx -> fanout.append(tx, barrier)));
        return fanout.awaitApplied(context.definition().resolverChild(), appended, left()) == Applied.APPLIED;
    }

    /** Waits until a stream's relay has published what is committed now: no waiting event is older than this wait. */
    private boolean awaitLane(String stream, String child) {
        int lane = stream(stream).lane();
        long start = System.nanoTime();
        return pollAndFlush(child, () -> {
            long waited = System.nanoTime() - start;
            return EngineAccess.lag(fanout).lanes().stream()
                    .filter(each -> each.lane() == lane)
                    .allMatch(
                            each -> each.lag().events() == 0 || each.lag().age().toNanos() < waited);
        });
    }

    /** Waits until a child has passed the records that are published now. */
    private boolean awaitHead(String child) {
        Map<Integer, Long> heads = new HashMap<>();
        return poll(() -> {
            List<Status.Child> partitions = partitions().stream()
                    .filter(each -> each.child().equals(child))
                    .toList();
            // A repartition adds partitions, which may hold records that were published before this call.
            partitions.forEach(each -> heads.putIfAbsent(each.partition(), each.head()));
            return !partitions.isEmpty()
                    && partitions.stream()
                            .allMatch(each -> each.position() >= heads.getOrDefault(each.partition(), 0L));
        });
    }

    private List<Status.Child> partitions() {
        return EngineAccess.lag(fanout).allChildren();
    }

    private Inspector.Stream stream(String name) {
        return topology.streams().stream()
                .filter(stream -> stream.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Polls for something that needs a publication on the path to a child. */
    private boolean pollAndFlush(String child, BooleanSupplier done) {
        return poll(() -> {
            if (done.getAsBoolean()) {
                return true;
            }
            context.engine().flushRelays(child);
            return false;
        });
    }

    private boolean poll(BooleanSupplier done) {
        for (long pause = FIRST_PAUSE; !done.getAsBoolean(); pause = Math.min(2 * pause, LONGEST_PAUSE)) {
            if (left().isZero() || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(Math.min(pause, left().toNanos()));
        }
        return true;
    }

    private Duration left() {
        return Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
    }
}
