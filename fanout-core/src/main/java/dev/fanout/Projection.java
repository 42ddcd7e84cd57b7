// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Writes events to an external store, such as a search index, a cache, a graph database or another service.
 *
 * <p>By default, one thread per partition calls the projection, so calls for different partitions run concurrently. The
 * events of one entity always arrive in version order. The engine holds no database connection during a call.
 *
 * <p>Delivery is at least once: a failure, a crash, a lost lease or a lost connection can repeat an event. Make writes
 * idempotent. Write by entity id and, if the store can, let it compare {@link Event#gateVersion()} and declare the
 * child with {@link ChildSpec#selfGated}.
 */
@FunctionalInterface
public interface Projection {

    /**
     * Applies an event. Its effect must be durable before this method returns {@link Outcome#applied()}.
     *
     * @param event the event, newer than every event of its entity that this projection has applied
     * @return the outcome
     * @throws Exception on failure; equivalent to returning {@link Outcome#failed}
     */
    Outcome apply(Event event) throws Exception;

    /**
     * Applies a batch of events in order. Override this method if the store is faster in bulk. The default applies the
     * events one by one and stops at the first that is not acknowledged.
     *
     * @param slab the batch in log order, never empty
     * @return the outcomes of a prefix of the batch, in order. Events without an outcome, and all events after the
     *     first unacknowledged one, are delivered again. A missing outcome counts as a failure of its event; to stop
     *     early without a failure, end the list with {@link Outcome#retry}
     * @throws Exception if the whole batch failed; the whole batch is delivered again
     */
    default List<Outcome> apply(List<Event> slab) throws Exception {
        List<Outcome> outcomes = new ArrayList<>(slab.size());
        for (Event event : slab) {
            Outcome outcome = outcomeOf(event);
            outcomes.add(outcome);
            if (!outcome.acknowledged()) {
                break;
            }
        }
        return outcomes;
    }

    /**
     * Empties the derived store before a rebuild in place. The default throws {@link FanoutException}.
     *
     * @throws Exception if the store cannot be emptied
     */
    default void reset() throws Exception {
        throw new FanoutException(getClass().getName() + " cannot empty its store: override reset()");
    }

    private Outcome outcomeOf(Event event) {
        try {
            return Objects.requireNonNull(apply(event), "apply(event) returned null instead of an outcome");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return Outcome.failed(interrupted);
        } catch (Throwable failure) {
            // Includes Error: rethrowing would discard the outcomes of the earlier events in the batch.
            return Outcome.failed(failure);
        }
    }
}
