// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * How the fields of a class relate to the properties that Jackson writes for it.
 *
 * @param written the fields that have a property with default serialization
 * @param unwrittenInputs the fields without a property that callers can set or read
 * @param lowerCaseGetters the getters such as {@code geteMail()} of the fields without a property
 * @param possiblyDerived the fields that have such a getter, but no setter or parameter
 * @param hasComputed whether a property has no field of its name, so that it may carry the content of any field
 */
record BeanShape(
        Class<?> type,
        List<Field> written,
        List<Field> unwrittenInputs,
        Map<Field, Method> lowerCaseGetters,
        List<Field> possiblyDerived,
        boolean hasComputed) {

    /**
     * A property that Jackson writes.
     *
     * @param customized whether an annotation changes how its value is written or read
     */
    record Property(String javaName, boolean settable, boolean customized) {

        /** Lombok and Kotlin give the field {@code isPaid} the property {@code paid}. */
        boolean belongsTo(Field field) {
            String name = field.getName();
            return name.equals(javaName)
                    || (settable && (name.equalsIgnoreCase(javaName) || name.equalsIgnoreCase("is" + javaName)));
        }
    }

    static BeanShape of(Class<?> type, List<Property> properties, Set<String> configured) {
        List<Field> fields = PayloadClasses.fields(type);
        List<Field> written = fields.stream()
                .filter(field -> properties.stream().anyMatch(one -> one.belongsTo(field) && !one.customized()))
                .filter(Field::trySetAccessible)
                .toList();
        List<Field> unwritten = PayloadClasses.unconfiguredFields(type, configured).stream()
                .filter(field -> !type.isRecord() && properties.stream().noneMatch(one -> one.belongsTo(field)))
                .filter(field -> Stream.of("get", "is", "set")
                        .noneMatch(prefix -> configured.contains(prefix + field.getName())))
                .filter(field -> !isTransient(field) && field.trySetAccessible())
                .toList();
        Map<Field, Method> getters = new HashMap<>();
        unwritten.forEach(field -> PayloadClasses.lowerCaseGetter(type, field.getName())
                .filter(Method::trySetAccessible)
                .ifPresent(getter -> getters.put(field, getter)));
        List<Property> computed = properties.stream()
                .filter(one -> fields.stream().noneMatch(one::belongsTo))
                .toList();
        return new BeanShape(
                type,
                written,
                unwritten.stream()
                        .filter(field -> holdsData(field, getters.containsKey(field)))
                        .filter(field -> isInput(type, field) || (getters.containsKey(field) && isAssignable(field)))
                        .toList(),
                getters,
                getters.keySet().stream().filter(field -> !isInput(type, field)).toList(),
                !computed.isEmpty());
    }

    private static boolean isInput(Class<?> type, Field field) {
        return PayloadClasses.isReadable(field) || hasSetter(type, field) || hasParameter(field);
    }

    /** A final field that no constructor takes is probably computed, unless it is a container that callers fill. */
    private static boolean isAssignable(Field field) {
        Class<?> type = field.getType();
        return !Modifier.isFinal(field.getModifiers())
                || Collection.class.isAssignableFrom(type)
                || Map.class.isAssignableFrom(type)
                || Arrays.stream(field.getDeclaringClass().getDeclaredConstructors())
                        .anyMatch(one -> List.of(one.getParameterTypes()).contains(type));
    }

    private static boolean isTransient(Field field) {
        return Arrays.stream(field.getAnnotations())
                .anyMatch(one -> one.annotationType().getSimpleName().equals("Transient"));
    }

    /** A field of an abstract type, such as a clock or a listener, is taken for a collaborator. */
    private static boolean holdsData(Field field, boolean hasGetter) {
        Class<?> type = field.getType();
        return (hasGetter && (type == Number.class || type == CharSequence.class))
                || type.isPrimitive()
                || type.isArray()
                || type.isEnum()
                || Collection.class.isAssignableFrom(type)
                || Map.class.isAssignableFrom(type)
                || !Modifier.isAbstract(type.getModifiers());
    }

    private static boolean hasSetter(Class<?> type, Field field) {
        String name = field.getName();
        List<String> names = List.of(
                name, "set" + name, PayloadClasses.prefixed("set", name), PayloadClasses.prefixed("with", name));
        return PayloadClasses.hierarchy(type)
                .flatMap(each -> Arrays.stream(each.getDeclaredMethods()))
                .anyMatch(method -> method.getParameterCount() == 1
                        && !Modifier.isPrivate(method.getModifiers())
                        && names.contains(method.getName()));
    }

    private static boolean hasParameter(Field field) {
        return Arrays.stream(field.getDeclaringClass().getDeclaredConstructors())
                .anyMatch(constructor -> !constructor.isSynthetic() && takes(constructor, field));
    }

    /** Without parameter names, the constructor must have one parameter for each field of this field's type. */
    private static boolean takes(Constructor<?> constructor, Field field) {
        List<Parameter> candidates = Arrays.stream(constructor.getParameters())
                .filter(parameter -> parameter.getType() == field.getType() && !isExcluded(parameter))
                .toList();
        if (candidates.stream().allMatch(Parameter::isNamePresent)) {
            return candidates.stream().anyMatch(parameter -> parameter.getName().equals(field.getName()));
        }
        return candidates.size()
                == PayloadClasses.fields(field.getDeclaringClass()).stream()
                        .filter(other -> other.getType() == field.getType())
                        .count();
    }

    private static boolean isExcluded(Parameter parameter) {
        JsonProperty property = parameter.getAnnotation(JsonProperty.class);
        return parameter.isAnnotationPresent(JacksonInject.class)
                || (property != null && property.access() == JsonProperty.Access.WRITE_ONLY);
    }
}
