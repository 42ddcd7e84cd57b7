// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.Queue.Depth;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.Queues.Registration;
import dev.fanout.internal.store.Storage;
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
final class QueueWorkload {

    /**
     * The name of a filter function, used by the queue and by some instances, that accepts every event but can fail.
     */
    static final String FLAKY_FILTER = "flaky";

    /** The FIFO instance that each tenant has from the start. */
    static final String ALL = "all";

    private static final Duration TIME_LIMIT = Duration.ofMinutes(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final String SLOW = "slow";
    private static final int SMALL_DEPTH_LIMIT = 3;

    private final SimulationContext context;
    private final Storage<MemoryTransaction> store;
    private final Map<Long, InstanceSpec> instances = new TreeMap<>();

    /** Uses a store without fault injection. */
    QueueWorkload(SimulationContext context, Storage<MemoryTransaction> store) {
        this.context = context;
        this.store = store;
    }

    /** Sets up the instances before any node runs. Does nothing if the run has no queue. */
    void start() {
        if (context.options().has(Use.QUEUES)) {
            context.tenants().forEach(this::start);
        }
    }

    private void start(String tenant) {
        register(InstanceSpec.of(tenant, ALL).inFlight(4).filter(FLAKY_FILTER));
        register(InstanceSpec.of(tenant, SLOW).depthLimit(SMALL_DEPTH_LIMIT).filter(FLAKY_FILTER));
        for (Policy policy : Policy.values()) {
            InstanceSpec late = InstanceSpec.of(tenant, "late-" + policy)
                    .policy(policy)
                    .inFlight(policy == Policy.FIFO ? 1 : 2)
                    .fromBeginning();
            InstanceSpec spec = policy == Policy.RANDOM ? late.filter(Filter.type(Child.EVEN)) : late;
            context.schedule(context.randomDuration(context.options().chaos()), () -> register(spec));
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
                    .register(Child.QUEUE.name(), List.of(registration))
                    .isPresent()) {
                long no = store.claims()
                        .instanceQueue(Child.QUEUE.name(), instance.tenant(), instance.id())
                        .orElseThrow()
                        .no();
                instances.put(no, instance);
                context.queueChecker().registered(no, instance, firstPartition());
                return;
            }
        } catch (IllegalArgumentException startsBeforeRepartition) {
            if (firstPartition() > 0) {
                return;
            }
            throw startsBeforeRepartition;
        } catch (FanoutException down) {
            context.trace().add(instance.id().hashCode());
        }
        context.schedule(Duration.ofMillis(300), () -> register(instance.fromBeginning()));
    }

    /** Returns the lowest partition from which a new instance receives events. */
    private int firstPartition() {
        Layout layout = store.leases().survey().layout();
        Layout.Attachment queue = layout.attachment(Child.QUEUE.name()).orElseThrow();
        return Math.max(layout.reading(queue).first(), context.model().logModel.firstUnended(queue.stream()));
    }

    void liftDepthLimits() {
        if (context.options().has(Use.QUEUES)) {
            context.tenants().forEach(tenant -> register(InstanceSpec.of(tenant, SLOW)));
        }
    }

    /** After faults stop, lifts the size limit and checks that every instance has received all published events. */
    void finish() {
        if (!context.options().has(Use.QUEUES)) {
            return;
        }
        liftDepthLimits();
        long begun = context.now();
        while (missing().keySet().stream()
                .anyMatch(instance ->
                        context.now() - begun < (mayMiss(instance) ? Duration.ofSeconds(10) : TIME_LIMIT).toNanos())) {
            store.leases()
                    .survey()
                    .layout()
                    .attachment(Child.QUEUE.name())
                    .ifPresent(queue -> store.parked().request(queue, Selection.ALL, Action.REQUEUE));
            instances.values().forEach(this::requeue);
            context.advance(POLL_INTERVAL);
            context.throwIfViolated();
        }
        missing().forEach((instance, missing) -> {
            if (missing < 0 || !mayMiss(instance)) {
                context.violated(Invariant.LINES, instance + " lacks " + missing + " events after " + TIME_LIMIT);
            }
        });
        instances.values().forEach(this::checkOrder);
        context.throwIfViolated();
    }

    /** The log holds no record for an instance before it is registered, nor while its queue is detached. */
    private boolean mayMiss(String instance) {
        Options options = context.options();
        return options.mayLose(Child.QUEUE)
                || (options.has(Fault.RETENTION) && (instance.contains("/late-") || options.has(Fault.ATTACHMENTS)));
    }

    private void requeue(InstanceSpec instance) {
        store.blocks().unpark(Child.QUEUE.name(), instance.tenant(), instance.id(), Optional.empty(), Action.REQUEUE);
    }

    /** Counts each instance's missing events. A negative count indicates duplicates. */
    private Map<String, Long> missing() {
        Map<String, Long> missing = new TreeMap<>();
        instances.forEach((no, instance) -> {
            long left = context.model().logModel.count(Child.QUEUE, instance) - receivedCount(no, instance);
            if (left != 0 && !isExplainedByErasures(instance, left)) {
                missing.put(instance.tenant() + "/" + instance.id(), left);
            }
        });
        return missing;
    }

    /** A filtered instance receives an erased event, of whatever type, only if it holds the entity. */
    private boolean isExplainedByErasures(InstanceSpec instance, long missing) {
        PartitionLog log =
                context.model().logModel.anyLog(context.model().logModel.streamNo(Child.ASSETS));
        ErasureModel erasures = context.model().erasures;
        return !instance.filter().isAnyType()
                && Math.abs(missing)
                        <= erasures.tombstones().keySet().stream()
                                .filter(entity -> entity.tenant().equals(instance.tenant()))
                                .flatMap(entity -> log.entriesOf(entity).stream())
                                .filter(entry -> erasures.covers(entry.entity(), entry.version())
                                        && instance.filter().passesType(entry.type()) == (missing > 0))
                                .count();
    }

    private long receivedCount(long no, InstanceSpec instance) {
        Depth depth = store.claims()
                .depths(Child.QUEUE.name(), instance.tenant(), Optional.of(instance.id()), 1)
                .get(0);
        return context.queueChecker().completedCount(no) + depth.items() + depth.dead();
    }

    /** Checks that each event is queued once and in entity order, regardless of faults. */
    private void checkOrder(InstanceSpec instance) {
        Map<EntityRef, Long> last = new HashMap<>();
        for (Event event : context.database().waiting(Child.QUEUE.name(), instance.tenant(), instance.id())) {
            Long before = last.put(event.entity(), event.version());
            if (before != null && before >= event.version()) {
                context.violated(
                        Invariant.LINES,
                        instance.id() + " received v" + event.version() + " of " + event.entity() + " after v"
                                + before);
            }
        }
    }
}
