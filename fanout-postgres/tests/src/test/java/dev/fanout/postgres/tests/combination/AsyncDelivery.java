// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import dev.fanout.AsyncSink;
import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Projection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Feeds a store through the generic sink. Like a broker's client, it completes concurrent sends in any order. */
final class AsyncDelivery extends AsyncSink implements Generations<Projection> {

    private final DerivedStore store;
    private final Projection generation;

    AsyncDelivery(DerivedStore store) {
        this(store, store);
    }

    private AsyncDelivery(DerivedStore store, Projection generation) {
        this.store = store;
        this.generation = generation;
    }

    @Override
    protected CompletionStage<?> send(Event event) {
        Executor later =
                CompletableFuture.delayedExecutor(Math.floorMod(event.id().hashCode(), 3), TimeUnit.MILLISECONDS);
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return generation.apply(event);
                    } catch (Exception failure) {
                        throw new CompletionException(failure);
                    }
                },
                later);
    }

    @Override
    public void reset() {
        try {
            generation.reset();
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
    }

    @Override
    public Projection open(int number) {
        return new AsyncDelivery(store, store.open(number));
    }

    @Override
    public void activate(int number) {
        store.activate(number);
    }

    @Override
    public void drop(int number) {
        store.drop(number);
    }
}
