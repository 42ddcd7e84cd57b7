// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import dev.fanout.CodecException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Refuses a payload whose values show a loss that its classes only suggest. A class cannot tell a cache from content, so
 * this check encodes and decodes each suspect object and compares the copy. Records and beans whose fields all have
 * properties are never copied.
 * A payload whose JSON is complete is never refused, even if its own class cannot read it
 * back: a sink or another program may be its only reader. JSON that lacks a sealed type's subtype is not complete. Thread-safe.
 */
final class RoundTripCheck {

    private final JacksonCodec codec;
    private final Map<Type, Optional<String>> enumProblems = new ConcurrentHashMap<>();
    private final TypeInfoCheck typeInfo;
    private final ScalarCheck scalars;
    private final Map<Class<?>, BeanShape> shapes = new ConcurrentHashMap<>();
    private final Set<Field> reported = ConcurrentHashMap.newKeySet();

    /** A decoded object, with the JSON properties of the original and its own. */
    private record Copy(Object value, Map<?, ?> before, Map<?, ?> after) {}

    RoundTripCheck(JacksonCodec codec) {
        this.codec = codec;
        this.typeInfo = new TypeInfoCheck(codec);
        this.scalars = new ScalarCheck(codec);
    }

    /** Adds a class that Jackson writes as a bean. Objects of other classes are not inspected. */
    void register(BeanShape shape) {
        typeInfo.register(shape);
        shapes.put(shape.type(), shape);
    }

    /** Throws if a type holds an enum whose constants would all arrive as others. */
    void checkEnums(Type type) {
        Optional<String> problem = enumProblems.get(type);
        if (problem == null) {
            List<Class<?>> found =
                    new ArrayList<>(PayloadClasses.classesIn(type, Object.class).toList());
            Set<Class<?>> visited = new HashSet<>();
            List.copyOf(found)
                    .forEach(root -> visitFields(
                            root, visited, owner -> !codec.propertyNames(owner).isEmpty(), (owner, field) -> {
                                if (!field.isAnnotationPresent(JsonFormat.class)) {
                                    PayloadClasses.classesIn(field.getGenericType(), owner)
                                            .forEach(found::add);
                                }
                            }));
            problem = found.stream()
                    .flatMap(one -> scalars.rejectedLabel(one).stream())
                    .findFirst();
            enumProblems.put(type, problem);
        }
        if (problem.isPresent()) {
            throw PayloadClasses.undecodable(type.getTypeName(), problem.get());
        }
    }

    /** Implements {@link PropertyNames#checkSealedFields}. */
    void checkSealedFields(Class<?> type) {
        visitFields(type, new HashSet<>(), owner -> !typeInfo.mayChooseSubclass(owner), typeInfo::refuseSealed);
    }

    /** Passes each field with default serialization that a class can hold at any depth, and the class that has the field. */
    private void visitFields(
            Class<?> type, Set<Class<?>> visited, Predicate<Class<?>> enters, BiConsumer<Class<?>, Field> action) {
        if (type.getPackageName().startsWith("java.") || type.isEnum() || !visited.add(type)) {
            return;
        }
        var _ = codec.writtenNames(type); // registers the shape
        BeanShape shape = shapes.get(type);
        List<Class<?>> next = new ArrayList<>(type.isSealed() ? List.of(type.getPermittedSubclasses()) : List.of());
        Stream.ofNullable(type.getAnnotation(JsonSubTypes.class))
                .flatMap(all -> Stream.of(all.value()))
                .forEach(one -> next.add(one.value()));
        for (Field field : shape == null || !enters.test(type) ? List.<Field>of() : shape.written()) {
            List<Class<?>> held =
                    PayloadClasses.classesIn(field.getGenericType(), type).toList();
            // A setter or creator that takes another type converts the value itself.
            var read = codec.propertyNames(type).get(field.getName());
            if (read == null || held.contains(read.contentClass())) {
                action.accept(type, field);
                next.addAll(held);
            }
        }
        next.forEach(one -> visitFields(one, visited, enters, action));
    }

    /** Checks a payload and the objects in it. MUST follow encoding it, which registers its classes. */
    void check(@Nullable Object payload, String json) {
        visit(payload, null, payload, json, Collections.newSetFromMap(new IdentityHashMap<>(4)));
    }

    private void visit(
            @Nullable Object value,
            @Nullable Object owner,
            @Nullable Object payload,
            String json,
            Set<Object> visited) {
        if (value == null || payload == null) {
            return;
        }
        BeanShape shape = shapes.get(value.getClass());
        if (shape == null) {
            scalars.check(value, payload, json, constant -> survives(constant, owner));
            Collection<?> elements = elements(value);
            if (!elements.isEmpty() && visited.add(value)) {
                if (value instanceof Map<?, ?> map) {
                    map.keySet()
                            .forEach(key -> scalars.check(key, payload, json, constant -> survives(constant, owner)));
                }
                elements.forEach(element -> visit(element, owner, payload, json, visited));
            }
            return;
        }
        if (visited.add(value)) {
            checkFields(value, shape);
            warnOfIgnoredGetters(value, shape);
            typeInfo.check(value, payload);
            for (Field field : shape.written()) {
                if (!field.getType().isPrimitive()) {
                    visit(read(field, value), value, payload, json, visited);
                }
            }
        }
    }

    /** An object that Jackson cannot read may be meant only for writing. */
    private boolean survives(Enum<?> constant, @Nullable Object owner) {
        if (owner == null) {
            return false;
        }
        Copy copy = copy(owner, owner.getClass());
        return copy == null
                || Objects.requireNonNull(shapes.get(owner.getClass())).written().stream()
                        .allMatch(field -> !contains(read(field, owner), constant)
                                || contains(read(field, copy.value()), constant));
    }

    private static boolean contains(@Nullable Object value, Enum<?> constant) {
        return value != null
                && (constant.equals(value)
                        || (value instanceof Map<?, ?> map
                                && map.keySet().stream().anyMatch(constant::equals))
                        || elements(value).stream().anyMatch(element -> contains(element, constant)));
    }

    private void checkFields(Object value, BeanShape shape) {
        if (shape.unwrittenInputs().isEmpty()
                || shape.unwrittenInputs().stream().allMatch(field -> read(field, value) == null)) {
            return;
        }
        Copy copy = copy(value, shape.type());
        List<String> lost = new ArrayList<>();
        for (Field field : shape.unwrittenInputs()) {
            Object content = read(field, value);
            // A computed property does not carry the field if the copy lacks the content and has the same JSON.
            if (copy == null
                    ? !shape.hasComputed()
                            && !isEmpty(content)
                            && !shape.possiblyDerived().contains(field)
                    : differs(content, read(field, copy.value()))
                            && !recomputes(shape, field, copy.value(), content)
                            && (!shape.hasComputed() || copy.before().equals(copy.after()))) {
                lost.add(field.getName());
            }
        }
        if (!lost.isEmpty()) {
            throw new CodecException(
                    "it can't be written as JSON: " + PayloadClasses.leftOut(shape.type(), lost), null);
        }
    }

    /** Warns once of each field that was not refused, because it may be a cache or a collaborator. */
    private void warnOfIgnoredGetters(Object value, BeanShape shape) {
        shape.lowerCaseGetters().forEach((field, getter) -> {
            if (read(field, value) != null && reported.add(field)) {
                String format = "{}.{} is not stored, because Jackson does not take {}() for a getter. Put"
                        + " @JsonProperty on the field to store it, or @JsonIgnore to leave it out";
                LoggerFactory.getLogger(RoundTripCheck.class)
                        .warn(format, shape.type().getName(), field.getName(), getter.getName());
            }
        });
    }

    /** A getter may fill a cache from the stored fields, also with an object that has no {@code equals}. */
    private static boolean recomputes(BeanShape shape, Field field, Object copy, @Nullable Object content) {
        Method getter = shape.lowerCaseGetters().get(field);
        boolean mayFill = shape.possiblyDerived().contains(field) && isEmpty(read(field, copy));
        try {
            return getter != null
                    && (Objects.deepEquals(content, getter.invoke(copy)) || (mayFill && !isEmpty(read(field, copy))));
        } catch (ReflectiveOperationException failed) {
            return false;
        }
    }

    /** Returns null if Jackson cannot read the class. Such a class may be meant only for writing. */
    private @Nullable Copy copy(Object value, Class<?> type) {
        try {
            String json = codec.write(value);
            Object copy = codec.decodeUnchecked(json, type);
            return type.isInstance(copy)
                            && codec.decodeUnchecked(json, Map.class) instanceof Map<?, ?> before
                            && codec.decodeUnchecked(codec.write(Objects.requireNonNull(copy)), Map.class)
                                    instanceof Map<?, ?> after
                    ? new Copy(Objects.requireNonNull(copy), before, after)
                    : null;
        } catch (RuntimeException unreadable) {
            return null;
        }
    }

    /** Compares only values whose {@code equals} is known to compare content. */
    private static boolean differs(@Nullable Object original, @Nullable Object copy) {
        return original instanceof Comparable ? !original.equals(copy) : !isEmpty(original) && isEmpty(copy);
    }

    static boolean isEmpty(@Nullable Object value) {
        return value == null
                || value.equals(false)
                || (value instanceof Number number && number.doubleValue() == 0)
                || (value instanceof Collection<?> collection && collection.isEmpty())
                || (value instanceof Map<?, ?> map && map.isEmpty());
    }

    /** Iterates only the JDK's containers: another one may load its elements lazily. */
    static Collection<?> elements(Object value) {
        if (value instanceof Object[] array) {
            return Arrays.asList(array);
        }
        if (!value.getClass().getName().startsWith("java.util.")) {
            return List.of();
        }
        if (value instanceof Optional<?> optional) {
            return optional.stream().toList();
        }
        if (value instanceof Map<?, ?> map) {
            return map.values();
        }
        return value instanceof Collection<?> collection ? collection : List.of();
    }

    static @Nullable Object read(Field field, Object owner) {
        try {
            return field.get(owner);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException("BeanShape lists only accessible fields", impossible);
        }
    }
}
