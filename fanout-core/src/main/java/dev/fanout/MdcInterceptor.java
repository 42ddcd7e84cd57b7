// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** Implements {@link FanoutInterceptor#mdc()}. */
final class MdcInterceptor implements FanoutInterceptor {

    private static final String CHILD = "fanout.child";
    private static final String ENTITY = "fanout.entity";
    private static final String EVENT = "fanout.event";

    @Override
    public Scope beforeDelivery(Delivery delivery) {
        List<Event> events = delivery.events();
        EntityRef first = events.getFirst().entity();
        boolean oneEntity = events.stream().allMatch(event -> event.entity().equals(first));
        String child = replace(CHILD, delivery.child());
        // EntityRef.toString escapes the id, which may contain line breaks.
        String entity = replace(ENTITY, oneEntity ? first.toString() : null);
        String event =
                replace(EVENT, events.size() == 1 ? events.getFirst().id().toString() : null);
        return () -> {
            replace(CHILD, child);
            replace(ENTITY, entity);
            replace(EVENT, event);
        };
    }

    private static @Nullable String replace(String key, @Nullable String value) {
        String previous = MDC.get(key);
        if (value == null) {
            MDC.remove(key);
        } else {
            MDC.put(key, value);
        }
        return previous;
    }
}
