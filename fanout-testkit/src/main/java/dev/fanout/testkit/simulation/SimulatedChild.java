// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import dev.fanout.testkit.simulation.Witness.Driver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A child's projection on a node. Reports each call to the model and returns outcomes according to the enabled faults.
 */
final class SimulatedChild
        implements Projection, TransactionalProjection<MemoryTransaction>, Inspectable<SimulatedChild> {

    private final World world;
    private final VirtualProcess process;
    private final Witness witness;
    private final Child child;
    private final int generation;

    SimulatedChild(World world, VirtualProcess process, Witness witness, Child child, int generation) {
        this.world = world;
        this.process = process;
        this.witness = witness;
        this.child = child;
        this.generation = generation;
    }

    @Override
    public SimulatedChild open(int number) {
        return new SimulatedChild(world, process, witness, child, number);
    }

    @Override
    public void drop(int number) {
        world.derived().clear(child, number);
    }

    @Override
    public Optional<?> read(int number, EntityRef entity) {
        return Optional.of(List.copyOf(world.derived().versions(child, number, entity)));
    }

    /**
     * Resets the store. A node that stalls here may resume and clear data that other nodes have started to backfill.
     */
    @Override
    public void reset() {
        if (world.chance(Fault.STALLS, 0.2)) {
            process.standStill(world.upTo(world.options().lease().multipliedBy(3)));
        }
        if (process.isKilled() || world.chance(Fault.FAILING_CHILDREN, 0.2)) {
            throw new IllegalStateException("a hiccup");
        }
        world.derived().clear(child, generation);
    }

    @Override
    public void reset(MemoryTransaction tx) {
        Effects effects = world.model().effects();
        if (child.equals(Child.TOTALS)) {
            Totals.empty(tx, effects.entities(child));
        }
        effects.empty(child, tx);
    }

    @Override
    public Outcome apply(Event event) {
        return apply(event, null);
    }

    /**
     * Applies a batch. Some stores return an outcome per event; others fail the whole batch for a single bad event,
     * after applying earlier ones.
     *
     * <p>Every event is attributed to the driver that delivered the batch, even if the node reacquires the partition
     * before the batch ends.
     */
    @Override
    public List<Outcome> apply(List<Event> slab) {
        Driver driver = driverOf(slab.get(0));
        if (driver == null || process.isKilled()) {
            return each(slab, driver);
        }
        world.model().owners.calling(driver.lease());
        try {
            return each(slab, driver);
        } finally {
            world.model().owners.called(driver.lease(), world.now());
        }
    }

    private List<Outcome> each(List<Event> slab, @Nullable Driver driver) {
        boolean whole = world.random().nextBoolean();
        List<Outcome> outcomes = new ArrayList<>();
        for (Event event : slab) {
            Outcome outcome = apply(new Call(event, null, driver));
            if (whole && outcome instanceof Outcome.Failed failed) {
                // the engine cannot determine which event failed
                slab.forEach(one -> new Call(one, null, driver).fail());
                throw new IllegalStateException("the whole slab failed", failed.cause());
            }
            outcomes.add(outcome);
            if (!outcome.acknowledged()) {
                break;
            }
        }
        return outcomes;
    }

    @Override
    public Outcome apply(Event event, @Nullable MemoryTransaction tx) {
        return apply(new Call(event, tx, driverOf(event)));
    }

    /** A filter function that accepts every event and fails with the given probability. */
    boolean passes(Event event, double failing) {
        if (world.chance(Fault.FAILING_CHILDREN, failing)) {
            new Call(event, null, driverOf(event)).fail();
            throw new IllegalStateException("a hiccup");
        }
        return true;
    }

    /** Applies a batch in a transaction. A rollup aggregates the whole batch. */
    @Override
    public List<Outcome> apply(List<Event> slab, MemoryTransaction tx) throws Exception {
        List<Outcome> outcomes = TransactionalProjection.super.apply(slab, tx);
        if (child.equals(Child.TOTALS) && outcomes.stream().allMatch(Outcome::acknowledged)) {
            Totals.apply(tx, slab);
        }
        return outcomes;
    }

    private @Nullable Driver driverOf(Event event) {
        return witness.driver(child.name(), generation, world.model().published.partition(child, event));
    }

    private Outcome apply(Call call) {
        call.begin();
        Outcome outcome = process.isKilled() ? Outcome.failed(new IllegalStateException("killed")) : answer(call);
        return call.end(outcome);
    }

    private Outcome answer(Call call) {
        dawdle(call);
        if (world.isDown(child)) {
            return Outcome.failed(new IllegalStateException("the derived store is down"));
        }
        if (world.isPoison(child, call.event)) {
            return world.random().nextBoolean()
                    ? Outcome.failed(new IllegalArgumentException("poison"))
                    : Outcome.park("poison");
        }
        if (world.chance(Fault.FAILING_CHILDREN, 0.05)) {
            return Outcome.failed(new IllegalStateException("a hiccup"));
        }
        return world.chance(Fault.ANSWERS, 0.08) ? unusual() : Outcome.applied();
    }

    private Outcome unusual() {
        return switch (world.random().nextInt(4)) {
            case 0 -> Outcome.park("set aside");
            case 1 -> Outcome.skip("not of interest");
            default -> Outcome.retry(world.upTo(Duration.ofMillis(800)));
        };
    }

    /**
     * Simulates a slow projection. MUST NOT advance time while the transaction holds locks: a waiter would block the
     * only thread forever.
     */
    private void dawdle(Call call) {
        if (call.tx != null && call.tx.id().isPresent()) {
            return;
        }
        if (world.chance(Fault.SLOW_CHILDREN, 0.05)) {
            process.takeTime(world.upTo(Duration.ofSeconds(2)));
        }
        if (world.chance(Fault.STALLS, 0.01)) {
            process.standStill(world.upTo(world.options().lease().multipliedBy(2)));
        }
    }

    /** The projection call for a single event. */
    private final class Call {
        private final Event event;
        private final @Nullable MemoryTransaction tx;
        private final @Nullable Driver driver;
        private final @Nullable Attached to;
        private final @Nullable Entry entry;

        Call(Event event, @Nullable MemoryTransaction tx, @Nullable Driver driver) {
            this.event = event;
            this.tx = tx;
            this.driver = driver;
            this.to = driver == null ? null : driver.attached();
            this.entry = to == null ? null : world.model().published.entry(to, event);
        }

        void begin() {
            if (driver != null) {
                world.model().delivering(to, driver.lease(), event);
            }
        }

        void fail() {
            if (to != null && entry != null) {
                to.failed(entry);
            } else if (to != null) {
                // a crash undid the publication, but the failed call still permits redelivery
                to.disturbed();
            }
        }

        Outcome end(Outcome outcome) {
            if (to == null || entry == null || driver == null) {
                return outcome;
            }
            if (!outcome.acknowledged()) {
                fail();
            } else if (tx == null) {
                world.derived().apply(child, generation, event);
                world.model().acknowledged(to, driver.lease(), entry);
            } else {
                write(tx, entry);
            }
            return outcome;
        }

        /** Writes an effect in the transaction, whose connection may have been lost meanwhile. */
        private void write(MemoryTransaction within, Entry effect) {
            String row = Effects.row(child, effect);
            try {
                within.put(row, Effects.with(within.get(row).orElse(""), effect));
            } catch (FanoutException lost) {
                fail();
                throw lost;
            }
            witness.staged(within).add(effect);
        }
    }
}
