// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** A codec that knows the JSON names that it reads into a class. */
public interface PropertyNames {

    /** A property, with the type that remains without its containers, and the number of maps among those. */
    record Property(List<String> aliases, Type content, Class<?> contentClass, int maps) {}

    /** Returns the properties by sorted name. Empty for a map, an abstract type, or a class with its own deserializer. */
    Map<String, Property> propertyNames(Type type);

    /** Returns the names that it writes for a class, including those that getters compute. */
    Set<String> writtenNames(Class<?> type);

    /** Throws a {@code CodecException} if a field of a sealed type, at any depth, would lose the class of its value. */
    void checkSealedFields(Class<?> type);

    /** Returns whether decoding a subclass as its base class would drop properties, or fail on an unknown type id. */
    boolean losesProperties(Class<?> subclass, Class<?> base);

    /** Returns the names that a class lists in {@code @JsonIgnoreProperties}. */
    static Stream<String> ignoredBy(Class<?> type) {
        return PayloadClasses.hierarchy(type)
                .flatMap(owner -> Stream.ofNullable(owner.getAnnotation(JsonIgnoreProperties.class)))
                .flatMap(annotation -> Stream.of(annotation.value()));
    }

    /** Returns false if a class reads further top-level names through an unwrapped field. */
    static boolean isFlat(Class<?> type) {
        return PayloadClasses.fields(type).stream().noneMatch(field -> field.isAnnotationPresent(JsonUnwrapped.class));
    }
}
