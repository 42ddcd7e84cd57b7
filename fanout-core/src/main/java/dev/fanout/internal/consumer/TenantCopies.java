// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Claims.InstanceQueue;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Queues.Subscription;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Selects the instances that a consumer of one id in all tenants may claim from: the default tenant's, and those that belong to a
 * declaration for all tenants. Thread-safe.
 */
final class TenantCopies {

    private static final int PAGE = 10_000;

    private final String queue;
    private final String id;
    private final Queues queues;
    private final Set<Long> copies = new HashSet<>();
    private long knownChange;
    private long knownGeneration;

    TenantCopies(String queue, String id, Queues queues) {
        this.queue = queue;
        this.id = id;
        this.queues = queues;
    }

    /**
     * Returns those of some instances that the consumer serves. Reads the changes first, with one index probe if there are none,
     * because another application can declare a copy as its own at any time.
     *
     * @param generation that of {@link QueueItemEventCache}, which changes when a restore may have undone what was read
     */
    List<InstanceQueue> among(List<InstanceQueue> instanceQueues, long generation) {
        List<InstanceQueue> named = instanceQueues.stream()
                .filter(instanceQueue -> instanceQueue.id().equals(id))
                .toList();
        return named.stream().allMatch(TenantCopies::isDefault) ? named : marked(named, generation);
    }

    private synchronized List<InstanceQueue> marked(List<InstanceQueue> instanceQueues, long generation) {
        if (generation != knownGeneration) {
            knownGeneration = generation;
            knownChange = 0;
            copies.clear();
        }
        List<Subscription> page;
        do {
            page = queues.changes(queue, knownChange, PAGE);
            for (Subscription one : page) {
                if (one.allTenants() && !one.removed()) {
                    copies.add(one.no());
                } else {
                    copies.remove(one.no());
                }
                knownChange = one.change();
            }
        } while (page.size() == PAGE);
        return instanceQueues.stream()
                .filter(instanceQueue -> isDefault(instanceQueue) || copies.contains(instanceQueue.no()))
                .toList();
    }

    private static boolean isDefault(InstanceQueue instanceQueue) {
        return instanceQueue.tenant().equals(EntityRef.DEFAULT_TENANT);
    }
}
