// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import java.util.List;
import java.util.Optional;

/** Delivers the changes that triggers record. The engine's periodic check of its store runs the {@link Monitor}. */
final class ChangeProjection implements Projection {

    private final Resolver resolver;
    private final Monitor monitor;

    ChangeProjection(Resolver resolver, Monitor monitor) {
        this.resolver = resolver;
        this.monitor = monitor;
    }

    @Override
    public Outcome apply(Event event) {
        return apply(List.of(event)).get(0);
    }

    /** An erased change has lost its keys. */
    @Override
    public List<Outcome> apply(List<Event> batch) {
        if (batch.stream().anyMatch(event -> event.type().equals(Waiter.BARRIER))) {
            monitor.checkForBarrier();
        }
        return resolver.apply(
                batch,
                event -> event.deleted()
                        ? new Resolver.Change(Triggers.UNREADABLE, List.of())
                        : new Resolver.Change(
                                event.type(), Keys.parse(event.payload().json())));
    }

    /** There is nothing to empty. The monitor sees the child's new epoch and starts a refresh. */
    @Override
    public void reset() {}

    @Override
    public Optional<String> storeId() {
        monitor.check();
        return Optional.of("documents");
    }

    @Override
    public List<Status.Problem> storeProblems() {
        return monitor.problems();
    }
}
