// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;

/** Passes each outcome of a child's projection to an observer, on the calling thread. */
record ObservedProjection<T>(ChildSpec<T> target, BiConsumer<Event, Outcome> observer)
        implements Projection, TransactionalProjection<T> {

    static <T> ChildSpec<T> wrap(ChildSpec<T> child, BiConsumer<Event, Outcome> observer) {
        ObservedProjection<T> observed = new ObservedProjection<>(child, observer);
        ChildSpec<T> holder = ChildSpec.named(child.name());
        return child.transactional() == null ? holder.projection(observed) : holder.transactional(observed);
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        return apply(List.of(event)).getFirst();
    }

    @Override
    public Outcome apply(Event event, T tx) throws Exception {
        return apply(List.of(event), tx).getFirst();
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws Exception {
        return observe(batch, Objects.requireNonNull(target.projection()).apply(batch));
    }

    @Override
    public List<Outcome> apply(List<Event> batch, T tx) throws Exception {
        return observe(batch, Objects.requireNonNull(target.transactional()).apply(batch, tx));
    }

    /** Leaves a malformed result to the caller, which describes it. */
    private List<Outcome> observe(List<Event> batch, List<Outcome> outcomes) {
        for (int i = 0; outcomes != null && i < Math.min(batch.size(), outcomes.size()); i++) {
            observer.accept(batch.get(i), outcomes.get(i));
        }
        return outcomes;
    }
}
