// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonCreator;
import dev.fanout.CodecException;
import dev.fanout.internal.problem.RefusalReason;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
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

    private final Function<Class<?>, Optional<String>> decodeProblem;
    private final Predicate<Object> decodes;

    /** The fields of each class that have not passed the check yet, with the abstract classes in their types. */
    private final Map<Class<?>, Map<Field, List<Class<?>>>> unchecked = new ConcurrentHashMap<>();

    TypeInfoCheck(Function<Class<?>, Optional<String>> decodeProblem, Predicate<Object> decodes) {
        this.decodeProblem = decodeProblem;
        this.decodes = decodes;
    }

    void register(BeanShape shape) {
        Map<Field, List<Class<?>>> fields = new ConcurrentHashMap<>();
        for (Field field : shape.written()) {
            fields.put(
                    field, abstractClasses(field.getGenericType(), shape.type()).toList());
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
            if (!hasValue(RoundTripCheck.read(field, owner))) {
                return;
            }
            Class<?> type = types.stream()
                    .filter(this::lacksTypeInfo)
                    .max(Comparator.comparing(Class::isSealed))
                    .orElse(null);
            // A creator or a deserializer of an enclosing class may choose the subclass.
            if (type == null || isDecodable(owner)) {
                fields.remove(field);
            } else if (type.isSealed()) {
                // The field stays unchecked, because the next payload may enclose it in another class.
                if (!decodesAsBean(payload)) {
                    throw RefusalReason.SEALED_FIELD.mark(
                            new CodecException(describe(owner, field, "would lose its class", type), null));
                }
            } else if (fields.remove(field) != null && !decodesAsBean(payload)) {
                LOG.warn("{}", describe(owner, field, "cannot be decoded", type));
            }
        });
    }

    private static String describe(Object owner, Field field, String problem, Class<?> type) {
        return owner.getClass().getName() + "." + field.getName()
                + " " + problem + ", because Jackson does not store which subtype of " + type.getName() + " it holds."
                + " Put @JsonTypeInfo and @JsonSubTypes on that type, or declare a concrete class";
    }

    /** A container or a generic class proves nothing, because Jackson decodes its content to maps. */
    private boolean decodesAsBean(@Nullable Object payload) {
        return payload != null && payload.getClass().getTypeParameters().length == 0 && isDecodable(payload);
    }

    private boolean lacksTypeInfo(Class<?> type) {
        return problem(type).equals(Optional.of(PayloadClasses.noCreator(type)));
    }

    /** Decodes only if the class leaves the answer open, because a constructor may have side effects. */
    private boolean isDecodable(Object value) {
        Class<?> type = value.getClass();
        boolean mayDelegate = Stream.<Executable>concat(
                        Stream.of(type.getDeclaredConstructors()), Stream.of(type.getDeclaredMethods()))
                .anyMatch(one -> one.isAnnotationPresent(JsonCreator.class));
        return (mayDelegate || problem(type).isEmpty()) && decodes.test(value);
    }

    private Optional<String> problem(Class<?> type) {
        try {
            return decodeProblem.apply(type);
        } catch (RuntimeException unknown) {
            return Optional.empty(); // an application's deserializer must not fail an append
        }
    }

    private static boolean hasValue(@Nullable Object value) {
        return (value instanceof Collection
                        || value instanceof Map
                        || value instanceof Optional
                        || value instanceof Object[])
                ? RoundTripCheck.elements(value).stream().anyMatch(TypeInfoCheck::hasValue)
                : value != null;
    }

    private static Stream<Class<?>> abstractClasses(Type type, Class<?> owner) {
        return switch (type) {
            case Class<?> array when array.isArray() -> abstractClasses(array.getComponentType(), owner);
            case Class<?> plain ->
                Stream.<Class<?>>of(plain)
                        .filter(one -> Modifier.isAbstract(one.getModifiers())
                                && !one.getPackageName().startsWith("java."));
            case ParameterizedType generic ->
                Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
                        .flatMap(part -> abstractClasses(part, owner));
            case GenericArrayType array -> abstractClasses(array.getGenericComponentType(), owner);
            case WildcardType wildcard -> abstractClasses(wildcard.getUpperBounds()[0], owner);
            // The owner may bind a type variable of its superclass.
            default ->
                owner.getGenericSuperclass() instanceof ParameterizedType parent
                        ? Stream.of(parent.getActualTypeArguments())
                                .flatMap(part -> abstractClasses(part, Object.class))
                        : Stream.empty();
        };
    }
}
