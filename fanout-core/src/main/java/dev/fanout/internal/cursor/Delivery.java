// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.cursor.SlabPlan.Due;
import dev.fanout.internal.step.Next;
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
     * @param steps makes the step that writes what is settled by then, where the delivery itself writes it
     * @return the groups of events that were handed over together, with what was said of each
     * @throws Exception if a step could not be written; then nothing of it is
     */
    List<Handed> hand(SlabPlan plan, List<Due> events, Steps steps) throws Exception;

    /**
     * Does a bounded part of what there is to do beside the cursor, between its steps.
     *
     * @return when there is more to do
     * @throws Exception if a step could not be written; then nothing of it is
     */
    default Next aside() throws Exception {
        return Next.ON_SIGNAL;
    }

    /** Makes deliveries that need more of a cursor than its events, one for each partition. */
    interface Maker {

        /**
         * Makes one.
         *
         * @param <T> the transaction handle of the store
         * @param passing the child's filter
         * @param handler watches over user code
         * @param ledger where the cursor stands
         * @param sources where it reads and writes
         * @param platform the clock
         * @return the delivery
         */
        <T> Delivery<T> make(Passing passing, Handler handler, Ledger<T> ledger, Sources<T> sources, Platform platform);
    }

    /**
     * Events that were handed over together.
     *
     * @param events the events
     * @param answers what was said of them
     */
    record Handed(List<Due> events, Answers answers) {}

    /**
     * Publishes to a child stream: the step that moves the cursor does it.
     *
     * @param <T> the transaction handle of the store
     * @return the delivery
     */
    static <T> Delivery<T> forward() {
        return (plan, events, steps) -> {
            Answers answers =
                    new Answers(events.stream().map(event -> Outcome.applied()).toList(), false);
            plan.settle(events, answers.outcomes());
            return List.of(new Handed(events, answers));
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
