// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.delivery.Delivery.Handed;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.spi.Platform;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Delivers to a foreign store: all events in one call, or several entities at a time and each in order. No connection is held
 * meanwhile; what is settled is written by the worker afterwards.
 *
 * <p>No fence reaches such a store. So no further call MUST begin once the partition may be another's: it would write what is old
 * over what the new owner has written.
 *
 * @param <T> the transaction handle of the store
 * @param projection the projection
 * @param concurrency how many calls at a time
 * @param projectionInvoker makes them
 * @param owned whether the partition is this node's for certain
 * @param platform runs them
 */
public record ExternalDelivery<T>(
        Projection projection,
        int concurrency,
        ProjectionInvoker projectionInvoker,
        BooleanSupplier owned,
        Platform platform)
        implements Delivery<T> {

    @Override
    public List<Handed> hand(SlabPlan plan, List<Due> events, Checkpointer checkpointer) {
        List<Handed> handed = concurrency == 1 ? together(events) : byEntity(events);
        handed.forEach(
                group -> plan.settle(group.events(), group.deliveryResult().outcomes()));
        return handed;
    }

    private List<Handed> together(List<Due> events) {
        long begun = platform.nanoTime();
        Handed all = call(events);
        return all.deliveryResult().whole() && events.size() > 1 && SlabPlan.isOneEntity(events)
                ? oneByOne(events, Deadline.forParts(begun, platform.nanoTime()))
                : List.of(all);
    }

    /** So that the event that is at fault is the one that is blamed. */
    private List<Handed> oneByOne(List<Due> events, Deadline time) {
        List<Handed> handed = new ArrayList<>();
        for (int i = 0; i < events.size() && owned.getAsBoolean(); i++) {
            Handed one = call(events.subList(i, i + 1));
            handed.add(one);
            if (one.deliveryResult().refusal() != null || time.isOver(platform.nanoTime())) {
                break;
            }
        }
        return handed;
    }

    private List<Handed> byEntity(List<Due> events) {
        Queue<Handed> handed = new ConcurrentLinkedQueue<>();
        AtomicBoolean stopped = new AtomicBoolean();
        List<Runnable> calls = new ArrayList<>();
        for (List<Due> entity : longestFirst(SlabPlan.byEntity(events))) {
            calls.add(() -> {
                if (!stopped.get() && owned.getAsBoolean()) {
                    List<Handed> groups = together(entity);
                    handed.addAll(groups);
                    stopped.compareAndSet(false, groups.stream().anyMatch(ExternalDelivery::stopsOthers));
                }
            });
        }
        platform.executeAll(calls, concurrency);
        return List.copyOf(handed);
    }

    /** The store has asked to be left alone, or is silent: then each further call might take as long. */
    private static boolean stopsOthers(Handed group) {
        Outcome refusal = group.deliveryResult().refusal();
        return DeliveryResult.isForAll(refusal)
                || (refusal instanceof Outcome.Failed failed && failed.cause() instanceof HandlerTimeoutException);
    }

    private Handed call(List<Due> events) {
        return new Handed(events, projectionInvoker.call(Delivery.eventsOf(events), projection::apply));
    }

    /** So that no long one is left over when all others are done. */
    private static List<List<Due>> longestFirst(Collection<List<Due>> entities) {
        return entities.stream()
                .sorted(Comparator.comparingInt((List<Due> events) -> events.size())
                        .reversed())
                .toList();
    }
}
