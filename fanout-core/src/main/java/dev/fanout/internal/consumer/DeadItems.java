// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Event;
import dev.fanout.Queue.Dead;
import dev.fanout.internal.log.QueueItemEventCache;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Withdrawals.Reader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Lists, requeues and discards the dead items of one queue. Thread-safe. */
public final class DeadItems {

    private final String queue;
    private final Claims claims;
    private final QueueItemEventCache itemEventCache;
    private final WithdrawnEvents documents;
    private final DepthMonitor depths;
    private final Consumer<InstanceQueue> changed;

    /** {@code changed} receives each instance whose items have become claimable. */
    DeadItems(
            String queue,
            Claims claims,
            QueueItemEventCache itemEventCache,
            WithdrawnEvents documents,
            DepthMonitor depths,
            Consumer<InstanceQueue> changed) {
        this.queue = queue;
        this.claims = claims;
        this.itemEventCache = itemEventCache;
        this.documents = documents;
        this.depths = depths;
        this.changed = changed;
    }

    /** Requeues the items of an instance that became dead up to a time, and returns their number. */
    public long requeueUntil(String tenant, String instance, Instant until) {
        InstanceQueue line = claims.line(queue, tenant, instance).orElse(null);
        if (line == null) {
            return 0;
        }
        // With a time in the future, an item that dies again would otherwise be requeued without end.
        Set<Long> seen = new HashSet<>();
        long requeued = 0;
        while (true) {
            List<Long> page = new ArrayList<>();
            for (Claims.Dead dead : claims.dead(List.of(line.no()), 5_000)) {
                if (!dead.diedAt().isAfter(until) && seen.add(dead.claim().no())) {
                    page.add(dead.claim().no());
                }
            }
            if (page.isEmpty()) {
                depths.requeued(line);
                changed.accept(line);
                return requeued;
            }
            requeued += claims.requeue(line.no(), Optional.of(page));
        }
    }

    /** Lists the dead items of an instance. */
    public List<Dead> list(String tenant, String instance, int limit) {
        Optional<InstanceQueue> line = claims.line(queue, tenant, instance);
        if (line.isEmpty()) {
            return List.of();
        }
        List<Claims.Dead> dead = claims.dead(List.of(line.get().no()), limit);
        Map<QueueItemEventCache.EventKey, Event> events = itemEventCache
                .of(queue, dead.stream().map(Claims.Dead::claim).toList())
                .events();
        List<Dead> all = new ArrayList<>();
        for (Claims.Dead one : dead) {
            Event event = events.get(QueueItemEventCache.EventKey.of(one.claim()));
            if (event != null) {
                all.add(new Dead(new ClaimedItem(queue, line.get(), one.claim(), event), one.cause(), one.diedAt()));
            }
        }
        return documents.replace(
                all,
                one -> one.item().event(),
                one -> Reader.instance(line.get().no()),
                (one, deletion) ->
                        new Dead(ClaimedItem.of(queue, one.item()).with(deletion), one.cause(), one.diedAt()));
    }

    /** Requeues the dead items of an instance, and returns their number. */
    public long requeue(String tenant, String instance) {
        Optional<InstanceQueue> line = claims.line(queue, tenant, instance);
        long back = line.map(one -> claims.requeue(one.no(), Optional.empty())).orElse(0L);
        line.ifPresent(depths::requeued);
        line.ifPresent(changed);
        return back;
    }

    /** Deletes dead items that are unchanged since they were listed, and returns their number. */
    public long discard(List<Dead> items) {
        List<ClaimedItem> own =
                items.stream().map(dead -> ClaimedItem.of(queue, dead.item())).toList();
        long deleted = own.isEmpty()
                ? 0
                : claims.discard(own.stream().map(ClaimedItem::claim).toList());
        own.stream().map(ClaimedItem::line).distinct().forEach(changed.andThen(depths::requeued));
        return deleted;
    }
}
