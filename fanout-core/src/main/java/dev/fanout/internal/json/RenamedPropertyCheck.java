// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.internal.call.HandlerCall;
import java.lang.reflect.Field;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once of a class whose stored payload lacks a property and has an unknown one, as after a rename without an upcaster.
 * Old payloads come first, in a backlog and in a rebuild. So it compares the first of each, and then a sample. Thread-safe.
 */
final class RenamedPropertyCheck {

    private static final Logger LOG = LoggerFactory.getLogger(RenamedPropertyCheck.class);
    private static final int FIRST = 16;
    private static final int SAMPLE = 1_024;

    private final JacksonCodec codec;

    /** The live and the replayed payloads of each class. */
    private final Map<Class<?>, AtomicIntegerArray> counts = new ConcurrentHashMap<>();

    private final Set<Class<?>> finished = ConcurrentHashMap.newKeySet();

    RenamedPropertyCheck(JacksonCodec codec) {
        this.codec = codec;
    }

    /** Decodes JSON. It compares a second copy, because a getter may change its object, and only if a name matches no field. */
    @Nullable
    Object decode(String json, Type target) {
        Object value = codec.read(json, target);
        if (value == null || value instanceof Map || !json.startsWith("{")) {
            return value;
        }
        Class<?> type = value.getClass();
        int count = counts.computeIfAbsent(type, first -> new AtomicIntegerArray(2))
                .getAndIncrement(HandlerCall.isReplay() ? 1 : 0);
        if ((count % SAMPLE == 0 || (count > 0 && count < FIRST)) && !finished.contains(type)) {
            try {
                Object stored = codec.decode(json, Map.class);
                Set<String> fields = new HashSet<>();
                addFields(type, fields, new HashSet<>());
                if (hasOtherName(stored, fields)) {
                    Object copy = Objects.requireNonNull(codec.read(json, target));
                    compare(type, stored, codec.decode(codec.write(copy, JacksonCodec.Style.WITH_NULLS), Map.class));
                }
            } catch (Exception | AssertionError | LinkageError | StackOverflowError onlyForReading) {
                finished.add(type);
            }
        }
        return value;
    }

    private static void addFields(Type type, Set<String> names, Set<Type> visited) {
        if (type instanceof ParameterizedType generic) {
            addFields(generic.getRawType(), names, visited);
            Stream.of(generic.getActualTypeArguments()).forEach(argument -> addFields(argument, names, visited));
        } else if (type instanceof Class<?> plain && !plain.getName().startsWith("java.") && visited.add(plain)) {
            for (Field field : PayloadClasses.fields(plain)) {
                names.add(letters(field.getName()));
                addFields(field.getGenericType(), names, visited);
            }
        }
    }

    /** Jackson's own names for a type or an object id begin with an at sign. */
    private static boolean hasOtherName(@Nullable Object stored, Set<String> fields) {
        return stored != null
                && ((stored instanceof Map<?, ?> members
                                && !members.keySet().stream()
                                        .allMatch(name -> fields.contains(letters(name))
                                                || name.toString().startsWith("@")))
                        || RoundTripCheck.elements(stored).stream().anyMatch(member -> hasOtherName(member, fields)));
    }

    private static String letters(Object name) {
        return name.toString().replace("_", "").replace("-", "").toLowerCase(Locale.ROOT);
    }

    private void compare(Class<?> type, @Nullable Object stored, @Nullable Object decoded) {
        if (stored instanceof List<?> before
                && decoded instanceof List<?> after
                && !before.isEmpty()
                && !after.isEmpty()) {
            compare(type, before.getFirst(), after.getFirst());
        } else if (stored instanceof Map<?, ?> before && decoded instanceof Map<?, ?> after) {
            List<Object> absent = new ArrayList<>();
            after.forEach((name, value) -> {
                if (before.containsKey(name)) {
                    compare(type, before.get(name), value);
                } else if (RoundTripCheck.isEmpty(value)) {
                    absent.add(name);
                }
            });
            // An alias or a creator has read a value that arrived under another name.
            long unknown = before.entrySet().stream()
                    .filter(one -> !after.containsKey(one.getKey()) && !RoundTripCheck.isEmpty(one.getValue()))
                    .filter(one -> after.entrySet().stream()
                            .noneMatch(other -> !before.containsKey(other.getKey())
                                    && one.getValue().equals(other.getValue())))
                    .count();
            if (!absent.isEmpty() && unknown > 0 && finished.add(type)) {
                LOG.warn(
                        "A stored payload of {} lacks the properties {}, and has others that the class does not read. If you have"
                                + " renamed a property, its values arrive empty: keep the stored name with @JsonProperty or add an upcaster, and rebuild",
                        type.getName(),
                        absent);
            }
        }
    }
}
