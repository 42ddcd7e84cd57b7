// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.internal.json.PropertyNames;
import dev.fanout.internal.json.PropertyNames.Property;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One object of a payload class: the payload itself, or one that is nested in it.
 *
 * @param path the names that lead to it, with {@code *} for the keys of a map
 */
record PayloadShape(List<String> path, Class<?> type, Map<String, Property> properties) {

    private static final int MAX_DEPTH = 6;

    /** The names that a class no longer reads, and those that are new. */
    record Change(PayloadShape shape, List<String> dropped, List<String> added) {

        boolean mayBeRename() {
            return !dropped.isEmpty() && !added.isEmpty();
        }

        /** Returns whether a stored object has a dropped name, and lacks an added one. */
        boolean affects(Map<?, ?> object) {
            return dropped.stream().anyMatch(object::containsKey)
                    && added.stream().anyMatch(name -> shape.namesOf(name).noneMatch(object::containsKey));
        }
    }

    static List<PayloadShape> of(Class<?> payload, PropertyNames codec) {
        List<PayloadShape> all = new ArrayList<>();
        collect(List.of(), payload, payload, codec, all);
        return all;
    }

    private static void collect(
            List<String> path, Type type, Class<?> plain, PropertyNames codec, List<PayloadShape> all) {
        boolean isRecursive = all.stream()
                .anyMatch(outer -> outer.type == plain && Collections.indexOfSubList(path, outer.path) == 0);
        if (isRecursive
                || path.size() > MAX_DEPTH
                || plain.getPackageName().startsWith("java.")
                || !PropertyNames.isFlat(plain)) {
            return;
        }
        Map<String, Property> properties = codec.propertyNames(type);
        all.add(new PayloadShape(path, plain, properties));
        properties.forEach((name, property) -> {
            List<String> next = new ArrayList<>(path);
            next.add(name);
            next.addAll(Collections.nCopies(property.maps(), "*"));
            collect(next, property.content(), property.contentClass(), codec, all);
        });
    }

    Change since(Collection<String> before) {
        List<String> dropped = new ArrayList<>(before);
        properties.keySet().stream().flatMap(this::namesOf).forEach(dropped::remove);
        PropertyNames.ignoredBy(type).forEach(dropped::remove);
        List<String> added = properties.keySet().stream()
                .filter(name -> namesOf(name).noneMatch(before::contains))
                .toList();
        return new Change(this, dropped, added);
    }

    private Stream<String> namesOf(String name) {
        return Stream.concat(
                Stream.of(name), Stream.ofNullable(properties.get(name)).flatMap(one -> one.aliases().stream()));
    }

    /** Lists the objects at this path of a payload that consists of maps, lists and scalars. */
    Stream<Map<?, ?>> objectsIn(@Nullable Object payload) {
        Stream<Map<?, ?>> found = objects(payload);
        for (String name : path) {
            found = found.flatMap(object -> objects(name.equals("*") ? object.values() : object.get(name)));
        }
        return found;
    }

    private static Stream<Map<?, ?>> objects(@Nullable Object node) {
        return switch (node) {
            case Map<?, ?> object -> Stream.of(object);
            case Collection<?> elements -> elements.stream().flatMap(PayloadShape::objects);
            case null, default -> Stream.empty();
        };
    }
}
