// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.time.temporal.Temporal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the properties of a class that Jackson writes but does not read, such as {@code final UUID id = randomUUID()}.
 * Jackson 3 skips every final field, and both versions skip those that a builder lacks.
 *
 * <p>If such a property differs from the document, the document is decoded a second time, which reveals a shared instance. In
 * a new object, the field is set unless it is masked. After an upcast, the stored value of a computed field may be stale. If
 * the upcast did more than move values, the object is compared with that of the original payload. No argument is invented.
 * Thread-safe.
 *
 * @param <P> the definition of a property in Jackson 2 or 3
 */
final class UnreadProperties<P> {

    private static final Logger LOG = LoggerFactory.getLogger(UnreadProperties.class);
    private static final long MAX_EPOCH_MILLIS = 100_000_000_000_000L;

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

    /** Decodes other JSON, or the same object again if that is null, without restoring anything. */
    interface Decoder {
        Object decode(@Nullable String json) throws IOException;
    }

    /** The JSON nodes of Jackson 2 or 3. */
    interface Trees {
        Function<String, ?> write(Object value);

        Object parse(String json);

        /** Returns the objects, at any depth, that have a property. */
        List<?> owners(Object node, String name);

        /** Returns a node as maps, lists and scalars. */
        Object unwrap(Object node);
    }

    /** If {@code exact}, the field has the name and the type of the property. Otherwise it is only a candidate. */
    private record Unread<P>(
            P definition, String name, @Nullable Field field, boolean exact) {}

    private final List<Unread<P>> unread = new ArrayList<>();
    private final Trees trees;
    private final Set<String> read;
    private final Set<String> arguments;
    private final List<String> writtenNames;
    private final Set<Field> varying = ConcurrentHashMap.newKeySet();
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    /** The sets name the properties that Jackson reads, ignores, and passes to a builder or creator. */
    UnreadProperties(
            Class<?> type,
            List<Written<P>> written,
            Set<String> read,
            Set<String> ignored,
            Set<String> arguments,
            Trees trees) {
        this.trees = trees;
        this.read = read;
        this.arguments = arguments;
        this.writtenNames = written.stream().map(Written::name).toList();
        List<Field> fields = type.isRecord() || PayloadClasses.isInner(type) ? List.of() : PayloadClasses.fields(type);
        List<Field> spare = fields.stream()
                .filter(field -> !field.getDeclaringClass().getName().startsWith("java."))
                .filter(field ->
                        !read.contains(field.getName()) && written.stream().noneMatch(one -> one.belongsTo(field)))
                .toList();
        for (Written<P> property : written) {
            String plain = property.name().replaceFirst("\\$.+", "");
            if (arguments.contains(plain) && !writtenNames.contains(plain)) {
                LOG.warn(
                        "{} cannot read '{}', because Jackson writes it as '{}'. In Kotlin, remove internal or add @get:JsonProperty(\"{}\")",
                        type.getName(),
                        plain,
                        property.name(),
                        plain);
            }
            if (property.isReadOnly(type) || ignored.contains(property.name()) || read.contains(property.name())) {
                continue;
            }
            Field named =
                    fields.stream().filter(property::belongsTo).findFirst().orElse(null);
            List<Field> alike = spare.stream()
                    .filter(field -> property.type().isAssignableFrom(field.getType()))
                    .toList();
            if (named != null || !spare.isEmpty()) { // otherwise the getter computes its value
                Field field = named == null && alike.size() == 1 ? alike.getFirst() : named;
                boolean exact = named != null && named.getType() == property.type();
                unread.add(new Unread<>(property.definition(), property.name(), field, exact));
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

    /** Gives a decoded object its stored values, and warns once about each one that it leaves. */
    @SuppressWarnings("ReferenceEquality") // a creator may return a shared instance
    void restore(Object value, Object json, UnaryOperator<String> names, Decoder decoder, Reader<P> reader) {
        Map<?, ?> stored = (Map<?, ?>) trees.unwrap(json);
        Function<String, ?> decoded = write(value);
        Object twin = null;
        for (Unread<P> property : unread) {
            String name = names.apply(property.name());
            Object expected = stored.get(name);
            Object actual = decoded == null ? null : decoded.apply(property.name());
            // An inexact property may follow from a field that has just been restored.
            if (!stored.containsKey(name)
                    || same(property, expected, actual)
                    || (!property.exact() && has(value, property, expected))) {
                continue;
            }
            Field field = property.field();
            try {
                if (field != null && field.trySetAccessible()) {
                    twin = twin == null ? decoder.decode(null) : twin;
                    Object before = field.get(value);
                    if (twin != value
                            && value.getClass().isInstance(twin)
                            && !isMasked(property, before, actual)
                            && isValid(field, value, name, members(json), names, decoder)) {
                        field.set(value, reader.read(property.definition(), field));
                        if ((property.exact() && !isScaled(value, property, field)) || has(value, property, expected)) {
                            continue;
                        }
                        field.set(value, before);
                    }
                }
            } catch (Exception unreadable) {
                LOG.debug("{} cannot be restored: {}", field, unreadable.getClass()); // the message may quote data
            }
            if (decoded != null && reported.add(property.name())) {
                LOG.warn(
                        "{} {} has another value of '{}' than was stored, because Jackson does not set that property."
                                + " Add a constructor parameter, builder method or setter for it, with a type that"
                                + " Jackson can read. Only if the value depends on other properties alone, mark"
                                + " it with @JsonProperty(access = READ_ONLY)",
                        Codecs.beforeUpcast() != null ? "After an upcast, a decoded" : "A decoded",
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
                && !json.toString()
                        .replace("\"", "")
                        .equals(String.valueOf(node(value)).replace("\"", ""));
    }

    /** A getter that converts a number does not show that while the field is zero, so this checks the restored value. */
    private boolean isScaled(Object value, Unread<P> property, Field field) throws IllegalAccessException {
        Function<String, ?> properties = field.get(value) instanceof Number ? write(value) : null;
        return properties != null && isMasked(property, field.get(value), properties.apply(property.name()));
    }

    /** Returns whether the document's value of a field still holds after an upcast, if there was one. */
    private boolean isValid(
            Field field, Object value, String name, Map<?, ?> now, UnaryOperator<String> names, Decoder decoder)
            throws IOException, IllegalAccessException {
        OriginalPayload payload = Codecs.beforeUpcast();
        if (payload == null || isIndependent(field, field.get(value))) {
            return true;
        }
        var owners = payload.owners.get(name);
        if (owners == null) {
            owners = trees.owners(trees.parse(payload.json), name).stream()
                    .collect(Collectors.groupingBy(one -> members(one).get(name)));
            payload.owners.put(name, owners);
        }
        // An upcaster may move an object, so the property's value identifies the original.
        Object original = owners.getOrDefault(now.get(name), List.of()).stream()
                .min(Comparator.comparingInt(
                        one -> changes(members(one), now, names).size()))
                .orElse(null);
        if (original == null) {
            return true; // the upcaster has set the value
        }
        Map<?, ?> old = members(original);
        List<?> changes = changes(old, now, names);
        if (changes.isEmpty()) {
            return true;
        }
        var difference = payload.difference(json -> plain(trees.unwrap(trees.parse(json)), false));
        boolean onlyMoved = changes.stream().noneMatch(key -> isNewInput(key, old, now, names, difference));
        if (onlyMoved && !changes.stream().allMatch(key -> covers(old.get(key), now.get(key)))) {
            return true; // the class cannot read the original layout
        }
        Object baseline;
        try {
            boolean complete = arguments.stream().map(names).allMatch(key -> covers(old.get(key), now.get(key)));
            baseline = complete ? decoder.decode(original.toString()) : null;
        } catch (IOException | RuntimeException outdated) {
            baseline = null;
        }
        Object twin = decoder.decode(null);
        if (differs(field, value, twin)) {
            varying.add(field); // two later decodings may agree by chance
        }
        Object first = field.get(value);
        boolean time = isTime(first) && !(first instanceof Long id && id > MAX_EPOCH_MILLIS);
        if (baseline == null) {
            boolean onlyAdded = old.entrySet().stream()
                    .allMatch(one -> now.entrySet().contains(one) || !difference.removes(one.getValue()));
            if (time && !onlyMoved && !onlyAdded && varying.contains(field) && reported.add(name)) {
                LOG.warn("{} keeps its stored time. If it is computed, set '{}' in the upcaster", field, name);
            }
            return onlyMoved || varying.contains(field) || (time && onlyAdded);
        }
        // A time that ignores the changed inputs follows the order of the three decodings.
        return time
                ? isOrdered(first, field.get(baseline)) && isOrdered(field.get(baseline), field.get(twin))
                : varying.contains(field) || !differs(field, value, baseline);
    }

    /** A final, immutable value cannot follow from the payload if the constructor that sets it has no parameter. */
    private boolean isIndependent(Field field, @Nullable Object value) {
        return Modifier.isFinal(field.getModifiers())
                && (value == null || value instanceof Comparable || value instanceof Record)
                && Stream.of(field.getDeclaringClass().getDeclaredConstructors())
                        .allMatch(constructor -> constructor.getParameterCount() == 0);
    }

    /** Returns whether the upcast has emptied a changed property that the class may read, or has given it a new value. */
    private boolean isNewInput(
            Object key,
            Map<?, ?> old,
            Map<?, ?> now,
            UnaryOperator<String> names,
            OriginalPayload.Difference difference) {
        Set<String> inputs = read.stream().map(names).collect(Collectors.toSet());
        Set<String> outputs = writtenNames.stream().map(names).collect(Collectors.toSet());
        if (OriginalPayload.scalars(now.get(key)).isEmpty()) {
            return inputs.contains(key) && difference.removes(old.get(key));
        }
        return (inputs.contains(key) || !outputs.contains(key)) && difference.adds(now.get(key));
    }

    private List<?> changes(Map<?, ?> old, Map<?, ?> now, UnaryOperator<String> names) {
        return Stream.concat(read.stream().map(names), old.keySet().stream().filter(now::containsKey))
                .filter(key -> !Objects.equals(old.get(key), now.get(key)))
                .toList();
    }

    /** Returns whether the original has every member, so that Jackson passes no default in place of one. */
    private static boolean covers(@Nullable Object old, @Nullable Object now) {
        return (old instanceof Map<?, ?> before && now instanceof Map<?, ?> after)
                ? after.keySet().stream().allMatch(key -> covers(before.get(key), after.get(key)))
                : (old != null || now == null);
    }

    @SuppressWarnings("unchecked")
    private static boolean isOrdered(Object first, Object second) {
        return ((Comparable<Object>) first).compareTo(second) <= 0;
    }

    private boolean same(Unread<P> property, @Nullable Object expected, @Nullable Object actual) {
        boolean set = property.field() != null
                && Set.class.isAssignableFrom(property.field().getType());
        return actual != null && plain(expected, set).equals(plain(trees.unwrap(actual), set));
    }

    private Map<?, ?> members(Object node) {
        return (Map<?, ?>) plain(trees.unwrap(node), false);
    }

    /** Returns a form that compares numbers by value, and the elements of a set without order. */
    private Object plain(@Nullable Object content, boolean set) {
        Map<Object, Object> parts = new HashMap<>();
        switch (content) {
            case Map<?, ?> members -> members.forEach((name, member) -> parts.put(name, plain(member, false)));
            case Iterable<?> elements -> {
                elements.forEach(one -> parts.put(set ? plain(one, false) : parts.size(), plain(one, false)));
                parts.put(-1, parts.size()); // so that a shorter list has a new value
            }
            case Number number
            when Double.isFinite(number.doubleValue()) -> {
                return new BigDecimal(number.toString()).stripTrailingZeros();
            }
            case null, default -> {
                return Optional.ofNullable(content);
            }
        }
        return parts;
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
        return value == null ? null : trees.write(Map.of("value", value)).apply("value");
    }

    private boolean has(Object value, Unread<P> property, @Nullable Object expected) {
        Function<String, ?> properties = write(value);
        return properties != null && same(property, expected, properties.apply(property.name()));
    }

    /** Returns null if Jackson cannot write the object. Its class may be meant only for reading. */
    private @Nullable Function<String, ?> write(Object value) {
        try {
            return trees.write(value);
        } catch (RuntimeException unwritable) {
            return null;
        }
    }
}
