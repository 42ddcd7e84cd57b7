// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Event;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A node's handler in a {@link SlowHandlerPhase}. It takes one event per call, and throws if that event fails. */
class SlowHandler implements Projection, TransactionalProjection<MemoryTransaction>, Generations<Projection> {

    /** The code behind every handler. Returns the outcomes of a prefix of the events. */
    @FunctionalInterface
    interface Body {
        List<Outcome> call(int generation, List<Event> events, @Nullable MemoryTransaction tx);
    }

    private final Body body;
    private final int generation;

    SlowHandler(Body body, int generation) {
        this.body = body;
        this.generation = generation;
    }

    static SlowHandler of(Body body, int generation, boolean takesBatches) {
        return takesBatches ? new Batching(body, generation) : new SlowHandler(body, generation);
    }

    @Override
    public Outcome apply(Event event) throws Exception {
        return apply(event, null);
    }

    @Override
    public Outcome apply(Event event, @Nullable MemoryTransaction tx) throws Exception {
        Outcome outcome = call(List.of(event), tx).get(0);
        if (outcome instanceof Outcome.Failed failed && failed.cause() instanceof Exception cause) {
            throw cause;
        }
        return outcome;
    }

    final List<Outcome> call(List<Event> events, @Nullable MemoryTransaction tx) {
        return body.call(generation, events, tx);
    }

    @Override
    public void reset() {}

    @Override
    public void reset(MemoryTransaction tx) {}

    @Override
    public Projection open(int number) {
        return of(body, number, this instanceof Batching);
    }

    private static final class Batching extends SlowHandler {
        Batching(Body body, int generation) {
            super(body, generation);
        }

        @Override
        public List<Outcome> apply(List<Event> batch) {
            return call(batch, null);
        }

        @Override
        public List<Outcome> apply(List<Event> batch, MemoryTransaction tx) {
            return call(batch, tx);
        }
    }
}
