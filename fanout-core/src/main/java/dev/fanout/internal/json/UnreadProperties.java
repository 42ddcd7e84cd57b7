// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the properties of a class that Jackson writes but does not read, such as {@code final UUID id = randomUUID()}.
 * Jackson 3 skips every final field, and both versions skip those that a builder lacks.
 *
 * <p>If such a property differs from the document, the document is decoded a second time, which reveals a shared instance. In
 * a new object, the field is set unless it is masked. After an upcast, the stored value of a computed field may be stale, so
 * only generated values are restored. Application code receives no value that is not in the document. Thread-safe.
 *
 * @param <P> the definition of a property in Jackson 2 or 3
 */
final class UnreadProperties<P> {

    private static final Logger LOG = LoggerFactory.getLogger(UnreadProperties.class);

    /** A property that Jackson writes, with its name in JSON and the type of its getter. */
    record Written<P>(
            P definition,
            String name,
            String javaName,
            Class<?> type,
            @Nullable JsonProperty annotation) {

        /** Returns whether the application has told Jackson not to read the property. */
        boolean isReadOnly(Class<?> owner) {
            return (annotation != null && annotation.access() == JsonProperty.Access.READ_ONLY)
                    || PayloadClasses.hierarchy(owner)
                            .flatMap(each -> Stream.of(each.getDeclaredMethods()))
                            .anyMatch(method -> method.getName().equalsIgnoreCase("set" + javaName)
                                    && method.isAnnotationPresent(JsonIgnore.class)
                                    && method.getAnnotation(JsonIgnore.class).value());
        }

        boolean belongsTo(Field field) {
            return new BeanShape.Property(javaName, true, false).belongsTo(field);
        }
    }

    /** Reads a property of the document as the type of a field. */
    interface Reader<P> {
        @Nullable
        Object read(P property, Field field) throws Exception;
    }

    /** If {@code exact}, the field has the name and the type of the property. Otherwise it is only a candidate. */
    private record Unread<P>(
            P definition, String name, @Nullable Field field, boolean exact) {}

    private final List<Unread<P>> unread = new ArrayList<>();
    private final Function<Object, Function<String, ?>> writer;
    private final boolean hasArguments;
    private final Set<Field> varying = ConcurrentHashMap.newKeySet();
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /**
     * Finds the unread properties.
     *
     * @param read the names of the properties that Jackson reads
     * @param ignored the names of those that the application has told it to ignore
     * @param hasArguments whether Jackson uses a builder, or a creator with parameters
     * @param writer encodes an object, and returns the JSON nodes of its properties by name
     */
    UnreadProperties(
            Class<?> type,
            List<Written<P>> written,
            Set<String> read,
            Set<String> ignored,
            boolean hasArguments,
            Function<Object, Function<String, ?>> writer) {
        this.writer = writer;
        this.hasArguments = hasArguments;
        List<Field> fields = type.isRecord() || PayloadClasses.isInner(type) ? List.of() : PayloadClasses.fields(type);
        List<Field> spare = fields.stream()
                .filter(field -> !field.getDeclaringClass().getName().startsWith("java."))
                .filter(field ->
                        !read.contains(field.getName()) && written.stream().noneMatch(one -> one.belongsTo(field)))
                .toList();
        for (Written<P> property : written) {
            if (property.isReadOnly(type) || ignored.contains(property.name()) || read.contains(property.name())) {
                continue;
            }
            Field named =
                    fields.stream().filter(property::belongsTo).findFirst().orElse(null);
            List<Field> alike = spare.stream()
                    .filter(field -> property.type().isAssignableFrom(field.getType()))
                    .toList();
            if (named != null) {
                unread.add(new Unread<>(
                        property.definition(), property.name(), named, named.getType() == property.type()));
            } else if (!spare.isEmpty()) { // otherwise the getter computes its value
                unread.add(new Unread<>(
                        property.definition(), property.name(), alike.size() == 1 ? alike.get(0) : null, false));
            }
        }
        if (read.isEmpty()
                && PayloadClasses.lostOnRead(type) != null
                && !unread.stream().map(Unread::field).toList().containsAll(spare)) {
            unread.clear(); // the codec refuses a class of which it can set no field
        }
        unread.sort(Comparator.comparing(property -> !property.exact()));
    }

    boolean isEmpty() {
        return unread.isEmpty();
    }

    /**
     * Gives a decoded object its stored values, and warns once about each one that it leaves.
     *
     * @param decoder decodes the document again, without restoring anything
     */
    @SuppressWarnings("ReferenceEquality") // a creator may return a shared instance
    void restore(Object value, Function<String, ?> stored, Callable<?> decoder, Reader<P> reader) {
        Function<String, ?> decoded = write(value);
        Object twin = null;
        for (Unread<P> property : unread) {
            Object expected = stored.apply(property.name());
            Object actual = decoded == null ? null : decoded.apply(property.name());
            // An inexact property may follow from a field that has just been restored.
            if (expected == null || expected.equals(actual) || (!property.exact() && has(value, property, expected))) {
                continue;
            }
            Field field = property.field();
            try {
                if (field != null && field.trySetAccessible()) {
                    twin = twin == null ? decoder.call() : twin;
                    Object before = field.get(value);
                    if (twin != value
                            && value.getClass().isInstance(twin)
                            && !isMasked(property, before, actual)
                            && (!Codecs.isDecodingUpcast() || isGenerated(field, value, twin))) {
                        field.set(value, reader.read(property.definition(), field));
                        if ((property.exact() && !isScaled(value, property, field)) || has(value, property, expected)) {
                            continue;
                        }
                        field.set(value, before);
                    }
                }
            } catch (Exception unreadable) {
                // Jackson's message may quote the payload.
                LOG.debug(
                        "{} cannot be restored: {}",
                        field,
                        unreadable.getClass().getName());
            }
            if (decoded != null && reported.add(property.name())) {
                LOG.warn(
                        "{} {} has another value of '{}' than was stored, because Jackson does not set that property."
                                + " Add a constructor parameter, builder method or setter for it, with a type that"
                                + " Jackson can read. If the value may differ, for example because it is computed, mark"
                                + " it with @JsonProperty(access = READ_ONLY)",
                        Codecs.isDecodingUpcast() ? "After an upcast, a decoded" : "A decoded",
                        value.getClass().getName(),
                        property.name());
            }
        }
    }

    /** A getter or serializer that masks its field has not stored the field's value. */
    private boolean isMasked(Unread<P> property, @Nullable Object value, @Nullable Object json) {
        boolean converted = isTime(value) || !(property.exact() || value instanceof CharSequence);
        return json != null
                && !converted
                && !RoundTripCheck.isEmpty(value)
                && !unquoted(json).equals(unquoted(node(value)));
    }

    /** A getter that converts a number does not show that while the field is zero, so this checks the restored value. */
    private boolean isScaled(Object value, Unread<P> property, Field field) throws IllegalAccessException {
        Function<String, ?> properties = field.get(value) instanceof Number ? write(value) : null;
        return properties != null && isMasked(property, field.get(value), properties.apply(property.name()));
    }

    /** Returns whether the field's value has a source other than the payload, such as a random generator or a clock. */
    private boolean isGenerated(Field field, Object value, @Nullable Object twin) throws IllegalAccessException {
        if (Modifier.isFinal(field.getModifiers())
                && (!hasArguments
                        || Stream.of(field.getDeclaringClass().getDeclaredConstructors())
                                .allMatch(one -> one.getParameterCount() == 0))) {
            return true;
        }
        if (differs(field, value, twin)) {
            varying.add(field); // two later decodings may agree by chance
        }
        return varying.contains(field) || CurrentTime.matches(field.get(value));
    }

    private static boolean isTime(@Nullable Object value) {
        return value instanceof Temporal
                || value instanceof Date
                || (value instanceof Long epoch && epoch > 1_000_000_000);
    }

    private boolean differs(Field field, Object first, @Nullable Object second) throws IllegalAccessException {
        Object one = field.get(first);
        Object other = field.get(second);
        return one instanceof Comparable ? !one.equals(other) : !Objects.equals(node(one), node(other));
    }

    private @Nullable Object node(@Nullable Object value) {
        return value == null ? null : writer.apply(Map.of("value", value)).apply("value");
    }

    private static String unquoted(@Nullable Object node) {
        return String.valueOf(node).replace("\"", "");
    }

    private boolean has(Object value, Unread<P> property, Object expected) {
        Function<String, ?> properties = write(value);
        return properties != null && expected.equals(properties.apply(property.name()));
    }

    /** Returns null if Jackson cannot write the object. Its class may be meant only for reading. */
    private @Nullable Function<String, ?> write(Object value) {
        try {
            return writer.apply(value);
        } catch (RuntimeException unwritable) {
            return null;
        }
    }
}
