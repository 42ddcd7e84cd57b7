// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonCreator;
import dev.fanout.CodecException;
import dev.fanout.internal.problem.RefusalReason;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a field of an abstract type whose JSON does not name the value's class. It refuses a sealed type, whose subtypes
 * often have the same JSON, so that no later release could tell them apart. For another type it only warns, at the field's
 * first value, because a sink may be the only reader. Thread-safe.
 */
final class TypeInfoCheck {

    private static final Logger LOG = LoggerFactory.getLogger(TypeInfoCheck.class);

    private final JacksonCodec codec;

    /** The fields of each class that have not passed the check yet, with the abstract and sealed classes in their types. */
    private final Map<Class<?>, Map<Field, List<Class<?>>>> unchecked = new ConcurrentHashMap<>();

    TypeInfoCheck(JacksonCodec codec) {
        this.codec = codec;
    }

    void register(BeanShape shape) {
        Map<Field, List<Class<?>>> fields = new ConcurrentHashMap<>();
        for (Field field : shape.written()) {
            fields.put(
                    field,
                    PayloadClasses.classesIn(field.getGenericType(), shape.type())
                            .filter(one -> isAbstract(one) || (one.isSealed() && !one.isEnum()))
                            .filter(one -> !one.getPackageName().startsWith("java."))
                            .toList());
        }
        fields.values().removeIf(List::isEmpty);
        unchecked.putIfAbsent(shape.type(), fields);
    }

    void check(Object owner, @Nullable Object payload) {
        Map<Field, List<Class<?>>> fields = unchecked.get(owner.getClass());
        if (fields == null || fields.isEmpty()) {
            return;
        }
        fields.forEach((field, types) -> {
            if (!hasValue(RoundTripCheck.read(field, owner), types)) {
                return;
            }
            Class<?> type = types.stream()
                    .filter(this::lacksTypeInfo)
                    .max(Comparator.comparing(Class::isSealed))
                    .orElse(null);
            // A creator or a deserializer of an enclosing class may choose the subclass.
            if (type == null || isDecodable(owner, type)) {
                fields.remove(field);
            } else if (type.isSealed()) {
                // The field stays unchecked, because the next payload may enclose it in another class.
                if (!decodesAsBean(payload, type)) {
                    throw RefusalReason.SEALED_FIELD.mark(
                            new CodecException(describe(owner.getClass(), field, "would lose its class", type), null));
                }
            } else if (fields.remove(field) != null && !decodesAsBean(payload, type)) {
                LOG.warn("{}", describe(owner.getClass(), field, "cannot be decoded", type));
            }
        });
    }

    /** Throws if a field has a sealed type without type information. */
    void refuseSealed(Class<?> owner, Field field) {
        for (Class<?> type : unchecked.getOrDefault(owner, Map.of()).getOrDefault(field, List.of())) {
            if (type.isSealed() && lacksTypeInfo(type)) {
                throw new CodecException(describe(owner, field, "would lose its class", type), null);
            }
        }
    }

    /** Returns whether a class has a creator or a deserializer of its own. */
    boolean mayChooseSubclass(Class<?> type) {
        return codec.propertyNames(type).isEmpty()
                || Stream.<Executable>concat(
                                Stream.of(type.getDeclaredConstructors()), Stream.of(type.getDeclaredMethods()))
                        .anyMatch(one -> one.isAnnotationPresent(JsonCreator.class));
    }

    private static boolean isAbstract(Class<?> type) {
        return Modifier.isAbstract(type.getModifiers()) && !type.isPrimitive() && !type.isEnum();
    }

    private static String describe(Class<?> owner, Field field, String problem, Class<?> type) {
        return owner.getName() + "." + field.getName()
                + " " + problem + ", because Jackson does not store which subtype of " + type.getName() + " it holds."
                + " Put @JsonTypeInfo and @JsonSubTypes on that type, or declare a concrete class";
    }

    /** A container or a generic class proves nothing, because Jackson decodes its content to maps. */
    private boolean decodesAsBean(@Nullable Object payload, Class<?> held) {
        return payload != null && payload.getClass().getTypeParameters().length == 0 && isDecodable(payload, held);
    }

    private boolean lacksTypeInfo(Class<?> type) {
        return isAbstract(type)
                ? problem(type).equals(Optional.of(PayloadClasses.noCreator(type)))
                : !mayChooseSubclass(type) && subclasses(type).anyMatch(one -> codec.losesProperties(one, type));
    }

    private static Stream<Class<?>> subclasses(Class<?> type) {
        return Stream.ofNullable(type.getPermittedSubclasses())
                .flatMap(Stream::of)
                .flatMap(one -> Stream.concat(Stream.of(one), subclasses(one)));
    }

    /** Decodes only if the class leaves the answer open, because a constructor may have side effects. */
    private boolean isDecodable(Object value, Class<?> held) {
        Class<?> type = value.getClass();
        return (mayChooseSubclass(type) || (isAbstract(held) && problem(type).isEmpty())) && decodes(value);
    }

    private boolean decodes(Object value) {
        try {
            return codec.decodeUnchecked(codec.write(value), value.getClass()) != null;
        } catch (RuntimeException unreadable) {
            return false;
        }
    }

    private Optional<String> problem(Class<?> type) {
        try {
            return codec.decodeProblem(type);
        } catch (RuntimeException unknown) {
            return Optional.empty(); // an application's deserializer must not fail an append
        }
    }

    /** A value of exactly a declared class loses nothing. */
    private static boolean hasValue(@Nullable Object value, List<Class<?>> declared) {
        return (value instanceof Collection
                        || value instanceof Map
                        || value instanceof Optional
                        || value instanceof Object[])
                ? RoundTripCheck.elements(value).stream().anyMatch(one -> hasValue(one, declared))
                : value != null && !declared.contains(value.getClass());
    }
}
