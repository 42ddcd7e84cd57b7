// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIdentityReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIgnoreType;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonView;
import dev.fanout.CodecException;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the fields that Jackson would silently leave out. Names only the annotations that both versions share. */
final class PayloadClasses {

    /** The annotations that change how a property's value is written or read. */
    static final List<Class<? extends Annotation>> CUSTOMIZING = List.of(
            JsonTypeInfo.class,
            JsonView.class,
            JsonIdentityReference.class,
            JsonIgnoreProperties.class,
            JsonIncludeProperties.class);

    static final List<Class<? extends Annotation>> EXCLUDING =
            List.of(JsonIgnore.class, JsonBackReference.class, JacksonInject.class);

    private PayloadClasses() {}

    /**
     * Explains why writing a class loses content, or returns null.
     *
     * <p>A class without properties loses all of its fields. A class with fewer properties than fields loses those that
     * other classes can read. Its other fields are internal state, such as a cached hash code.
     *
     * @param properties the properties that Jackson writes
     * @param configured the names of the fields and methods that the application has annotated or ignored
     */
    static @Nullable String lostOnWrite(Class<?> type, List<BeanShape.Property> properties, Set<String> configured) {
        List<String> written =
                properties.stream().map(BeanShape.Property::javaName).distinct().toList();
        List<Field> fields = unconfiguredFields(type, configured);
        // A property under another name may carry a field's content.
        if (written.stream()
                        .filter(name -> accessorNames(name).noneMatch(configured::contains))
                        .count()
                >= fields.size()) {
            return null;
        }
        List<String> lost = fields.stream()
                .filter(field -> written.isEmpty() || (!written.contains(field.getName()) && isReadable(field)))
                .map(Field::getName)
                .toList();
        return lost.isEmpty() ? null : leftOut(type, lost);
    }

    static String leftOut(Class<?> type, List<String> fields) {
        return "Jackson would leave out the fields " + fields + " of " + type.getName() + ". Make the class a record,"
                + " add public getters or @JsonProperty, or mark the fields with @JsonIgnore"
                + fields.stream()
                        .flatMap(field -> lowerCaseGetter(type, field).stream())
                        .findFirst()
                        .map(getter -> ". Jackson does not take " + getter.getName()
                                + "() for a getter, so put @JsonProperty on its field")
                        .orElse("")
                + (isKotlin(type) ? ". In Kotlin, remove private or write @field:JsonProperty" : "");
    }

    /** Finds a getter such as {@code geteMail()}, which IDEs generate and Jackson 3 ignores. */
    static Optional<Method> lowerCaseGetter(Class<?> type, String field) {
        List<String> names = Character.isUpperCase(field.charAt(0)) ? List.of() : List.of("get" + field, "is" + field);
        return Arrays.stream(type.getMethods())
                .filter(method -> method.getParameterCount() == 0 && names.contains(method.getName()))
                .findFirst();
    }

    /** Lists the fields that the application has neither annotated nor ignored. */
    static List<Field> unconfiguredFields(Class<?> type, Set<String> configured) {
        return fields(type).stream()
                .filter(field -> accessorNames(field.getName()).noneMatch(configured::contains))
                .filter(field -> !configured.contains(prefixed("set", field.getName())))
                .filter(field -> !field.getType().isAnnotationPresent(JsonIgnoreType.class))
                .toList();
    }

    /** Returns whether the class has instance fields, and the application has excluded each of them. */
    static boolean ignoresAllFields(Class<?> type, Set<String> configured) {
        return !fields(type).isEmpty() && unconfiguredFields(type, configured).isEmpty();
    }

    /** Returns whether an annotation decides if a field is written. On a setter, only {@code WRITE_ONLY} does. */
    static boolean configures(@Nullable JsonProperty annotation, Member member) {
        return annotation != null
                && (annotation.access() == JsonProperty.Access.WRITE_ONLY
                        || !(member instanceof Method method && method.getParameterCount() > 0));
    }

    static String prefixed(String prefix, String name) {
        return prefix + Character.toUpperCase(name.charAt(0)) + name.substring(1);
    }

    /** Explains why reading a class without writable properties loses content, or returns null. */
    static @Nullable String lostOnRead(Class<?> type) {
        List<String> lost = fields(type).stream().map(Field::getName).toList();
        return lost.isEmpty() || hasJacksonAnnotation(type)
                ? null
                : "Jackson would set none of the fields " + lost + " of " + type.getName() + ". Make the class a"
                        + " record, or add a @JsonCreator constructor, setters or @JsonProperty";
    }

    static String noCreator(Class<?> type) {
        return "Jackson cannot create a " + type.getName()
                + (Modifier.isAbstract(type.getModifiers())
                        ? ". Use a concrete class, or add @JsonTypeInfo"
                        : ". Make the class a record, or add a @JsonCreator constructor or one without parameters");
    }

    static String noModule(Class<?> type) {
        return "Jackson needs a module for " + type.getName() + ". Register it with the mapper";
    }

    static CodecException undecodable(String type, String problem) {
        return new CodecException("no payload can be decoded to " + type + ": " + problem, null);
    }

    /** Returns whether a document has anything that decoding could lose. */
    static boolean hasContent(String json) {
        String text = json.strip();
        return text.startsWith("{") && !text.substring(1).stripLeading().equals("}");
    }

    /** Returns whether the starter appends the class. Any other class may be meant only for reading. */
    static boolean isPublished(Class<?> type) {
        return hasAnnotation(type, "FanoutEvent");
    }

    static boolean isKotlin(Class<?> type) {
        return hasAnnotation(type, "Metadata");
    }

    private static boolean hasAnnotation(Class<?> type, String simpleName) {
        return Arrays.stream(type.getAnnotations())
                .anyMatch(one -> one.annotationType().getSimpleName().equals(simpleName));
    }

    /** Jackson creates such a class through the enclosing object. */
    static boolean isInner(Class<?> type) {
        return type.isMemberClass() && !Modifier.isStatic(type.getModifiers());
    }

    static List<Field> fields(Class<?> type) {
        return hierarchy(type)
                .flatMap(each -> Arrays.stream(each.getDeclaredFields()))
                .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                // Compilers and bytecode enhancers add these.
                .filter(field -> !field.isSynthetic() && !field.getName().contains("$"))
                .toList();
    }

    /** Lists the classes in the type of a field, including the type arguments that it can hold values of. */
    static Stream<Class<?>> classesIn(Type type, Class<?> owner) {
        return switch (type) {
            case Class<?> array when array.isArray() -> classesIn(array.getComponentType(), owner);
            case Class<?> plain -> Stream.of(plain);
            case ParameterizedType generic
            when !holdsArguments((Class<?>) generic.getRawType()) -> classesIn(generic.getRawType(), owner);
            case ParameterizedType generic ->
                Stream.concat(Stream.of(generic.getRawType()), Stream.of(generic.getActualTypeArguments()))
                        .flatMap(part -> classesIn(part, owner));
            case GenericArrayType array -> classesIn(array.getGenericComponentType(), owner);
            case WildcardType wildcard -> classesIn(wildcard.getUpperBounds()[0], owner);
            // The owner may bind a type variable of its superclass.
            default ->
                owner.getGenericSuperclass() instanceof ParameterizedType parent
                        ? Stream.of(parent.getActualTypeArguments()).flatMap(part -> classesIn(part, Object.class))
                        : Stream.empty();
        };
    }

    private static boolean holdsArguments(Class<?> generic) {
        return generic != Class.class
                && (Modifier.isAbstract(generic.getModifiers())
                        || generic.getName().startsWith("java.")
                        || fields(generic).stream().anyMatch(field -> !(field.getGenericType() instanceof Class)));
    }

    static Stream<Class<?>> hierarchy(Class<?> type) {
        return Stream.<Class<?>>iterate(type, each -> each != null && each != Object.class, Class::getSuperclass);
    }

    private static Stream<String> accessorNames(String name) {
        return Stream.of(name, prefixed("get", name), prefixed("is", name));
    }

    static boolean isReadable(Field field) {
        if (field.getName().equals("hashCode") || field.getName().equals("toString")) {
            return false; // caches the method of that name
        }
        Class<?> owner = field.getDeclaringClass();
        return !owner.getName().startsWith("java.")
                && (isExposed(field)
                        || Arrays.stream(owner.getDeclaredMethods())
                                .filter(method -> method.getParameterCount() == 0 && isExposed(method))
                                .anyMatch(method -> isAccessor(method.getName(), field)));
    }

    private static boolean isAccessor(String method, Field field) {
        return accessorNames(field.getName()).anyMatch(method::equals)
                || ((field.getType() == boolean.class || field.getType() == Boolean.class)
                        && method.equals(prefixed("has", field.getName())));
    }

    private static boolean isExposed(Member member) {
        return (member.getModifiers() & (Modifier.PRIVATE | Modifier.PROTECTED)) == 0;
    }

    private static boolean hasJacksonAnnotation(Class<?> type) {
        return hierarchy(type)
                .flatMap(each -> Stream.<AnnotatedElement>concat(
                        Arrays.stream(each.getDeclaredFields()), Arrays.stream(each.getDeclaredMethods())))
                .flatMap(member -> Arrays.stream(member.getAnnotations()))
                .anyMatch(annotation -> annotation.annotationType().getName().contains(".jackson."));
    }

    static boolean isBuiltIn(@Nullable Object resolver) {
        return resolver != null && resolver.getClass().getPackageName().endsWith(".databind.jsontype.impl");
    }
}
