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
 * The instances of the queue, and what must have come to them in the end: one that is there before the first event, some that come at
 * any time and start at the beginning, one of them with a filter, and one whose line is soon full and then gets more room; the same for
 * each tenant.
 */
final class Lines {

    /** A filter function of the queue, and one of some instances: it passes all, unless it fails. */
    static final String FICKLE = "fickle";

    private static final Duration BOUND = Duration.ofMinutes(5);
    private static final Duration LOOK = Duration.ofMillis(100);
    private static final String SLOW = "slow";
    private static final int SHORT = 3;

    private final World world;
    private final Store<MemoryTransaction> store;
    private final Map<Long, InstanceSpec> instances = new TreeMap<>();

    /** Sees the lines as they are, without faults. */
    Lines(World world, Store<MemoryTransaction> store) {
        this.world = world;
        this.store = store;
    }

    /** Before any node runs; nothing, where there is no queue. */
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

    /** Until it succeeds: the database may be down, and the queue detached. Who comes later than meant misses nothing. */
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

    /** When nothing goes wrong any more: there is room for all, and all that was published has come to every instance. */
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

    /** How many events have not come to each instance, below zero where one has come twice. */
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

    /** Each event once, and those of an entity in order: whatever went wrong. */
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
