// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.log.CursorStores;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.spi.Platform;
import java.util.List;

/**
 * How events reach what a child drives.
 *
 * @param <T> the transaction handle of the store
 */
public interface Delivery<T> {

    /**
     * Hands over events, and settles those that are acknowledged.
     *
     * @param plan where they are settled
     * @param events which events, in log order
     * @param checkpointer makes the step that writes what is settled by then, where the delivery itself writes it
     * @return the groups of events that were handed over together, with what was said of each
     * @throws Exception if a step could not be written; then nothing of it is
     */
    List<Handed> hand(SlabPlan plan, List<Due> events, Checkpointer checkpointer) throws Exception;

    /**
     * Does a bounded part of what there is to do beside the cursor, between its steps.
     *
     * @return when there is more to do
     * @throws Exception if a step could not be written; then nothing of it is
     */
    default NextStep aside() throws Exception {
        return NextStep.ON_SIGNAL;
    }

    /** Makes deliveries that need more of a cursor than its events, one for each partition. */
    interface Maker {

        /**
         * Makes one.
         *
         * @param <T> the transaction handle of the store
         * @param childFilter the child's filter
         * @param projectionInvoker watches over user code
         * @param cursorState where the cursor stands
         * @param cursorStores where it reads and writes
         * @param platform the clock
         * @return the delivery
         */
        <T> Delivery<T> make(
                ChildFilter childFilter,
                ProjectionInvoker projectionInvoker,
                CursorState<T> cursorState,
                CursorStores<T> cursorStores,
                Platform platform);
    }

    /**
     * Events that were handed over together.
     *
     * @param events the events
     * @param deliveryResult what was said of them
     */
    record Handed(List<Due> events, DeliveryResult deliveryResult) {}

    /**
     * Publishes to a child stream: the step that moves the cursor does it.
     *
     * @param <T> the transaction handle of the store
     * @return the delivery
     */
    static <T> Delivery<T> forward() {
        return (plan, events, checkpointer) -> {
            DeliveryResult deliveryResult = new DeliveryResult(
                    events.stream().map(event -> Outcome.applied()).toList(), false);
            plan.settle(events, deliveryResult.outcomes());
            return List.of(new Handed(events, deliveryResult));
        };
    }

    /**
     * Returns the events themselves.
     *
     * @param events those that are due
     * @return the same, without their places
     */
    static List<Event> eventsOf(List<Due> events) {
        return events.stream().map(Due::event).toList();
    }
}
