// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Outcome;
import dev.fanout.internal.delivery.Checkpointer;
import dev.fanout.internal.delivery.Delivery;
import dev.fanout.internal.delivery.Delivery.Handed;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.delivery.RetryTracker;
import dev.fanout.internal.delivery.SlabPlan;
import dev.fanout.internal.delivery.SlabPlan.Due;
import dev.fanout.internal.lookahead.TenantInterleaver;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One attempt at a slab: all that is to be taken of it at once, in {@link TenantInterleaver} of its tenants, and, where something is refused, the
 * rest entity by entity, so that one broken event holds up no other. Where nothing at all succeeds for a while it stops trying: the
 * store is probably down. It begins nothing more once the partition may be another's.
 *
 * @param <T> the transaction handle of the store
 */
final class DeliveryAttempt<T> {

    /** How long to try one entity after another while none succeeds. */
    private static final long PROBING = Duration.ofSeconds(1).toNanos();

    private final SlabPlan plan;
    private final Iterator<List<Due>> shares;
    private final Delivery<T> delivery;
    private final Checkpointer checkpointer;
    private final RetryTracker retryTracker;
    private final BooleanSupplier owned;
    private final Platform platform;
    private final Map<Long, Due> broken = new HashMap<>();

    private @Nullable Outcome refusal;
    private boolean succeeded;
    private int handed;
    private long worked;

    DeliveryAttempt(
            SlabPlan plan,
            Iterator<List<Due>> shares,
            Delivery<T> delivery,
            Checkpointer checkpointer,
            RetryTracker retryTracker,
            BooleanSupplier owned,
            Platform platform) {
        this.plan = plan;
        this.shares = shares;
        this.delivery = delivery;
        this.checkpointer = checkpointer;
        this.retryTracker = retryTracker;
        this.owned = owned;
        this.platform = platform;
    }

    /** What was refused last, if anything was. */
    @Nullable
    Outcome refusal() {
        return refusal;
    }

    /** How many events it has handed over. */
    int handed() {
        return handed;
    }

    /** How many nanoseconds the child took for them. */
    long worked() {
        return worked;
    }

    /** Whether anything was acknowledged. */
    boolean hasSucceeded() {
        return succeeded;
    }

    /** Whether the projection said that the whole partition is to wait. */
    boolean isOver() {
        return DeliveryResult.isForAll(refusal);
    }

    /** Tries all that is due. */
    void run() throws Exception {
        if (plan.due().isEmpty()) {
            return;
        }
        long begun = platform.nanoTime();
        List<Due> tried = new ArrayList<>();
        boolean isSettled = true;
        while (refusal == null && isSettled && owned.getAsBoolean() && shares.hasNext()) {
            List<Due> share = shares.next();
            tried.addAll(share);
            hand(share);
            // MUST stop where only a part was taken: the next share would raise the gates above the rest
            isSettled = share.stream().allMatch(plan::isSettled);
        }
        if (refusal != null) {
            // only now: what takes long to fail must not take the others' time too
            oneByOne(tried, Deadline.forParts(begun, platform.nanoTime()));
        }
    }

    private void oneByOne(List<Due> tried, Deadline time) throws Exception {
        for (List<Due> entity : entities(tried)) {
            if (mustEnd(time)) {
                return;
            }
            hand(entity);
        }
        Set<Long> known = tried.stream().map(Due::entityNo).collect(Collectors.toSet());
        List<Due> left = plan.due().stream()
                .filter(one -> !known.contains(one.entityNo()))
                .toList();
        // whether a single event is broken, or all is, only others can tell
        for (List<Due> entity : entities(left)) {
            if (succeeded || mustEnd(time)) {
                return;
            }
            hand(entity.subList(0, 1));
        }
    }

    private boolean mustEnd(Deadline time) {
        long now = platform.nanoTime();
        return isOver() || !owned.getAsBoolean() || (succeeded ? time.isOver(now) : now - time.begun() > PROBING);
    }

    /** In a different order each time, so that a probe that stops early meets all of them in the end. */
    private List<List<Due>> entities(List<Due> some) {
        List<Due> open = some.stream()
                .filter(one -> !plan.isSettled(one) && isBeforeBroken(one))
                .toList();
        List<List<Due>> entities = new ArrayList<>(SlabPlan.byEntity(open));
        if (entities.size() > 1) {
            Collections.rotate(entities, Math.floorMod((int) platform.random(), entities.size()));
        }
        return entities;
    }

    /** What comes before an entity's broken event was good, and may have been rolled back with it. */
    private boolean isBeforeBroken(Due one) {
        Due known = broken.get(one.entityNo());
        return known == null || one.index() < known.index();
    }

    private void hand(List<Due> events) throws Exception {
        handed += events.size();
        long alarms = retryTracker.alarms();
        long begun = platform.nanoTime();
        List<Handed> groups = delivery.hand(plan, events, checkpointer);
        worked += platform.nanoTime() - begun;
        // MUST come before any failure: a call that ran beside one does not prove that the store was up after it
        groups.forEach(group -> group.events().stream().filter(plan::isSettled).forEach(one -> flows(one, alarms)));
        for (Handed group : groups) {
            judge(group);
        }
    }

    private void judge(Handed group) throws Exception {
        DeliveryResult deliveryResult = group.deliveryResult();
        List<Due> events = group.events();
        Outcome refused = deliveryResult.refusal();
        if (refused == null) {
            return;
        }
        refusal = isOver() ? refusal : refused;
        boolean oneEntity = SlabPlan.isOneEntity(events);
        if (DeliveryResult.isForAll(refused) || (deliveryResult.whole() && !oneEntity)) {
            return;
        }
        int at = deliveryResult.whole() ? 0 : deliveryResult.acknowledged();
        Due failed = events.get(at);
        broken.put(failed.entityNo(), failed);
        retryTracker.failed(failed.record(), refused, platform.nanoTime());
        if (oneEntity && at > 0 && !plan.isSettled(events.get(0))) {
            // what was good of it went with the transaction of what was not
            hand(events.subList(0, at));
        }
    }

    /** A projection may skip an event without asking its store. */
    private void flows(Due one, long alarms) {
        succeeded = true;
        if (plan.disposition(one.index()) == Disposition.SKIPPED) {
            retryTracker.drop(one.entityNo());
        } else {
            retryTracker.succeeded(one.entityNo(), alarms);
        }
    }
}
