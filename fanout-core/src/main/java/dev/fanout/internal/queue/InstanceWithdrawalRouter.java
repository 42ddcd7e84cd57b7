// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Withdrawals;
import dev.fanout.internal.store.Withdrawals.Reader;
import dev.fanout.internal.store.Withdrawals.Withdrawal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** Tracks, for one step, which instances hold a document, and so receive its rejected events as {@linkplain Withdrawals deletions}. */
final class InstanceWithdrawalRouter {

    /** Caps the pairs of document and instance that one query returns. */
    private static final int MAX_PAIRS = 50_000;

    private final QueueDeliveryFactory deliveryFactory;
    private final WithdrawnEvents documents;
    private final Set<Long> loaded = new HashSet<>();

    /** The versions that the instances hold, for the documents of which the queue gets withdrawals. */
    private final Map<Long, Map<Long, Long>> holders = new HashMap<>();

    private final List<Withdrawal> unstored = new ArrayList<>();

    InstanceWithdrawalRouter(QueueDeliveryFactory deliveryFactory, WithdrawnEvents documents) {
        this.deliveryFactory = deliveryFactory;
        this.documents = documents;
    }

    WithdrawnEvents documents() {
        return documents;
    }

    /** Loads the holders for the first record, and for some that follow. MUST precede that record's offers. */
    void load(List<LogRecord> records) {
        if (!needsLoading(records.getFirst())) {
            return;
        }
        Set<Long> entities = new HashSet<>();
        long pairs = 0;
        for (int i = 0; i < records.size() && pairs < MAX_PAIRS; i++) {
            LogRecord record = records.get(i);
            if (needsLoading(record) && entities.add(record.entityNo())) {
                pairs += deliveryFactory
                        .instanceCache()
                        .count(record.event().entity().tenant());
            }
        }
        holders.putAll(documents.stored().holders(deliveryFactory.attachment(), entities));
        loaded.addAll(entities);
    }

    private boolean needsLoading(LogRecord record) {
        return documents.isDocument(record.event()) && !loaded.contains(record.entityNo());
    }

    /** Returns whether a record belongs to a document of which the queue gets withdrawals. */
    boolean covers(LogRecord record) {
        return !holders.isEmpty()
                && holders.containsKey(record.entityNo())
                && !record.event().erased();
    }

    /** Adds the instances that hold a record's document, or for which it is blocked, to those that match the record. */
    Collection<CachedInstance> candidates(LogRecord record, Collection<CachedInstance> matching) {
        if (!covers(record)) {
            return record.withdrawn() ? List.of() : matching;
        }
        Map<Long, CachedInstance> all = new LinkedHashMap<>();
        if (!record.withdrawn()) {
            matching.forEach(instance -> all.put(instance.no(), instance));
        }
        versions(record).keySet().forEach(no -> all.computeIfAbsent(no, deliveryFactory.instanceCache()::find));
        return all.values();
    }

    /** Returns whether an instance holds an earlier version of a covered record's document. */
    boolean holds(CachedInstance instance, LogRecord record) {
        long version = versions(record).getOrDefault(instance.no(), Withdrawals.NOT_HELD);
        return version != Withdrawals.NOT_HELD && version < record.event().version();
    }

    /** Records that a document is blocked for an instance, so that its later events wait there too. */
    void blocked(CachedInstance instance, LogRecord record) {
        if (covers(record)) {
            versions(record).putIfAbsent(instance.no(), Withdrawals.NOT_HELD);
        }
    }

    /** Records that this step enqueues a record for an instance. */
    void given(CachedInstance instance, LogRecord record) {
        Event event = record.event();
        if (record.withdrawn()) {
            unstored.add(new Withdrawal(Reader.instance(instance.no()), event));
        }
        if (covers(record) && !event.deleted()) {
            versions(record).merge(instance.no(), event.version(), Math::max);
        } else if (covers(record) && holds(instance, record)) {
            versions(record).put(instance.no(), Withdrawals.NOT_HELD);
        }
    }

    private Map<Long, Long> versions(LogRecord record) {
        return Objects.requireNonNull(holders.get(record.entityNo()));
    }

    /** Stores the step's withdrawals. MUST precede the write of its items. */
    void store() {
        if (!unstored.isEmpty()) {
            documents.stored().add(unstored);
        }
    }
}
