// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.await;

import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.HistoryPage;
import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.UpstreamChain;
import dev.fanout.internal.topology.UpstreamChain.Link;
import dev.fanout.internal.upcast.Upcasters;
import java.time.Duration;
import java.util.Optional;

/**
 * Queries the store for the outcome of an append in one child.
 * <p>A filter leaves no record of the events that it rejects. The probe therefore reads the event once and evaluates
 * the filters on the delivery path locally, wherever the child runs. If the append has several events, the last one
 * that passes is awaited.
 */
public final class AppliedProbe {

    private final Storage<?> store;
    private final UpstreamChain upstreamChain;
    private final Upcasters upcasters;
    private final Duration timeout;
    private final EntityRef entity;
    private final long first;
    private Appended.Id awaited;
    private boolean passes;
    private int queriesUntilPruningCheck;

    /**
     * Creates a probe.
     *
     * @param declaresPolicy whether this process declares a history policy. Otherwise only the third query checks whether
     *     the event was pruned, which spares an ordinary wait a round trip
     */
    public AppliedProbe(
            Storage<?> store,
            UpstreamChain upstreamChain,
            Upcasters upcasters,
            Appended appended,
            Duration timeout,
            boolean declaresPolicy) {
        this.queriesUntilPruningCheck = declaresPolicy ? 1 : 3;
        this.store = store;
        this.upstreamChain = upstreamChain;
        this.upcasters = upcasters;
        this.timeout = timeout;
        this.entity = appended.entity();
        this.first = appended.events().getFirst().version();
        this.awaited = appended.last();
        this.passes = upstreamChain.filters().isEmpty();
    }

    /** Returns the awaited event, as far as it is known. */
    public Appended.Id awaited() {
        return awaited;
    }

    /** Returns the outcome, or empty if there is none yet. */
    public Optional<Applied> query(Layout layout) {
        Optional<Gate> gate = gate(upstreamChain.links().getFirst(), layout);
        if (!hasReached(gate) && (gate.map(Gate::parked).orElse(false) || isParkedUpstream(layout))) {
            return Optional.of(Applied.PARKED);
        }
        if (!hasReached(gate) && isFiltered()) {
            return Optional.of(Applied.FILTERED);
        }
        if (hasReached(gate)) {
            return Optional.of(isAwaitedEvent() ? Applied.APPLIED : Applied.FILTERED);
        }
        if (--queriesUntilPruningCheck == 0 && isPruned()) {
            return Optional.of(upstreamChain.filters().isEmpty() ? Applied.APPLIED : Applied.FILTERED);
        }

        return layout.attachment(upstreamChain.links().getFirst().child())
                .filter(attachment -> !Inclusions.isBackfilled(attachment))
                .flatMap(layout::filling)
                .filter(this::isBackfilling)
                .map(rebuild -> Applied.REBUILDING);
    }

    /** A pruned event has left all logs, and a history window removes its gates too, so no outcome would ever follow. */
    private boolean isPruned() {
        HistoryPage page = store.history().readEntity(entity, awaited.version() - 1, 1, 1);
        return page.latestVersion() >= awaited.version()
                && page.events().stream().noneMatch(event -> event.version() == awaited.version());
    }

    private boolean hasReached(Optional<Gate> gate) {
        return gate.isPresent() && gate.get().version() >= awaited.version();
    }

    /** Checks the store, because the rebuild in the cached layout may have ended. */
    private boolean isBackfilling(Layout.Rebuilding rebuild) {
        return store.rebuilds()
                .rebuild(rebuild)
                .filter(now -> !now.state().isOver())
                .isPresent();
    }

    private Optional<Gate> gate(Link link, Layout layout) {
        return layout.attachment(link.child())
                .or(() -> layout.renamedFrom(link.child()))
                .map(attachment -> store.cursors().gate(attachment, entity));
    }

    /**
     * A rolled-back version is reused by the next event, so compare ids. An event pruned from the history counts as
     * present.
     */
    private boolean isAwaitedEvent() {
        return store.log()
                .event(entity, awaited.version())
                .map(Event::id)
                .filter(other -> !other.equals(awaited.event()))
                .isEmpty();
    }

    private boolean isFiltered() {
        if (passes) {
            return false;
        }
        // Absent until the caller's transaction commits.
        Optional<Event> event = store.log().event(entity, awaited.version());
        if (event.isEmpty()) {
            return false;
        }
        passes = passes(event.get());
        boolean isOurs = event.get().id().equals(awaited.event());
        for (long version = awaited.version() - 1; !passes && isOurs && version >= first; version--) {
            Optional<Event> earlier = store.log().event(entity, version).filter(this::passes);
            earlier.ifPresent(one -> awaited = new Appended.Id(one.id(), one.version()));
            passes = earlier.isPresent();
        }
        return !passes;
    }

    /** If an upcaster or a filter throws, the event counts as passing and the cursor decides. */
    private boolean passes(Event stored) {
        if (upcasters.affects(stored) && !upstreamChain.childFilter().passesType(upcasters.finalType(stored))) {
            return false;
        }
        try (CallWatchdog callWatchdog = CallWatchdog.unreported(store.platform(), timeout)) {
            Event event = upcasters.upcast(stored, callWatchdog);
            for (ChildFilter filter : upstreamChain.filters()) {
                if (!filter.test(event, callWatchdog)) {
                    return false;
                }
            }
            return true;
        } catch (Throwable failure) {
            return true;
        }
    }

    /** Upstream children run no user code except filters, so only those with a filter can park an event. */
    private boolean isParkedUpstream(Layout layout) {
        return upstreamChain.links().stream()
                .skip(1)
                .filter(link -> !link.childFilter().acceptsAll())
                .anyMatch(link -> gate(link, layout)
                        .filter(gate -> gate.parked() && gate.version() < awaited.version())
                        .isPresent());
    }
}
