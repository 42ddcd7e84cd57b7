// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.Event;
import dev.fanout.Queue.Item;
import dev.fanout.Settings;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.log.QueueItemEventCache;
import dev.fanout.internal.log.QueueItemEventCache.Found;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.Claims.Holder;
import dev.fanout.internal.store.Claims.Holding;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Queues;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads the events of claimed items, and gives back the claims whose events it cannot read. Thread-safe. */
record ItemLoader(
        String queue,
        QueueItemEventCache itemEventCache,
        WithdrawnEvents documents,
        Queues queues,
        ItemSettler settler,
        Settings settings) {

    /**
     * While no other event is readable either, a read failure counts only after this multiple of the allowed attempts.
     */
    private static final int UNREADABLE_ATTEMPTS_FACTOR = 3;

    private static final String UNREADABLE = "its event can't be read";
    private static final String GONE = "its event is not in the history any more";

    /** Returns the items of claims that came with their events. If any is left out, it reads them all. */
    List<Item> load(InstanceQueue instanceQueue, List<Claim> got, List<LogRecord> events, Holder holder) {
        itemEventCache.dropIfStale();
        if (events.size() < got.size()) {
            return load(List.of(instanceQueue), got, holder);
        }
        List<ClaimedItem> items = IntStream.range(0, got.size())
                .mapToObj(i -> new ClaimedItem(
                        queue, instanceQueue, got.get(i), events.get(i).event()))
                .toList();
        return read(got, Map.of(instanceQueue.no(), instanceQueue), () -> received(items));
    }

    /** Returns the bytes of events up to which a consumer claims ahead of its threads. */
    static long maxBytesAhead(Settings settings) {
        return Math.min(settings.slabBytes(), settings.memoryBytes() / 8);
    }

    /**
     * Returns the items of some claims on the given instances. A claim does not know the sizes of its events, so this gives back what
     * exceeds both the holder's threads and {@link #maxBytesAhead}.
     */
    List<Item> load(List<InstanceQueue> instanceQueues, List<Claim> got, Holder holder) {
        if (got.isEmpty()) {
            itemEventCache.dropIfStale();
            return List.of();
        }
        Map<Long, InstanceQueue> names =
                instanceQueues.stream().collect(Collectors.toMap(InstanceQueue::no, instanceQueue -> instanceQueue));
        boolean isBounded = holder.isAhead() && got.size() > holder.threads();
        long maxBytes = isBounded ? maxBytesAhead(settings) : Long.MAX_VALUE;
        Found found = read(got, names, () -> itemEventCache.of(queue, got, maxBytes));
        int present = (int) got.stream()
                .map(QueueItemEventCache.EventKey::of)
                .takeWhile(found.events()::containsKey)
                .count();
        if (isBounded && present < got.size()) {
            // Only an unbounded read proves that an event is gone.
            int kept = Math.max(holder.threads(), present);
            settler.giveBack(got.subList(kept, got.size()), names, holder);
            return load(instanceQueues, got.subList(0, kept), Holder.NONE);
        }
        List<ClaimedItem> stored = new ArrayList<>();
        List<Claim> gone = new ArrayList<>();
        List<Claim> unreadable = new ArrayList<>();
        List<Claim> later = new ArrayList<>();
        for (Claim claim : got) {
            QueueItemEventCache.EventKey eventKey = QueueItemEventCache.EventKey.of(claim);
            Event event = found.events().get(eventKey);
            InstanceQueue instanceQueue = names.get(claim.instanceNo());
            if (event != null
                    && unreadable.stream()
                            .anyMatch(one ->
                                    one.instanceNo() == claim.instanceNo() && one.entityNo() == claim.entityNo())) {
                later.add(claim); // MUST NOT overtake its entity's unreadable item
            } else if (event != null && instanceQueue != null) {
                stored.add(new ClaimedItem(queue, instanceQueue, claim, event));
            } else {
                (found.unreadable().contains(eventKey) ? unreadable : gone).add(claim);
            }
        }
        List<Item> items = read(got, names, () -> received(stored));
        // A server that is short of memory fails every read. That counts against an event only if it persists.
        boolean countsAsFailure = found.others()
                || unreadable.stream()
                        .allMatch(claim -> claim.attempt() > UNREADABLE_ATTEMPTS_FACTOR * settings.attempts());
        try {
            settler.releaseClaims(gone, names, Holding.rejected(GONE));
            for (Claim claim : unreadable) {
                Holding how = countsAsFailure
                        ? settler.nextRetry(claim, claim.attempt(), UNREADABLE)
                        : Holding.retry(settler.pauseOf(unreadable), UNREADABLE);
                settler.releaseClaims(List.of(claim), names, how);
            }
            settler.releaseClaims(later, names, Holding.retry(Duration.ZERO, null));
        } catch (RuntimeException failure) {
            if (items.isEmpty()) {
                throw failure;
            }
            // Deliver the readable items. The others return when their lease expires.
        }
        return items;
    }

    private List<Item> received(List<ClaimedItem> items) {
        return ClaimedItem.received(items.stream().map(this::replaceDeletion).toList(), documents);
    }

    /** A kept deletion that fails would block the erasure, so it returns as a tombstone if the instance takes those. */
    private ClaimedItem replaceDeletion(ClaimedItem item) {
        if (item.attempt() == 1 || !Erasures.isKept(item.event())) {
            return item;
        }
        Event tombstone = EngineAccess.tombstone(item.event());
        boolean takesTombstones = queues.list(queue, item.tenant(), Integer.MAX_VALUE).stream()
                .anyMatch(one -> one.spec().id().equals(item.instance())
                        && one.spec().filter().passesType(tombstone.type()));
        return takesTombstones ? item.with(tombstone) : item;
    }

    /** Runs a query. On failure, releases the claims so that they need not wait for their lease to expire. */
    private <R> R read(List<Claim> got, Map<Long, InstanceQueue> instanceQueues, Supplier<R> query) {
        try {
            return query.get();
        } catch (RuntimeException unread) {
            try {
                settler.releaseClaims(got, instanceQueues, new Holding(false, settler.pauseOf(got), false, 0, null));
            } catch (RuntimeException alsoThis) {
                unread.addSuppressed(alsoThis);
            }
            throw unread;
        }
    }
}
