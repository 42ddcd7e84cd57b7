// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import com.samskivert.mustache.Mustache;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The named values that a template reads. An absent value is stored as an empty string, which sections treat as false. */
final class Model implements Mustache.CustomContext {

    private final Map<String, Object> values = new HashMap<>();

    Model with(String name, @Nullable Object value) {
        Object present = value instanceof Optional<?> optional ? optional.orElse(null) : value;
        values.put(name, present == null ? "" : present);
        return this;
    }

    /** Adds a list, and the flag {@code <name>?} for whether it has elements. */
    Model withList(String name, List<?> list) {
        return with(name, list).with(name + "?", !list.isEmpty());
    }

    /** Adds a list as {@link #withList} does, with one row for each item. */
    <T> Model withRows(String name, Collection<T> items, Function<T, Model> row) {
        return withRows(name, items, items.size(), row);
    }

    <T> Model withRows(String name, Collection<T> items, int limit, Function<T, Model> row) {
        return withList(name, items.stream().limit(limit).map(row).toList());
    }

    @Override
    public @Nullable Object get(String name) {
        return values.get(name);
    }
}
