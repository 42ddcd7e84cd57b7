// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.tracing;

import dev.fanout.Append;
import dev.fanout.FanoutInterceptor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;

/** Stores the listed MDC entries in the headers of each append, and restores them around each delivery. */
public record MdcPropagation(List<String> keys) implements FanoutInterceptor {

    /** Keeps the entries apart from the application's headers and from reserved ones. Sinks omit this prefix. */
    private static final String PREFIX = "mdc-";

    @Override
    public Scope beforeAppend(List<Append> batch) {
        Map<String, String> headers = new HashMap<>();
        keys.forEach(key -> headers.compute(PREFIX + key, (name, _) -> MDC.get(key)));
        return new Scope() {
            @Override
            public Map<String, String> headers(Append append) {
                return headers;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public Scope beforeDelivery(Delivery delivery) {
        Map<String, @Nullable String> previous = new HashMap<>();
        keys.forEach(key -> previous.put(key, MDC.get(key)));
        for (String key : keys) {
            // A call with a batch gets only the values that all its events share.
            var values = delivery.events().stream()
                    .map(event -> event.headers().get(PREFIX + key))
                    .distinct()
                    .toList();
            set(key, values.size() == 1 ? values.getFirst() : null);
        }
        return () -> previous.forEach(MdcPropagation::set);
    }

    private static void set(String key, @Nullable String value) {
        if (value == null) {
            MDC.remove(key);
        } else {
            MDC.put(key, value);
        }
    }
}
