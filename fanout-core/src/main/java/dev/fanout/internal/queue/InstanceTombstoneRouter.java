// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Erasures.OfQueue;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.topology.ErasedTypeMatcher;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Decides, for one step, which instances receive the tombstones of erased entities regardless of filters: those that
 * were given an event of the entity. Any other instance receives a tombstone only if the filters accept it.
 */
final class InstanceTombstoneRouter {

    /** Caps the pairs of entity and instance that a step looks up. */
    private static final int MAX_PROBES = 50_000;

    private final QueueDeliveryFactory deliveryFactory;
    private final IndexedInstanceCache instanceCache;
    private final ChildFilter queueFilter;
    private final Erasures erasureEvidence;

    /** The instances that hold each erased entity. All instances count as holding an entity that is missing here. */
    private final Map<Long, Set<Long>> holders = new HashMap<>();

    InstanceTombstoneRouter(QueueDeliveryFactory deliveryFactory, ChildFilter queueFilter, Erasures erasureEvidence) {
        this.deliveryFactory = deliveryFactory;
        this.instanceCache = deliveryFactory.instanceCache();
        this.queueFilter = queueFilter;
        this.erasureEvidence = erasureEvidence;
    }

    /** Returns the queue's own filter, which the cursor does not apply to tombstones. */
    ChildFilter queueFilter() {
        return queueFilter;
    }

    /** Loads the holders for the tombstones in a prefix of the records, and returns that prefix. */
    List<LogRecord> prepare(List<LogRecord> records) {
        Map<Long, Event> erased = new HashMap<>();
        int end = 0;
        for (long probes = 0; end < records.size() && probes < MAX_PROBES; end++) {
            Event event = records.get(end).event();
            if (event.erased() && erased.putIfAbsent(records.get(end).entityNo(), event) == null) {
                probes += instanceCache.ofTenant(event.entity().tenant()).size();
            }
        }
        if (!erased.isEmpty()) {
            Map<Long, OfQueue> evidence =
                    erasureEvidence.ofQueue(deliveryFactory.attachment().child(), erased.keySet());
            erased.forEach((entity, tombstone) -> {
                OfQueue known = evidence.get(entity);
                if (known != null) {
                    holders.put(entity, holders(tombstone, known));
                }
            });
            records.subList(0, end).forEach(this::addReadersOfDeletion);
        }
        return records.subList(0, end);
    }

    /** An instance that names the type of a replaced deletion would have received it, even as the entity's only event. */
    private void addReadersOfDeletion(LogRecord record) {
        Erasures.replacedDeletion(record.event())
                .filter(queueFilter::passesType)
                .ifPresent(
                        type -> instanceCache.ofTenant(record.event().entity().tenant()).stream()
                                .filter(instance -> instance.filter().types().contains(type))
                                .forEach(instance -> given(instance, record)));
    }

    private Set<Long> holders(Event tombstone, OfQueue known) {
        Set<Long> instances = new TreeSet<>(known.received());
        ErasedTypeMatcher types = new ErasedTypeMatcher(tombstone, known.types(), deliveryFactory.upcasters());
        if (types.couldPass(queueFilter.declaratives())) {
            for (long no : known.unrecorded()) {
                CachedInstance instance = instanceCache.find(no);
                if (instance != null && types.couldPass(List.of(instance.filter()))) {
                    instances.add(no);
                }
            }
        }
        return instances;
    }

    /** Returns the instances whose declarative filter accepts a record, and for a tombstone also its holders. */
    Collection<CachedInstance> candidates(LogRecord record) {
        Event event = record.event();
        if (!event.erased()) {
            return instanceCache.matching(event);
        }
        Set<Long> known = holders.get(record.entityNo());
        if (known == null) {
            return instanceCache.ofTenant(event.entity().tenant());
        }
        Map<Long, CachedInstance> candidates = new LinkedHashMap<>();
        instanceCache.matching(event).forEach(instance -> candidates.put(instance.no(), instance));
        known.forEach(no -> candidates.computeIfAbsent(no, instanceCache::find));
        return candidates.values();
    }

    /** Returns whether a record is a tombstone that the instance receives whatever the filters say. */
    boolean bypassesFilters(CachedInstance instance, LogRecord record) {
        if (!record.event().erased()) {
            return false;
        }
        Set<Long> known = holders.get(record.entityNo());
        return known == null || known.contains(instance.no());
    }

    /** Records that this step gives a record to an instance. It may have been read before its entity was erased. */
    void given(CachedInstance instance, LogRecord record) {
        Set<Long> known = holders.isEmpty() ? null : holders.get(record.entityNo());
        if (known != null) {
            known.add(instance.no());
        }
    }
}
