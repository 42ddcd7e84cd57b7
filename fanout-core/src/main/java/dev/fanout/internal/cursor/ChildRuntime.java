// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.DeliveryContext;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.delivery.BatchDelivery;
import dev.fanout.internal.failure.ChildHealth;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.EntityOrder;
import dev.fanout.internal.topology.RejectionGuard;
import dev.fanout.internal.upcast.Upcasters;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The delivery target and state that all partitions of a child share on this node.
 *
 * @param <T> the transaction handle of the store
 * @param spec the child's declaration
 * @param childFilter the child's own filter
 * @param pathFilter supplies that filter combined with those of the parents; throws if this process does not declare them all
 * @param rejectionGuard decides whether a cursor may pass an event that the filter rejects
 * @param childHealth the child's recent successes and failures
 * @param forwardingTarget forwards records to the child stream; null for other kinds of child
 * @param queueDeliveryFactory creates the delivery that enqueues for instances; null unless the child is a queue
 * @param incarnation the database incarnation that delivered events carry
 * @param intercepted holds the projection to call: the declared one, wrapped in any interceptors
 * @param interceptedForHistory like {@code intercepted}, for events that are read from the history
 * @param deliveryContext sets the application's context around the projection; null if it has none
 * @param serial whether its transactions run one at a time across all partitions and processes
 * @param ordered whether the child gets each tenant's events in the order of the log, also across entities
 * @param onePartition whether the child reads a single partition
 * @param entityOrder classifies the child by the latest layout
 */
public record ChildRuntime<T>(
        ChildSpec<T> spec,
        ChildFilter childFilter,
        Supplier<ChildFilter> pathFilter,
        RejectionGuard rejectionGuard,
        Upcasters upcasters,
        ChildHealth childHealth,
        @Nullable ForwardingTarget forwardingTarget,
        BatchDelivery.@Nullable Factory queueDeliveryFactory,
        int incarnation,
        ChildSpec<T> intercepted,
        ChildSpec<T> interceptedForHistory,
        @Nullable DeliveryContext deliveryContext,
        PeriodicWork periodicWork,
        boolean serial,
        boolean ordered,
        boolean onePartition,
        Supplier<EntityOrder> entityOrder) {

    /** Returns a runtime for a backfill. Its filter MUST include the parents', which history events have not passed. */
    public ChildRuntime<T> forBackfill(ChildFilter filter, ChildSpec<T> projection) {
        return new ChildRuntime<>(
                spec,
                filter,
                pathFilter,
                rejectionGuard,
                upcasters,
                childHealth,
                null,
                null,
                incarnation,
                projection,
                projection,
                deliveryContext,
                periodicWork,
                serial,
                ordered,
                onePartition,
                entityOrder);
    }
}
