// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.Queue.Depth;
import dev.fanout.spi.Parked.Wish;
import dev.fanout.spi.Queues.Registration;
import dev.fanout.spi.Store;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Registers queue instances and checks what they have received at the end of the run. Each tenant has an instance
 * registered before the first event, several registered at random times that start from the beginning (one with a
 * filter), and one whose queue fills quickly and is later enlarged.
 */
final class Lines {

    /**
     * The name of a filter function, used by the queue and by some instances, that accepts every event but can fail.
     */
    static final String FICKLE = "fickle";

    private static final Duration BOUND = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(100);
    private static final String SLOW = "slow";
    private static final int SHORT = 3;

    private final World world;
    private final Store<MemoryTransaction> store;
    private final Map<Long, InstanceSpec> instances = new TreeMap<>();

    /** Uses a store without fault injection. */
    Lines(World world, Store<MemoryTransaction> store) {
        this.world = world;
        this.store = store;
    }

    /** Sets up the instances before any node runs. Does nothing if the run has no queue. */
    void begin() {
        if (world.options().has(Use.QUEUES)) {
            world.tenants().forEach(this::begin);
        }
    }

    private void begin(String tenant) {
        register(InstanceSpec.of(tenant, "all").inFlight(4).filter(FICKLE));
        register(InstanceSpec.of(tenant, SLOW).depthLimit(SHORT).filter(FICKLE));
        for (Policy policy : Policy.values()) {
            InstanceSpec late = InstanceSpec.of(tenant, "late-" + policy)
                    .policy(policy)
                    .inFlight(policy == Policy.FIFO ? 1 : 2)
                    .fromBeginning();
            InstanceSpec choosy = policy == Policy.RANDOM ? late.filter(Filter.type(Child.EVEN)) : late;
            world.later(world.upTo(world.options().chaos()), () -> register(choosy));
        }
    }

    /**
     * Retries registration until it succeeds, because the database may be down or the queue detached. A late instance
     * misses no events.
     */
    private void register(InstanceSpec instance) {
        try {
            Registration registration = new Registration(instance, null);
            if (store.queues()
                    .register(Child.LINES.name(), List.of(registration))
                    .isPresent()) {
                long no = store.claims()
                        .line(Child.LINES.name(), instance.tenant(), instance.id())
                        .orElseThrow()
                        .no();
                instances.put(no, instance);
                world.lines().registered(no, instance);
                return;
            }
        } catch (FanoutException down) {
            world.trace().add(instance.id().hashCode());
        }
        world.later(Duration.ofMillis(300), () -> register(instance.fromBeginning()));
    }

    /** After faults stop, lifts the size limit and checks that every instance has received all published events. */
    void end() {
        if (!world.options().has(Use.QUEUES)) {
            return;
        }
        world.tenants().forEach(tenant -> register(InstanceSpec.of(tenant, SLOW)));
        boolean mayMiss =
                world.options().has(Fault.RETENTION) || world.options().has(Fault.HOLES);
        long end = world.now() + (mayMiss ? Duration.ofSeconds(10) : BOUND).toNanos();
        while (!missing().isEmpty() && world.now() < end) {
            store.leases()
                    .survey()
                    .layout()
                    .attachment(Child.LINES.name())
                    .ifPresent(queue -> store.parked().request(queue, Optional.empty(), Wish.REQUEUE));
            instances.values().forEach(this::requeue);
            world.pass(LOOK);
            world.throwIfBroken();
        }
        missing().forEach((instance, missing) -> {
            if (missing < 0 || !mayMiss) {
                world.broken(Invariant.LINES, instance + " lacks " + missing + " events after " + BOUND);
            }
        });
        instances.values().forEach(this::checkOrder);
        world.throwIfBroken();
    }

    private void requeue(InstanceSpec instance) {
        store.queues()
                .blocks()
                .unpark(Child.LINES.name(), instance.tenant(), instance.id(), Optional.empty(), Wish.REQUEUE);
    }

    /** Counts each instance's missing events. A negative count indicates duplicates. */
    private Map<String, Long> missing() {
        Map<String, Long> missing = new TreeMap<>();
        instances.forEach((no, instance) -> {
            long left = world.model().published.count(Child.LINES, instance) - got(no, instance);
            if (left != 0) {
                missing.put(instance.tenant() + "/" + instance.id(), left);
            }
        });
        return missing;
    }

    private long got(long no, InstanceSpec instance) {
        Depth depth = store.claims()
                .depths(Child.LINES.name(), instance.tenant(), Optional.of(instance.id()), 1)
                .get(0);
        return world.lines().done(no) + depth.items() + depth.dead();
    }

    /** Checks that each event is queued once and in entity order, regardless of faults. */
    private void checkOrder(InstanceSpec instance) {
        Map<EntityRef, Long> last = new HashMap<>();
        for (Event event : world.database().waiting(Child.LINES.name(), instance.tenant(), instance.id())) {
            Long before = last.put(event.entity(), event.version());
            if (before != null && before >= event.version()) {
                world.broken(
                        Invariant.LINES,
                        instance.id() + " got v" + event.version() + " of " + event.entity() + " after v" + before);
            }
        }
    }
}
