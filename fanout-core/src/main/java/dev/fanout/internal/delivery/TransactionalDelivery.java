// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.StoreUnavailableException;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Platform;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delivers events atomically, in the transaction that writes the checkpoint.
 *
 * <p>A failure may surface only after the projection has returned: a deferred constraint fails at commit, or the
 * projection aborted the transaction, made it read-only or ended it. That counts as a failure of all events in the
 * call. The caller then retries entity by entity, and this class event by event. A checkpoint that cannot be written at
 * all has the same symptom, so this class first writes a checkpoint without the events. If that fails too, the failure
 * belongs to the worker and not to the events.
 *
 * <p>A lost connection is not attributed to the events either, unless the store reports that the delivery caused it.
 *
 * @param <T> the transaction handle of the store
 */
public final class TransactionalDelivery<T> implements Delivery<T> {

    private final String child;
    private final TransactionalProjection<T> projection;
    private final ProjectionInvoker projectionInvoker;
    private final Cursors<T> cursors;
    private final Platform platform;

    public TransactionalDelivery(
            String child,
            TransactionalProjection<T> projection,
            ProjectionInvoker projectionInvoker,
            Cursors<T> cursors,
            Platform platform) {
        this.child = child;
        this.projection = projection;
        this.projectionInvoker = projectionInvoker;
        this.cursors = cursors;
        this.platform = platform;
    }

    @Override
    public List<Handed> hand(SlabPlan plan, List<Due> events, Checkpointer checkpointer) throws Exception {
        long begun = platform.nanoTime();
        Attempt attempt = new Attempt(plan, events, checkpointer);
        RuntimeException spoilt = attempt.run();
        if (spoilt != null) {
            prove(checkpointer, spoilt);
        }
        boolean isAnyOfThem = spoilt != null || attempt.isWhole();
        if (isAnyOfThem && SlabPlan.isOneEntity(events) && events.size() > 1) {
            return oneByOne(plan, events, checkpointer, Deadline.forParts(begun, platform.nanoTime()));
        }
        return spoilt == null ? attempt.handed : List.of(new Handed(events, DeliveryResult.failed(spoilt)));
    }

    /** Delivers events singly, to find the one that fails. */
    private List<Handed> oneByOne(SlabPlan plan, List<Due> events, Checkpointer checkpointer, Deadline time)
            throws Exception {
        List<Handed> handed = new ArrayList<>();
        for (Due event : events) {
            handed.addAll(hand(plan, List.of(event), checkpointer));
            if (!plan.isSettled(event) || time.isOver(platform.nanoTime())) {
                break;
            }
        }
        return handed;
    }

    /** Writes a checkpoint without the events. Throws if that fails too, since the events are then not the cause. */
    private void prove(Checkpointer checkpointer, RuntimeException spoilt) {
        try {
            Advance without = checkpointer.next();
            cursors.advance(without);
            checkpointer.written(without);
        } catch (StoreUnavailableException | FencedException | ForgottenException known) {
            throw known;
        } catch (RuntimeException whateverTheEvents) {
            spoilt.addSuppressed(whateverTheEvents);
            throw spoilt;
        }
    }

    /** One transaction. */
    private final class Attempt {
        private final SlabPlan plan;
        private final List<Due> events;
        private final Checkpointer checkpointer;
        private final List<Handed> handed = new ArrayList<>();
        private @Nullable Advance step;
        private boolean committed;

        Attempt(SlabPlan plan, List<Due> events, Checkpointer checkpointer) {
            this.plan = plan;
            this.events = events;
            this.checkpointer = checkpointer;
        }

        /** Runs the transaction. Returns the failure that occurred after the projection returned, or null. */
        @Nullable
        RuntimeException run() throws Exception {
            checkpointer.prepare();
            try {
                committed = cursors.advance(child, this::apply);
            } catch (StoreUnavailableException | FencedException | ForgottenException known) {
                throw known;
            } catch (RuntimeException failure) {
                if (step == null) {
                    throw failure;
                }
                return failure;
            } finally {
                if (!committed) {
                    plan.unsettle(events);
                }
            }
            if (committed && step != null) {
                checkpointer.written(step);
            }
            return null;
        }

        /** Returns whether the call failed without identifying an event. */
        boolean isWhole() {
            return handed.stream().anyMatch(one -> one.deliveryResult().whole());
        }

        private @Nullable Advance apply(T tx) {
            DeliveryResult deliveryResult = projectionInvoker.call(
                    Delivery.eventsOf(events), some -> projection.apply(some, tx), () -> cursors.patience(tx));
            plan.settle(events, deliveryResult.outcomes());
            handed.add(new Handed(events, deliveryResult));
            if (deliveryResult.refusal() == null) {
                step = checkpointer.next();
            }
            return step;
        }
    }
}
