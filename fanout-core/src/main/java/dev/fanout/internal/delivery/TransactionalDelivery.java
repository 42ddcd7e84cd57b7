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
 * Delivers within the transaction that writes the step: all of the events, or none.
 *
 * <p>What was applied may show to be bad only when the projection has returned: a deferred constraint fails at the commit, and a
 * transaction that was failed, made read-only or ended takes no step. That is an answer like any other, of all the events that
 * were handed over: the round then tries entity by entity, and this, event by event. But the same is seen where the step itself
 * can't be written, whatever the events. So a step without any is written first: where that fails too, nothing is said of the
 * events, and the failure is the worker's.
 *
 * <p>A lost connection says nothing of the events, either, unless the store says that the delivery lost it.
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

    /** So that the event that is at fault is the one that is blamed. */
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

    /** Writes a step without the events; if that can't be, they are not what is in its way. */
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

        /** Returns what failed after the projection had returned, if that did. */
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

        /** Whether it was refused without saying which event is at fault. */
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
