// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import java.util.List;
import java.util.Optional;

/** Delivers the application's own events as changes. */
final class EventProjection implements Projection {

    private final Context context;
    private final Resolver resolver;
    private final Definition.Events source;

    EventProjection(Context context, Resolver resolver, Definition.Events source) {
        this.context = context;
        this.resolver = resolver;
        this.source = source;
    }

    @Override
    public Outcome apply(Event event) {
        return apply(List.of(event)).get(0);
    }

    @Override
    public List<Outcome> apply(List<Event> batch) {
        String dependency = context.definition().eventChild(source);
        return resolver.apply(
                batch,
                event -> new Resolver.Change(
                        dependency,
                        source.keys().apply(event).stream()
                                .map(Object::toString)
                                .toList()));
    }

    /** There is nothing to empty. The monitor sees the child's new epoch and starts a refresh. */
    @Override
    public void reset() {}

    /** The engine calls this periodically, which keeps this node's plan current. */
    @Override
    public Optional<String> storeId() {
        Monitor.announce(context);
        return Optional.of("documents");
    }
}
