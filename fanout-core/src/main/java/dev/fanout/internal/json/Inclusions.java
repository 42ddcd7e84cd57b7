// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which values fanout's copy of a mapper may omit, for both Jackson versions. An omitted value arrives as its
 * field's initial value: an event that clears a list would leave it filled. A {@code CUSTOM} filter always stays,
 * because it may hide a secret.
 */
final class Inclusions {

    private Inclusions() {}

    /**
     * Replaces a mapper's default inclusion with one that omits at most the nulls of properties. Such a null must
     * still be written unless {@link #startsNull} holds.
     */
    static JsonInclude.Value byDefault(JsonInclude.Value inclusion) {
        JsonInclude.Value all = replace(inclusion, Include.USE_DEFAULTS, Include.USE_DEFAULTS);
        return omits(inclusion.getValueInclusion()) ? all.withValueInclusion(Include.NON_NULL) : all;
    }

    /** Replaces the inclusion of a config override with one that omits nothing. */
    static JsonInclude.@Nullable Value configured(JsonInclude.@Nullable Value inclusion) {
        return inclusion == null ? null : replace(inclusion, Include.USE_DEFAULTS, Include.USE_DEFAULTS);
    }

    /** Replaces the inclusion of an annotated class, or of a property of that type, with one that omits only null properties. */
    static JsonInclude.Value annotated(JsonInclude.Value inclusion, Class<?> type) {
        // Jackson applies the filter for a reference's content only when it tests whether the reference is empty.
        boolean filtersReference = inclusion.getContentInclusion() == Include.CUSTOM
                && (type == Optional.class || type == AtomicReference.class);
        return filtersReference ? inclusion : replace(inclusion, Include.NON_NULL, Include.ALWAYS);
    }

    private static JsonInclude.Value replace(JsonInclude.Value inclusion, Include replacement, Include ofContent) {
        JsonInclude.Value values =
                omits(inclusion.getValueInclusion()) ? inclusion.withValueInclusion(replacement) : inclusion;
        return omits(values.getContentInclusion()) ? values.withContentInclusion(ofContent) : values;
    }

    private static boolean omits(Include include) {
        return include != Include.ALWAYS && include != Include.USE_DEFAULTS && include != Include.CUSTOM;
    }

    /**
     * Returns whether Jackson passes null to a constructor for a missing property, so that an annotation may omit the
     * null. Kotlin passes the parameter's default value instead.
     */
    static boolean passesNull(Class<?> owner, boolean isParameter) {
        return (owner.isRecord() || isParameter) && !PayloadClasses.isKotlin(owner);
    }

    /**
     * Returns whether a member is known to be null in a new instance. An omitted null then arrives unchanged, whereas a
     * setter may reject a written null, and an {@code Optional} reads it as empty.
     */
    static boolean startsNull(@Nullable Object initial, UnaryOperator<@Nullable Object> getter) {
        return initial != null && orNull(() -> getter.apply(initial) == null ? initial : null) != null;
    }

    /**
     * Returns whether a builder starts with null for a property, and throws if it is given null. One that accepts the null gets it,
     * because {@code build()} may apply a default to a missing value. {@code Void} stands for no builder.
     */
    static boolean builderRejectsNull(Class<?> builder, String name) {
        Field field = PayloadClasses.fields(builder).stream()
                .filter(one -> one.getName().equals(name))
                .findFirst()
                .orElse(null);
        Method setter = PayloadClasses.hierarchy(builder)
                .flatMap(one -> Stream.of(one.getDeclaredMethods()))
                .filter(one ->
                        one.getParameterCount() == 1 && one.getName().matches("(?i)(with|set)?" + Pattern.quote(name)))
                .findFirst()
                .orElse(null);
        Object fresh = field == null || setter == null ? null : orNull(() -> emptyBuilder(builder, field));
        try {
            if (fresh != null && setter != null && setter.trySetAccessible()) {
                setter.invoke(fresh, new Object[1]);
            }
            return false;
        } catch (ReflectiveOperationException | IllegalArgumentException rejected) {
            return true;
        }
    }

    /** Returns a new builder if its field is null. */
    private static @Nullable Object emptyBuilder(Class<?> builder, Field field) {
        try {
            Constructor<?> constructor = builder.getDeclaredConstructor();
            AccessibleObject.setAccessible(new AccessibleObject[] {constructor, field}, true);
            Object fresh = constructor.newInstance();
            return field.get(fresh) == null ? fresh : null;
        } catch (ReflectiveOperationException unknown) {
            return null;
        }
    }

    /** Calls a constructor or a getter that the application may not expect to run without data. */
    static @Nullable Object orNull(Supplier<@Nullable Object> call) {
        try {
            return call.get();
        } catch (RuntimeException unknown) {
            return null;
        }
    }

    /**
     * Returns whether {@code NON_ABSENT} applies to a creator's parameter. Jackson passes an empty value for a missing
     * {@code Optional}, {@code OptionalInt} and the like, but null for a missing {@code AtomicReference}.
     */
    static boolean omitsAbsent(@Nullable JsonInclude ofProperty, @Nullable JsonInclude ofClass, Class<?> type) {
        JsonInclude annotation =
                ofProperty == null || ofProperty.value() == Include.USE_DEFAULTS ? ofClass : ofProperty;
        return annotation != null
                && annotation.value() == Include.NON_ABSENT
                && type.getName().startsWith(Optional.class.getName());
    }

    /** Lets a mapper read the nulls that it writes. {@code AS_EMPTY} stays: stored payloads may lack empty values. */
    static JsonSetter.Value readingNulls(JsonSetter.Value nulls) {
        return JsonSetter.Value.construct(
                nulls.getValueNulls() == Nulls.AS_EMPTY ? Nulls.AS_EMPTY : Nulls.DEFAULT,
                nulls.getContentNulls() == Nulls.AS_EMPTY ? Nulls.AS_EMPTY : Nulls.DEFAULT);
    }
}
