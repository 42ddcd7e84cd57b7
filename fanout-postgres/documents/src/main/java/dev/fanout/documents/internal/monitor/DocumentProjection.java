// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.monitor;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.documents.internal.load.LoadHistory;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.internal.bridge.PeriodicWork;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A child that maintains a definition's documents. Its periodic check runs the {@link DefinitionMonitor}. */
public abstract class DocumentProjection implements Projection, PeriodicWork {

    protected final OpenDefinition context;
    protected final DefinitionMonitor monitor;

    protected DocumentProjection(OpenDefinition context, DefinitionMonitor monitor) {
        this.context = context;
        this.monitor = monitor;
    }

    @Override
    public Outcome apply(Event event) {
        return apply(List.of(event)).getFirst();
    }

    @Override
    public abstract List<Outcome> apply(List<Event> batch);

    /** The limit for the application's handlers does not apply to the SQL of documents. */
    @Override
    public Duration callTimeout(Settings settings) {
        return LoadHistory.callTimeout(context.definition(), settings);
    }

    /** There is nothing to empty. The monitor sees a resolving child's new epoch and starts a refresh. */
    @Override
    public void reset() {}

    /** The engine repeats {@link #check()} only for a projection that has an id. */
    @Override
    public Optional<String> storeId() {
        return Optional.of("documents");
    }
}
