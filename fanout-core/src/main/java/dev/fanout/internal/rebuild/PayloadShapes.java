// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Event;
import dev.fanout.internal.text.JsonText;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Recognizes an event that does not carry the state of another type, by the payloads' top-level fields. This is the only
 * evidence if a projection ignores the event and still returns {@code applied}. Keeps one sample per type.
 */
final class PayloadShapes {

    private final Map<String, Set<String>> samples = new HashMap<>();

    void sample(Event event) {
        samples.computeIfAbsent(event.type(), type -> fields(event));
    }

    /** Returns whether an event lacks most fields of a type and is no larger, or is empty if the type has no sample. */
    boolean lacksStateOf(String type, Event event) {
        Set<String> sample = samples.get(type);
        if (sample == null) {
            return Set.of("{}", "null").contains(event.payload().json());
        }
        Set<String> own = fields(event);
        long shared = own.stream().filter(sample::contains).count();
        return own.size() <= sample.size() && shared * 2 < sample.size();
    }

    /** Returns the names of a payload's top-level fields. */
    private static Set<String> fields(Event event) {
        return JsonText.read(event.payload().json(), parser -> {
            Set<String> names = new HashSet<>();
            if (parser.isExpectedStartObjectToken()) {
                for (String name = parser.nextName(); name != null; name = parser.nextName()) {
                    names.add(name);
                    parser.nextToken();
                    parser.skipChildren();
                }
            }
            return names;
        });
    }
}
