// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.spi.Queues.Subscription;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** An instance of a queue as one node knows it: without its filter in words, by which it is found. */
final class Subscriber {

    private final long no;
    private final long change;
    private final boolean late;
    private final String tenant;
    private final String id;
    private final int depthLimit;
    private final String functionName;
    private final @Nullable Payload config;
    private final @Nullable Function<Payload, Predicate<Event>> maker;
    private volatile @Nullable Predicate<Event> function;

    Subscriber(Subscription stored, @Nullable Payload config, @Nullable Function<Payload, Predicate<Event>> maker) {
        this.no = stored.no();
        this.change = stored.change();
        this.late = stored.late();
        this.tenant = stored.tenant();
        this.id = stored.id();
        this.depthLimit = stored.depthLimit();
        this.functionName = Objects.requireNonNullElse(stored.function(), "");
        this.config = config;
        this.maker = maker;
    }

    /** {@return its number} */
    long no() {
        return no;
    }

    /** {@return the number of its last change} */
    long change() {
        return change;
    }

    /** {@return whether it began behind the queue's cursor} */
    boolean isLate() {
        return late;
    }

    /** {@return how many items may wait for it} */
    int depthLimit() {
        return depthLimit;
    }

    /** {@return the name of its filter function; empty if it has none} */
    String functionName() {
        return functionName;
    }

    /** {@return whether a function has to be asked} */
    boolean hasFunction() {
        return maker != null;
    }

    /**
     * Asks its function, which is made when it is needed first. Both are user code: they may throw anything, or hang.
     *
     * @param event an event that its filter in words lets through
     * @return whether the function does, too
     */
    boolean accepts(Event event) {
        Predicate<Event> known = function;
        if (known == null && maker != null && config != null) {
            known = Objects.requireNonNull(maker.apply(config), "the instance filter made null of the config");
            function = known;
        }
        return known == null || known.test(event);
    }

    /** Returns tenant and id, for messages. */
    @Override
    public String toString() {
        return tenant + "/" + id;
    }

    /** {@return whose instance it is} */
    String tenant() {
        return tenant;
    }

    /** {@return which one it is} */
    String id() {
        return id;
    }
}
