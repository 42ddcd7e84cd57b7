// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.Optional;

/** Hides the batch methods of a {@link SimulatedChild}, so that the engine calls it event by event. */
record OneEventChild(SimulatedChild target)
        implements Projection, TransactionalProjection<MemoryTransaction>, Inspectable<OneEventChild> {

    @Override
    public Outcome apply(Event event) {
        return target.apply(List.of(event)).get(0);
    }

    @Override
    public Outcome apply(Event event, MemoryTransaction tx) {
        return target.apply(event, tx);
    }

    @Override
    public void reset() {
        target.reset();
    }

    @Override
    public void reset(MemoryTransaction tx) {
        target.reset(tx);
    }

    @Override
    public OneEventChild open(int generation) {
        return new OneEventChild(target.open(generation));
    }

    @Override
    public void drop(int generation) {
        target.drop(generation);
    }

    @Override
    public Optional<?> read(int generation, EntityRef entity) {
        return target.read(generation, entity);
    }
}
