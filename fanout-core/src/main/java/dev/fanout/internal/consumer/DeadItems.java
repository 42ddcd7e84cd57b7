// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Event;
import dev.fanout.Queue.Dead;
import dev.fanout.internal.log.QueueItemEventCache;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.DeadItem;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Withdrawals.Reader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Lists, requeues and discards the dead items of one queue. Thread-safe.
 *
 * @param changed receives each instance whose items have become claimable
 */
public record DeadItems(
        String queue,
        Claims claims,
        QueueItemEventCache itemEventCache,
        WithdrawnEvents documents,
        DepthMonitor depths,
        Consumer<InstanceQueue> changed) {

    /** Lists the dead items of an instance. */
    public List<Dead> list(String tenant, String instance, int limit) {
        return load(claims.instanceQueue(queue, tenant, instance).stream()
                .flatMap(instanceQueue -> claims.dead(List.of(instanceQueue.no()), limit).stream()
                        .map(dead -> new DeadItem(instanceQueue, dead)))
                .toList());
    }

    /** Adds the events to dead items. */
    public List<Dead> load(List<DeadItem> items) {
        Map<QueueItemEventCache.EventKey, Event> events = itemEventCache
                .of(queue, items.stream().map(item -> item.dead().claim()).toList())
                .events();
        List<Dead> all = new ArrayList<>();
        for (DeadItem item : items) {
            Claims.Dead one = item.dead();
            Event event = events.get(QueueItemEventCache.EventKey.of(one.claim()));
            if (event != null) {
                all.add(new Dead(
                        new ClaimedItem(queue, item.instanceQueue(), one.claim(), event), one.cause(), one.diedAt()));
            }
        }
        return documents.replace(
                all,
                one -> one.item().event(),
                one -> Reader.instance(
                        ClaimedItem.of(queue, one.item()).instanceQueue().no()),
                (one, deletion) ->
                        new Dead(ClaimedItem.of(queue, one.item()).with(deletion), one.cause(), one.diedAt()));
    }

    /** Requeues the dead items of an instance, and returns their number. */
    public long requeue(String tenant, String instance) {
        Optional<InstanceQueue> instanceQueue = claims.instanceQueue(queue, tenant, instance);
        long back = instanceQueue
                .map(one -> claims.requeue(one.no(), Optional.empty()))
                .orElse(0L);
        instanceQueue.ifPresent(depths::requeued);
        instanceQueue.ifPresent(changed);
        return back;
    }

    /** Returns the items that the application has handed back, or refuses them if one is not from this queue. */
    public List<DeadItem> own(List<Dead> items) {
        return items.stream()
                .map(dead -> {
                    ClaimedItem item = ClaimedItem.of(queue, dead.item());
                    return new DeadItem(
                            item.instanceQueue(), new Claims.Dead(item.claim(), dead.cause(), dead.diedAt()));
                })
                .toList();
    }

    /** Requeues those of some items that are dead, one instance after another, and returns their number. */
    public long requeue(List<DeadItem> items) {
        Map<InstanceQueue, List<Long>> numbers = new LinkedHashMap<>();
        items.forEach(item -> numbers.computeIfAbsent(item.instanceQueue(), instanceQueue -> new ArrayList<>())
                .add(item.dead().claim().no()));
        long requeued = 0;
        for (Map.Entry<InstanceQueue, List<Long>> ofInstance : numbers.entrySet()) {
            requeued += claims.requeue(ofInstance.getKey().no(), Optional.of(ofInstance.getValue()));
            depths.requeued(ofInstance.getKey());
            changed.accept(ofInstance.getKey());
        }
        return requeued;
    }

    /** Deletes dead items that are unchanged since they were listed, and returns their number. */
    public long discard(List<DeadItem> items) {
        long deleted = items.isEmpty()
                ? 0
                : claims.discard(items.stream().map(item -> item.dead().claim()).toList());
        items.stream().map(DeadItem::instanceQueue).distinct().forEach(changed.andThen(depths::requeued));
        return deleted;
    }
}
