// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.json.PropertyNames;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Layout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Refuses a release that renames a payload's property, by comparing its names with the sets that earlier releases stored.
 * Each set is a setting of the child, in the stored format {@code properties/<route>/<revision>/<names>}, whose value is its
 * sequence number. The store merges settings by name, so no node overwrites the set of another. Thread-safe.
 */
public final class PropertySets {

    private static final String PREFIX = "properties/";

    /** A payload class of a child. The route is the pattern of event types, after the instance's name in a queue. */
    public record Reader(String child, String route, Predicate<String> types, Class<?> payload) {}

    private final List<Reader> readers;
    private final Map<String, Map<String, String>> started = new ConcurrentHashMap<>();

    public PropertySets(List<Reader> readers) {
        this.readers = List.copyOf(readers);
    }

    /** Returns the sets that the last start read or added. A node repeats them, in case the store skipped or lost them. */
    public Map<String, String> of(String child) {
        return started.getOrDefault(child, Map.of());
    }

    /** Checks and stores the sets. MUST wait for the node's start, because other checks may refuse the release until then. */
    public void store(EngineConfig<?> config, Attachments store, Layout layout) {
        started.putAll(check(config, store, () -> layout));
        started.forEach((child, sets) ->
                layout.attachment(child).ifPresent(row -> store.storeSettings(Map.of(row.no(), sets))));
    }

    /** Checks the payload classes, and returns each child's stored and new sets. Writes nothing. */
    public Map<String, Map<String, String>> check(EngineConfig<?> config, Attachments store, Supplier<Layout> layout) {
        Map<String, Map<String, String>> all = new HashMap<>();
        boolean hasSchema = !readers.isEmpty() && !layout.get().attachments().isEmpty();
        for (Reader reader : readers) {
            if (hasSchema && config.codec() instanceof PropertyNames codec && PropertyNames.isFlat(reader.payload())) {
                Map<String, String> sets = all.computeIfAbsent(reader.child(), name -> read(name, config, store));
                int revision = config.upcasters().revision(reader.types());
                add(reader, codec.propertyNames(reader.payload()), revision, sets);
            }
        }
        return all;
    }

    private static Map<String, String> read(String name, EngineConfig<?> config, Attachments store) {
        Map<String, String> sets = new HashMap<>(store.settings(name));
        for (var child : config.children()) {
            String former = child.renamedFrom();
            if (sets.isEmpty() && child.name().equals(name) && former != null) {
                sets.putAll(store.settings(former));
            }
        }
        sets.keySet().removeIf(key -> !key.startsWith(PREFIX));
        return sets;
    }

    private static void add(Reader reader, Map<String, List<String>> aliases, int revision, Map<String, String> sets) {
        String route = PREFIX + reader.route() + "/";
        String scope = route + revision + "/";
        String names = String.join(", ", aliases.keySet());
        if (sets.keySet().stream().noneMatch(key -> key.startsWith(route) && key.endsWith("/" + names))) {
            sets.keySet().stream()
                    .filter(key -> key.startsWith(scope))
                    .max(Comparator.comparingInt(key -> Integer.parseInt(sets.get(key))))
                    .ifPresent(newest -> refuseRename(reader, aliases, newest.substring(scope.length())));
        }
        if (!names.isEmpty()) {
            sets.putIfAbsent(scope + names, String.valueOf(sets.size() + 1));
        }
    }

    private static void refuseRename(Reader reader, Map<String, List<String>> aliases, String stored) {
        List<String> before = List.of(stored.split(", ", -1));
        List<String> dropped = new ArrayList<>(before);
        dropped.removeAll(aliases.keySet());
        aliases.values().forEach(dropped::removeAll);
        PropertyNames.ignoredBy(reader.payload()).forEach(dropped::remove);
        List<String> added = new ArrayList<>(aliases.keySet());
        added.removeIf(name -> before.contains(name) || !Collections.disjoint(before, aliases.get(name)));
        if (!dropped.isEmpty() && !added.isEmpty()) {
            String type = reader.payload().getName();
            throw StartRefusedException.of(
                    """
                    the handler '%s' reads '%s' as %s, which drops the properties %s and adds %s, so renamed values \
                    would arrive empty. Nothing was changed.\
                    """.formatted(reader.child(), reader.route(), type, dropped, added),
                    """
                    Keep the stored name with @JsonProperty("%1$s"), or add an upcaster. @JsonAlias("%1$s") is safe \
                    only if no older release reads the new events, also after a rollback. For an unrelated removal, \
                    add @JsonIgnoreProperties("%1$s") to the class\
                    """.formatted(dropped.getFirst()));
        }
    }
}
