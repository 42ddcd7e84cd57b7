// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.Filter;
import dev.fanout.StartRefusedException;
import dev.fanout.StreamSpec;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.EngineAccess.RequiredMethod;
import dev.fanout.internal.upcast.Upcasters;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Refuses a handler or consumer that has a method for one event type, but lacks the one that a module requires with it. */
final class RequiredMethods {

    private record Reader(String name, Predicate<String> handles) {}

    private final List<RequiredMethod> rules = new ArrayList<>();
    private final List<Reader> consumers = new ArrayList<>();

    void add(RequiredMethod rule) {
        rules.add(rule);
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
        for (RequiredMethod rule : rules) {
            for (Reader reader : readers) {
                // Another process may declare a consumer's queue.
                ChildSpec<?> child = children.get(reader.name());
                if (!rule.exempt().contains(reader.name())
                        && (child == null || carries(child.stream(), rule.stream(), streams, children))
                        && handles(reader, rule.handled(), upcasters)
                        && !handles(reader, rule.required(), upcasters)) {
                    throw new StartRefusedException("'" + reader.name() + "' handles '" + rule.handled()
                            + "', but not '" + rule.required() + "', " + rule.explanation());
                }
            }
        }
    }

    private static boolean handles(Reader reader, String type, Upcasters upcasters) {
        return reader.handles().test(type)
                || upcasters.renames().stream()
                        .anyMatch(rename ->
                                rename.getKey().equals(type) && reader.handles().test(rename.getValue()));
    }

    private static boolean carries(
            @Nullable String stream,
            String source,
            Map<String, StreamSpec> streams,
            Map<String, ? extends ChildSpec<?>> children) {
        StreamSpec spec = stream == null ? null : streams.get(stream);
        return spec != null
                && (spec.name().equals(source)
                        || spec.included().contains(source)
                        || children.values().stream()
                                .anyMatch(parent -> spec.name().equals(parent.target())
                                        && carries(parent.stream(), source, streams, children)));
    }
}
