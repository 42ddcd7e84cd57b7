// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.AttemptLimit;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;

/**
 * Passes a call to the child's fallback instead of its projection. It sits inside the interceptors, so a fallback has the same
 * transaction, context and timeout. Serves deliveries only, and each has one event.
 */
public record FallbackRouter<T>(ChildSpec<T> child) implements Projection, TransactionalProjection<T> {

    private static final ScopedValue<String> CAUSE = ScopedValue.newInstance();

    /** A skip does not prove that the target is up, so it hastens no other entity's attempts. */
    private static final Outcome HANDLED = Outcome.skip("handled by the fallback");

    /** Returns a spec that holds the projection to call. */
    public static <T> ChildSpec<T> of(ChildSpec<T> child) {
        if (!AttemptLimit.of(child).hasFallback()) {
            return child;
        }
        var router = new FallbackRouter<>(child);
        ChildSpec<T> named = ChildSpec.<T>named(child.name()).of(String.valueOf(child.stream()));
        return child.projection() != null ? named.projection(router) : named.transactional(router);
    }

    /** Runs a delivery whose event goes to the fallback. */
    public static <R> R call(String cause, Callable<R> delivery) throws Exception {
        return ScopedValue.where(CAUSE, cause).call(delivery::call);
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        if (!CAUSE.isBound()) {
            return Objects.requireNonNull(child.projection()).apply(event);
        }
        Objects.requireNonNull(child.fallback()).handle(event, CAUSE.get());
        return HANDLED;
    }

    @Override
    public Outcome apply(Event event, T tx) throws Exception {
        if (!CAUSE.isBound()) {
            return Objects.requireNonNull(child.transactional()).apply(event, tx);
        }
        Objects.requireNonNull(child.transactionalFallback()).handle(event, CAUSE.get(), tx);
        return HANDLED;
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws Exception {
        return CAUSE.isBound()
                ? Projection.super.apply(batch)
                : Objects.requireNonNull(child.projection()).apply(batch);
    }

    @Override
    public List<Outcome> apply(List<Event> batch, T tx) throws Exception {
        return CAUSE.isBound()
                ? TransactionalProjection.super.apply(batch, tx)
                : Objects.requireNonNull(child.transactional()).apply(batch, tx);
    }
}
