// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Event;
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

    /** Scans valid JSON without a parser, because an application may have only its own codec. */
    private static Set<String> fields(Event event) {
        String json = event.payload().json();
        Set<String> names = new HashSet<>();
        int depth = 0;
        int stringStart = 0;
        for (int i = 0; i < json.length(); i++) {
            switch (json.charAt(i)) {
                case '{', '[' -> depth++;
                case '}', ']' -> depth--;
                case '"' -> {
                    stringStart = i;
                    i = closingQuote(json, i);
                }
                case ':' -> {
                    if (depth == 1) {
                        names.add(json.substring(stringStart, i).strip());
                    }
                }
                default -> {}
            }
        }
        return names;
    }

    private static int closingQuote(String json, int opening) {
        int at = opening + 1;
        while (at < json.length() && json.charAt(at) != '"') {
            at += json.charAt(at) == '\\' ? 2 : 1;
        }
        return at;
    }
}
