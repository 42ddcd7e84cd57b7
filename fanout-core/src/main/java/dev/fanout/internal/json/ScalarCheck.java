// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Finds the enum constants and JDBC dates that would arrive as other values. It examines each class once. Thread-safe. */
final class ScalarCheck {

    private static final Map<String, String> REPLACEMENTS =
            Map.of("java.sql.Date", "LocalDate", "java.sql.Time", "LocalTime");

    /** The JSON of a constant, and the other constant that it decodes to. */
    private record Collision(String json, Enum<?> arrivesAs) {}

    private final Function<Object, String> encoder;
    private final BiFunction<String, Class<?>, @Nullable Object> decoder;
    private final Map<Class<?>, Map<Enum<?>, Collision>> collisions = new ConcurrentHashMap<>();
    private final Set<List<Class<?>>> seenDates = ConcurrentHashMap.newKeySet();

    ScalarCheck(Function<Object, String> encoder, BiFunction<String, Class<?>, @Nullable Object> decoder) {
        this.encoder = encoder;
        this.decoder = decoder;
    }

    /** {@code survives} says whether a constant arrives unchanged in the object that holds it. */
    void check(@Nullable Object value, Object payload, Predicate<Enum<?>> survives) {
        if (value instanceof Enum<?> constant) {
            checkConstant(constant, payload, survives);
        } else if (value instanceof Date) {
            checkDate(value, payload);
        }
    }

    private void checkConstant(Enum<?> constant, Object payload, Predicate<Enum<?>> survives) {
        Class<? extends Enum<?>> type = constant.getDeclaringClass();
        if (!collisions.containsKey(type)) {
            collisions.put(type, findCollisions(type));
        }
        Collision collision = collisions.getOrDefault(type, Map.of()).get(constant);
        // A property can have a format of its own.
        if (collision != null && encoder.apply(payload).contains(collision.json()) && !survives.test(constant)) {
            throw new CodecException(
                    type.getName() + "." + constant.name() + " would arrive as "
                            + collision.arrivesAs().name() + ", because Jackson writes both as " + collision.json()
                            + ". Give only this constant a @JsonProperty with a name of its own, so that stored events stay readable",
                    null);
        }
    }

    /** A creator may map a constant with JSON of its own to another one on purpose. */
    private Map<Enum<?>, Collision> findCollisions(Class<? extends Enum<?>> type) {
        Map<Enum<?>, Collision> found = new HashMap<>();
        for (Enum<?> constant : type.getEnumConstants()) {
            try {
                String json = encoder.apply(constant);
                if (decoder.apply(json, type) instanceof Enum<?> other
                        && !other.equals(constant)
                        && encoder.apply(other).equals(json)) {
                    found.put(constant, new Collision(json, other));
                }
            } catch (RuntimeException unreadable) {
                LoggerFactory.getLogger(ScalarCheck.class).debug("{} may be meant only for writing", type);
            }
        }
        return found;
    }

    private void checkDate(Object value, Object payload) {
        String replacement = REPLACEMENTS.get(value.getClass().getName());
        if (replacement != null
                && seenDates.add(List.of(payload.getClass(), value.getClass()))
                && !encoder.apply(payload).contains("\"" + value + "\"")) {
            LoggerFactory.getLogger(ScalarCheck.class)
                    .warn(
                            "{} holds a {}, which is stored as an instant. It arrives with another value in another time zone."
                                    + " Use {}, with an upcaster that converts the stored instants in their writer's time zone",
                            payload.getClass().getName(),
                            value.getClass().getName(),
                            replacement);
        }
    }
}
