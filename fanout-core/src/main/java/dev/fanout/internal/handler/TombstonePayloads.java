// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.handler;

import dev.fanout.EntityRef;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates a handler's argument for an erasure's tombstone, which has no payload. The class must have a field for the id, and no other
 * than one for the tenant, so no value is invented. Uses no codec, because only the codec knows the fields' names in JSON.
 */
public final class TombstonePayloads {

    private TombstonePayloads() {}

    /** Returns null unless the fields are named {@code id} or {@code <entity type>Id}, and {@code tenant} or {@code tenantId}. */
    public static <P> @Nullable P of(Class<P> type, EntityRef entity) {
        String own = entity.type().replaceAll("[-_.]", "") + "Id";
        return of(
                type,
                entity,
                name -> name.equals("id") || name.equalsIgnoreCase(own),
                name -> name.matches("tenant(Id)?"));
    }

    /** Returns null if the class has other fields, or cannot hold exactly this id and tenant. */
    public static <P> @Nullable P of(
            Class<P> type, EntityRef entity, Predicate<String> isId, Predicate<String> isTenant) {
        List<Field> fields = fields(type);
        if (fields.stream().map(Field::getName).filter(isId).count() != 1
                || !fields.stream().map(Field::getName).allMatch(isId.or(isTenant))) {
            return null;
        }
        try {
            Map<Field, Object> values = new LinkedHashMap<>();
            for (Field field : fields) {
                values.put(field, value(field.getType(), isId.test(field.getName()) ? entity.id() : entity.tenant()));
            }
            return create(type, values);
        } catch (ReflectiveOperationException | RuntimeException unfit) {
            return null;
        }
    }

    private static List<Field> fields(Class<?> type) {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass)
                .flatMap(each -> Stream.of(each.getDeclaredFields()))
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .toList();
    }

    /** Also creates a value object, such as {@code OrderId(UUID)}. */
    private static Object value(Class<?> type, String text) throws ReflectiveOperationException {
        List<Field> fields = type.isEnum() || type.getName().startsWith("java.") ? List.of() : fields(type);
        return fields.size() == 1
                ? create(
                        type, Map.of(fields.getFirst(), scalar(fields.getFirst().getType(), text)))
                : scalar(type, text);
    }

    private static Object scalar(Class<?> type, String text) {
        Object value = switch (type.getName()) {
            case "java.lang.String" -> text;
            case "long", "java.lang.Long" -> Long.valueOf(text);
            case "int", "java.lang.Integer" -> Integer.valueOf(text);
            case "java.math.BigInteger" -> new BigInteger(text);
            case "java.util.UUID" -> UUID.fromString(text);
            default ->
                Stream.of(type.isEnum() ? type.getEnumConstants() : new Object[0])
                        .filter(constant -> ((Enum<?>) constant).name().equals(text))
                        .findFirst()
                        .orElseThrow();
        };
        // The id "007" as a number would name another entity.
        if (!type.isEnum() && !value.toString().equals(text)) {
            throw new IllegalArgumentException("the conversion changes the value");
        }
        return value;
    }

    /** Uses a constructor, setters or fields that are not private, as the application's own code would. */
    private static <P> P create(Class<P> type, Map<Field, Object> values) throws ReflectiveOperationException {
        List<Field> fields = List.copyOf(values.keySet());
        Class<?>[] types = fields.stream().map(Field::getType).toArray(Class<?>[]::new);
        if (Stream.of(type.getDeclaredConstructors()).anyMatch(one -> Arrays.equals(one.getParameterTypes(), types))) {
            Constructor<P> constructor = type.getDeclaredConstructor(types);
            // If the id and the tenant have one type, only the parameters' names tell their order.
            boolean byName = !type.isRecord() && types.length == 2 && types[0] == types[1];
            Object[] arguments = new Object[types.length];
            for (int i = 0; i < arguments.length; i++) {
                String name = byName
                        ? constructor.getParameters()[i].getName()
                        : fields.get(i).getName();
                arguments[i] = values.get(fields.stream()
                        .filter(field -> field.getName().equals(name))
                        .findFirst()
                        .orElseThrow());
            }
            return accessible(constructor).newInstance(arguments);
        }
        P object = accessible(type.getDeclaredConstructor()).newInstance();
        for (Field field : fields) {
            String name = field.getName();
            if (!Modifier.isPrivate(field.getModifiers())) {
                accessible(field).set(object, values.get(field));
            } else {
                String setter = "set" + Character.toUpperCase(name.charAt(0)) + name.substring(1);
                accessible(type.getMethod(setter, field.getType())).invoke(object, values.get(field));
            }
        }
        return object;
    }

    /** The class itself need not be public. */
    private static <M extends AccessibleObject> M accessible(M member) {
        member.setAccessible(true);
        return member;
    }
}
