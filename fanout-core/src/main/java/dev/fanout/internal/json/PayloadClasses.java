// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.CodecException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the fields that Jackson would silently leave out. Names no Jackson type, because either version may be absent. */
final class PayloadClasses {

    private PayloadClasses() {}

    /**
     * Explains why writing a class loses content, or returns null.
     *
     * <p>A class without properties loses all of its fields. A class with fewer properties than fields loses those that
     * other classes can read. Its other fields are internal state, such as a cached hash code.
     *
     * @param written the Java names of the properties that Jackson writes
     * @param configured the names of the fields and methods that the application has annotated or ignored
     */
    static @Nullable String lostOnWrite(Class<?> type, Set<String> written, Set<String> configured) {
        List<Field> fields = fields(type).stream()
                .filter(field -> accessorNames(field.getName()).noneMatch(configured::contains))
                .toList();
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
        return lost.isEmpty()
                ? null
                : "Jackson would leave out the fields " + lost + " of " + type.getName() + ". Make the class a record,"
                        + " add public getters or @JsonProperty, or mark the fields with @JsonIgnore";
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

    /** Jackson creates such a class through the enclosing object. */
    static boolean isInner(Class<?> type) {
        return type.isMemberClass() && !Modifier.isStatic(type.getModifiers());
    }

    private static List<Field> fields(Class<?> type) {
        return hierarchy(type)
                .flatMap(each -> Arrays.stream(each.getDeclaredFields()))
                .filter(field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
                // Compilers and bytecode enhancers add these.
                .filter(field -> !field.isSynthetic() && !field.getName().contains("$"))
                .toList();
    }

    private static Stream<Class<?>> hierarchy(Class<?> type) {
        return Stream.<Class<?>>iterate(type, each -> each != null && each != Object.class, Class::getSuperclass);
    }

    private static Stream<String> accessorNames(String name) {
        String capitalized = Character.toUpperCase(name.charAt(0)) + name.substring(1);
        return Stream.of(name, "get" + capitalized, "is" + capitalized);
    }

    private static boolean isReadable(Field field) {
        Class<?> owner = field.getDeclaringClass();
        return !owner.getName().startsWith("java.")
                && (isExposed(field)
                        || Arrays.stream(owner.getDeclaredMethods())
                                .filter(method -> method.getParameterCount() == 0 && isExposed(method))
                                .anyMatch(
                                        method -> accessorNames(field.getName()).anyMatch(method.getName()::equals)));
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
}
