// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.Filter;
import dev.fanout.Payload;
import dev.fanout.internal.store.Queues.Subscription;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A node's view of a queue instance. Its declarative filter is evaluated by the index in {@link IndexedInstanceCache}. */
final class CachedInstance {

    private final long no;
    private final long change;
    private final boolean late;
    private final String tenant;
    private final String id;
    private final int depthLimit;
    private final Filter filter;
    private final String functionName;
    private final @Nullable Payload config;
    private final @Nullable Function<Payload, Predicate<Event>> factory;
    private volatile @Nullable Predicate<Event> function;

    CachedInstance(
            Subscription stored, @Nullable Payload config, @Nullable Function<Payload, Predicate<Event>> factory) {
        this.no = stored.no();
        this.change = stored.change();
        this.late = stored.late();
        this.tenant = stored.tenant();
        this.id = stored.id();
        this.depthLimit = stored.depthLimit();
        this.filter = Filter.parse(stored.filter());
        this.functionName = Objects.requireNonNullElse(stored.function(), "");
        this.config = config;
        this.factory = factory;
    }

    long no() {
        return no;
    }

    /** Returns the sequence number of the instance's last change. */
    long change() {
        return change;
    }

    /** Returns whether the instance started behind the queue's cursor. */
    boolean isLate() {
        return late;
    }

    /** Returns the maximum number of pending items. */
    int depthLimit() {
        return depthLimit;
    }

    /** Returns the name of the filter function; empty if there is none. */
    String functionName() {
        return functionName;
    }

    /** Returns the declarative filter. */
    Filter filter() {
        return filter;
    }

    boolean hasFunction() {
        return factory != null;
    }

    /**
     * Calls the filter function, creating it on first use. Factory and function are user code, and may throw or hang.
     *
     * @param event an event that has passed the declarative filter
     */
    boolean accepts(Event event) {
        Predicate<Event> known = function;
        if (known == null && factory != null && config != null) {
            known = Objects.requireNonNull(factory.apply(config), "the instance filter returned null for the config");
            function = known;
        }
        return known == null || known.test(event);
    }

    /** Returns tenant and id, for messages. */
    @Override
    public String toString() {
        return tenant + "/" + id;
    }

    String tenant() {
        return tenant;
    }

    String id() {
        return id;
    }
}
