// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Codec;
import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.FilterIndex;
import dev.fanout.Payload;
import dev.fanout.spi.Queues;
import dev.fanout.spi.Queues.Subscription;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The instances of one queue, in this node's memory, by what they want.
 *
 * <p>It is brought up to date from the store before events are shown to it, by one probe where nothing has changed. An event that
 * was read before that was published before it, too; so an instance whose registration had returned by then is here, and whoever
 * registers gets everything that is published afterwards. No lock and no transaction is needed for that.
 *
 * <p>An instance gets events of its own tenant, so there is an index for each.
 *
 * <p>Safe for use by many threads: the partitions of a queue share it.
 */
public final class Subscriptions {

    private static final int PAGE = 10_000;

    private final String queue;
    private final Queues store;
    private final Map<String, Function<Payload, Predicate<Event>>> functions;
    private final Codec codec;

    private final Map<Long, Subscriber> all = new HashMap<>();
    private final Map<String, FilterIndex<Subscriber>> tenants = new HashMap<>();
    private final Map<Long, String> strange = new HashMap<>();
    private final DetachedCalls detachedCalls = new DetachedCalls();
    private long known;
    private long newest;

    /**
     * Makes an empty memory.
     *
     * @param queue the queue's name
     * @param store where its instances are kept
     * @param functions the functions that are registered here, by name
     * @param codec reads what functions are made from
     */
    public Subscriptions(
            String queue, Queues store, Map<String, Function<Payload, Predicate<Event>>> functions, Codec codec) {
        this.queue = queue;
        this.store = store;
        this.functions = functions;
        this.codec = codec;
    }

    /** {@return the filter calls that the queue's partitions no longer wait for} */
    DetachedCalls detachedCalls() {
        return detachedCalls;
    }

    /** Takes in what has changed since the last time. Reads without the lock: nobody waits for another's look at the store. */
    void refresh() {
        List<Subscription> page;
        do {
            page = store.changes(queue, known(), PAGE);
            take(page);
        } while (page.size() == PAGE);
    }

    /** {@return the number of the last change that was taken in} */
    synchronized long known() {
        return known;
    }

    /** What another has taken in meanwhile is newer. */
    private synchronized void take(List<Subscription> page) {
        page.stream().filter(one -> one.change() > known).forEach(one -> {
            take(one);
            known = one.change(); // MUST come last: one that can't be taken in must not be left out
        });
    }

    private void take(Subscription stored) {
        newest = Math.max(newest, stored.no());
        forget(stored);
        if (stored.removed()) {
            return;
        }
        String function = stored.function();
        if (function != null && !functions.containsKey(function)) {
            strange.put(stored.no(), function);
        }
        Subscriber one = new Subscriber(stored, config(stored), function == null ? null : maker(function));
        all.put(stored.no(), one);
        tenants.computeIfAbsent(stored.tenant(), tenant -> new FilterIndex<>()).put(one, Filter.parse(stored.filter()));
    }

    /** A partition may be in the middle of a step when another takes in a function that is not here: that must not pass all. */
    private Function<Payload, Predicate<Event>> maker(String function) {
        return functions.getOrDefault(function, config -> {
            throw new IllegalStateException("the instance filter " + function + " is not registered in this process");
        });
    }

    private @Nullable Payload config(Subscription stored) {
        if (stored.function() == null) {
            return null;
        }
        return Payload.of(stored.config() == null ? "null" : stored.config(), codec);
    }

    private void forget(Subscription stored) {
        strange.remove(stored.no());
        Subscriber before = all.remove(stored.no());
        FilterIndex<Subscriber> index = tenants.get(stored.tenant());
        if (before != null && index != null) {
            index.remove(before);
            if (index.isEmpty()) {
                tenants.remove(stored.tenant());
            }
        }
    }

    /**
     * Finds who wants an event by its filter in words. Functions are not asked.
     *
     * @param event the event
     * @return the instances of its tenant
     */
    synchronized Collection<Subscriber> wanting(Event event) {
        FilterIndex<Subscriber> index = tenants.get(event.entity().tenant());
        return index == null ? List.of() : index.passing(event);
    }

    /**
     * Finds an instance.
     *
     * @param no its number
     * @return the instance; null if it was removed
     */
    synchronized @Nullable Subscriber find(long no) {
        return all.get(no);
    }

    /**
     * Returns up to which instance everything is known.
     *
     * @return the highest number; one that becomes visible later has a higher one
     */
    synchronized long newest() {
        return newest;
    }

    /**
     * Returns which functions are used that are not registered here: while there are any, this node can't say who wants an event.
     *
     * @return their names, sorted
     */
    synchronized Set<String> strange() {
        return new TreeSet<>(strange.values());
    }
}
