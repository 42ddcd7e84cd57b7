// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.upcast.Upcasters;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Refuses a handler or consumer that has a method for saved documents, but would skip their deletions. */
final class DocumentReaders {

    private record Reader(String name, Predicate<String> handles) {}

    private final Map<String, List<String>> partialChildren = new LinkedHashMap<>();
    private final List<Reader> consumers = new ArrayList<>();

    void addDocuments(String stream, List<String> partial) {
        partialChildren.put(stream, partial);
    }

    void addConsumer(String queue, Predicate<String> handles) {
        consumers.add(new Reader(queue, handles));
    }

    /** MUST follow the check for cycles among the streams. */
    void check(Map<String, StreamSpec> streams, Map<String, ? extends ChildSpec<?>> children, Upcasters upcasters) {
        List<Reader> readers = new ArrayList<>(consumers);
        for (ChildSpec<?> child : children.values()) {
            Filter filter = child.filter();
            if (filter != null && EngineAccess.routesByType(child)) {
                readers.add(new Reader(child.name(), filter::passesType));
            }
        }
        partialChildren.forEach((name, partial) -> {
            for (Reader reader : readers) {
                // Another process may declare a consumer's queue.
                ChildSpec<?> child = children.get(reader.name());
                if (!partial.contains(reader.name())
                        && (child == null || carries(child.stream(), name, streams, children))
                        && handles(reader, name + ".saved", upcasters)
                        && !handles(reader, name + ".deleted", upcasters)) {
                    throw new StartRefusedException("'" + reader.name() + "' handles '" + name + ".saved', but not '"
                            + name + ".deleted', so it would keep deleted and private documents. Add a method for that"
                            + " type, empty if it stores nothing, or name it in partialChildren ("
                            + RemedyText.property("fanout.documents", name) + ".partial-children)");
                }
            }
        });
    }

    private static boolean handles(Reader reader, String type, Upcasters upcasters) {
        return reader.handles().test(type)
                || upcasters.renames().stream()
                        .anyMatch(rename ->
                                rename.getKey().equals(type) && reader.handles().test(rename.getValue()));
    }

    private static boolean carries(
            @Nullable String stream,
            String documents,
            Map<String, StreamSpec> streams,
            Map<String, ? extends ChildSpec<?>> children) {
        StreamSpec spec = stream == null ? null : streams.get(stream);
        return spec != null
                && (spec.name().equals(documents)
                        || spec.included().contains(documents)
                        || children.values().stream()
                                .anyMatch(parent -> spec.name().equals(parent.target())
                                        && carries(parent.stream(), documents, streams, children)));
    }
}
