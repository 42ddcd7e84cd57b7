// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.resolve;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.documents.internal.capture.TriggerScript;
import dev.fanout.documents.internal.monitor.DefinitionMonitor;
import dev.fanout.documents.internal.sql.Keys;
import java.util.List;
import java.util.Optional;

/** Delivers the changes that triggers record. The engine's periodic check of its store runs the {@link DefinitionMonitor}. */
public final class ChangeProjection implements Projection {

    private final ChangeResolver resolver;
    private final DefinitionMonitor monitor;

    public ChangeProjection(ChangeResolver resolver, DefinitionMonitor monitor) {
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
        if (batch.stream().anyMatch(event -> event.type().equals(ChangeResolver.BARRIER))) {
            monitor.checkForBarrier();
        }
        return resolver.apply(
                batch,
                event -> event.deleted()
                        ? new ChangeResolver.Change(TriggerScript.UNREADABLE, List.of())
                        : new ChangeResolver.Change(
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
