// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Finds the enum constants and JDBC dates that would arrive as other values. It examines each class once. Thread-safe. */
final class ScalarCheck {

    private static final Map<String, String> REPLACEMENTS =
            Map.of("java.sql.Date", "LocalDate", "java.sql.Time", "LocalTime");

    /** The JSON of a constant, what it decodes to, whether that has the same JSON, and whether toString() causes that. */
    private record Change(String json, String arrivesAs, boolean shared, boolean refused, boolean onlyNameArrives) {

        String describe(Enum<?> constant) {
            return constant.getDeclaringClass().getName() + "." + constant.name() + " would arrive as " + arrivesAs
                    + ", because Jackson writes " + (shared ? "both" : "it") + " as " + json;
        }
    }

    private static final String ACCEPT_VALUE =
            "let the enum's @JsonCreator or deserializer accept that value, which also repairs stored events,"
                    + " or put @JsonValue on a method that returns what it accepts, such as name()";

    private final JacksonCodec codec;
    private final Map<Class<?>, Map<Enum<?>, Change>> changes = new ConcurrentHashMap<>();
    private final Set<List<?>> seen = ConcurrentHashMap.newKeySet();
    private final Set<Class<?>> reported = ConcurrentHashMap.newKeySet();

    ScalarCheck(JacksonCodec codec) {
        this.codec = codec;
    }

    /** {@code survives} says whether a constant arrives unchanged in the object that holds it. */
    void check(@Nullable Object value, Object payload, String json, Predicate<Enum<?>> survives) {
        if (value instanceof Enum<?> constant) {
            checkConstant(constant, json, survives);
        } else if (value instanceof Date) {
            checkDate(value, payload);
        }
    }

    private void checkConstant(Enum<?> constant, String json, Predicate<Enum<?>> survives) {
        Class<? extends Enum<?>> type = constant.getDeclaringClass();
        Change change = changesOf(type).get(constant);
        // A property can have a format of its own. A mere warning MUST NOT run the payload's code again.
        if (change == null
                || change.onlyNameArrives() // its readers are refused, and a sink needs the label
                || (!change.refused() && reported.contains(type))
                || !json.contains(change.json())
                || (change.refused() && survives.test(constant))) {
            return;
        }
        String problem = change.describe(constant);
        if (change.refused()) {
            throw new CodecException(
                    problem
                            + ". Give only this constant a @JsonProperty with a name of its own, so that stored events stay readable",
                    null);
        }
        if (reported.add(type)) {
            String remedy = change.shared()
                    ? "give each constant its own value in the enum's @JsonValue, @JsonProperty or serializer"
                    : ACCEPT_VALUE;
            LoggerFactory.getLogger(ScalarCheck.class).warn("{}. Unless you intend that, {}", problem, remedy);
        }
    }

    /** Explains why a class is an enum that is written with a label, and read only by its names. */
    Optional<String> rejectedLabel(Class<?> type) {
        return (type.isEnum() ? changesOf(type) : Map.<Enum<?>, Change>of())
                .entrySet().stream()
                        .filter(one -> one.getValue().onlyNameArrives())
                        .map(one -> one.getValue().describe(one.getKey()) + ". To correct that, " + ACCEPT_VALUE)
                        .sorted()
                        .findFirst();
    }

    private Map<Enum<?>, Change> changesOf(Class<?> type) {
        if (!changes.containsKey(type)) {
            changes.put(type, findChanges(type));
        }
        return changes.getOrDefault(type, Map.of());
    }

    /** Decodes each constant once. An annotation or a creator may merge constants on purpose, but a label does not. */
    private Map<Enum<?>, Change> findChanges(Class<?> type) {
        Map<Enum<?>, Change> found = new HashMap<>();
        for (Enum<?> constant : (Enum<?>[]) type.getEnumConstants()) {
            try {
                String json = codec.write(constant);
                if (!(codec.decodeUnchecked(json, type) instanceof Enum<?> other)) {
                    found.put(constant, new Change(json, "null", false, false, arrivesByName(constant)));
                } else if (!other.equals(constant)) {
                    boolean shared = codec.write(other).equals(json);
                    boolean refused = shared && !withoutToString(other).equals(withoutToString(constant));
                    found.put(
                            constant,
                            new Change(json, other.name(), shared, refused, !shared && arrivesByName(constant)));
                }
            } catch (RuntimeException unreadable) {
                LoggerFactory.getLogger(ScalarCheck.class).debug("{} may be meant only for writing", type);
            }
        }
        return found;
    }

    private boolean arrivesByName(Enum<?> constant) {
        try {
            return constant.equals(codec.decodeUnchecked(withoutToString(constant), constant.getDeclaringClass()));
        } catch (RuntimeException unreadable) {
            return false;
        }
    }

    private String withoutToString(Enum<?> constant) {
        return codec.write(constant, JacksonCodec.Style.WITHOUT_TO_STRING);
    }

    private void checkDate(Object value, Object payload) {
        String replacement = REPLACEMENTS.get(value.getClass().getName());
        if (replacement != null
                && seen.add(List.of(payload.getClass(), value.getClass()))
                && !codec.write(payload).contains("\"" + value + "\"")) {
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
