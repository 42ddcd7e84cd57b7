// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import dev.fanout.internal.json.Codecs;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * Converts the application's objects to and from JSON text.
 *
 * <p>By default fanout uses Jackson 3 or Jackson 2, whichever is on the class path. Set another codec with {@link
 * FanoutBuilder#codec}. Implementations must be thread-safe.
 *
 * <p>The database keeps integers and floating-point numbers apart, and writes exponents out: {@code 1.25E7} is read as
 * {@code 12500000.0}, and {@code -0.0} as {@code 0.0}. Jackson writes NaN and the infinities as strings. A {@code JsonNode}
 * of either Jackson version is stored as its JSON. Annotations from {@code com.fasterxml.jackson.databind.annotation} need
 * a Jackson 2 codec.
 *
 * <p>By default, Jackson 3 writes dates as ISO-8601 text. Jackson 2 writes timestamps and arrays, except for {@code
 * OffsetDateTime} and {@code ZonedDateTime}. A region becomes its offset, unless you enable {@code
 * WRITE_DATES_WITH_ZONE_ID}. A mapper that writes timestamps stores neither. A time loses its offset if you set the
 * mapper's time zone, or Spring Boot's property {@code adjust-dates-to-context-time-zone}. The codecs may decode a document
 * twice, so keep constructors free of side effects.
 */
public interface Codec {

    /**
     * Creates the codec that fanout uses when the application sets none: Jackson 3 if it works on this class path,
     * otherwise Jackson 2. It registers the Jackson modules on the class path, ignores unknown properties, reads dates
     * as ISO-8601 text or as timestamps, and keeps the offset of an {@code OffsetDateTime} or a {@code ZonedDateTime}.
     * It treats {@code @JsonInclude} as {@link #basedOn(Object)} does.
     *
     * @return a new codec
     * @throws StartRefusedException if neither Jackson version works
     */
    static Codec defaultCodec() {
        return Codecs.detect();
    }

    /**
     * Creates a codec with the names, formats and modules of a Jackson 2 or Jackson 3 mapper, but without its settings that
     * lose values. The Spring Boot starter uses it for the application's mapper. The mapper is not modified.
     *
     * <ul>
     *   <li>It ignores the inclusion that the mapper has by default or in a config override. If the default omits nulls, it
     *       still omits the null of a setter or field that is null in a new instance, because that null arrives unchanged.
     *   <li>It writes empty arrays, and the nulls in maps and trees. It reads nulls even if the mapper skips or rejects
     *       them by default.
     *   <li>{@code NON_EMPTY}, {@code NON_DEFAULT} and {@code NON_ABSENT} in an annotation or a mix-in omit only nulls, as
     *       {@code NON_NULL} does. They omit only the null of a record, of a Java constructor's parameter, or of a member
     *       that is null in a new instance, so that no initial value replaces it. {@code NON_ABSENT} also omits
     *       an empty {@code Optional} of a record or a creator, which arrives empty.
     *   <li>A {@code CUSTOM} filter applies wherever it is set, because it may hide a secret.
     * </ul>
     *
     * <p>A decoded time keeps its stored offset, unless the mapper has a time zone.
     *
     * @param mapper an {@code ObjectMapper} of either version
     * @return a new codec
     * @throws IllegalArgumentException if the argument is not a Jackson mapper for JSON
     * @throws StartRefusedException if the mapper wraps or unwraps root values; the message names the codecs to use instead
     * @since 0.13.0
     */
    static Codec basedOn(Object mapper) {
        return basedOn(mapper, true);
    }

    /**
     * As {@link #basedOn(Object)}, with a choice about the offsets of times.
     *
     * @param mapper a Jackson mapper for JSON
     * @param keepOffsets false to follow {@code ADJUST_DATES_TO_CONTEXT_TIME_ZONE} even if the mapper has no time zone
     * @return a new codec
     * @since 0.13.0
     */
    static Codec basedOn(Object mapper, boolean keepOffsets) {
        return Codecs.basedOn(mapper, keepOffsets);
    }

    /**
     * Creates a codec with the settings and modules that a Jackson 2 mapper has now. The mapper is not modified.
     * The codec omits every value that the mapper omits; {@link #basedOn(Object)} keeps them.
     * A decoded time keeps its stored offset, unless the mapper has a time zone.
     *
     * @param mapper a {@code com.fasterxml.jackson.databind.ObjectMapper}; declared as {@code Object} so that
     *     reflection on this interface works without Jackson 2
     * @return a new codec
     * @throws IllegalArgumentException if the argument is not a Jackson 2 mapper for JSON
     */
    static Codec jackson2(Object mapper) {
        return jackson2(mapper, true);
    }

    /**
     * As {@link #jackson2(Object)}, with a choice about the offsets of times.
     *
     * @param mapper a Jackson 2 mapper for JSON
     * @param keepOffsets false to follow {@code ADJUST_DATES_TO_CONTEXT_TIME_ZONE} even if the mapper has no time zone
     * @return a new codec
     * @since 0.7.0
     */
    static Codec jackson2(Object mapper, boolean keepOffsets) {
        return Codecs.jackson2(mapper, keepOffsets);
    }

    /**
     * Creates a codec with the settings and modules of a Jackson 3 mapper.
     * The codec omits every value that the mapper omits; {@link #basedOn(Object)} keeps them.
     * A decoded time keeps its stored offset, unless the mapper has a time zone.
     *
     * @param mapper a {@code tools.jackson.databind.ObjectMapper}; declared as {@code Object} so that reflection on
     *     this interface works without Jackson 3
     * @return a new codec
     * @throws IllegalArgumentException if the argument is not a Jackson 3 mapper for JSON
     */
    static Codec jackson3(Object mapper) {
        return jackson3(mapper, true);
    }

    /**
     * As {@link #jackson3(Object)}, with a choice about the offsets of times.
     *
     * @param mapper a Jackson 3 mapper for JSON
     * @param keepOffsets false to follow {@code ADJUST_DATES_TO_CONTEXT_TIME_ZONE} even if the mapper has no time zone
     * @return a new codec
     * @since 0.7.0
     */
    static Codec jackson3(Object mapper, boolean keepOffsets) {
        return Codecs.jackson3(mapper, keepOffsets);
    }

    /**
     * Writes an object as JSON.
     *
     * <p>The Jackson codecs refuse these objects, also inside records, beans, arrays and the JDK's containers:
     *
     * <ul>
     *   <li>It has fields, but no property.
     *   <li>A field is package-private or has only an accessor such as {@code item()} or {@code hasStock()}, and the
     *       class has fewer properties than fields. If it has as many, the next rule applies to that field.
     *   <li>A field has a setter or a constructor parameter but no getter, a decoded copy lacks its value, and no
     *       computed getter shows it. If Jackson cannot decode the class, the object is refused if the field is set and
     *       the class has no computed getter. With Jackson 3, this includes a field with a getter such as {@code geteMail()};
     *       if that field may be a cache or a collaborator, the codec only warns.
     *   <li>A field of a sealed type without {@code @JsonTypeInfo} has a value, and Jackson cannot decode the class.
     *       If that type is not abstract, the value is of a subclass, and some subclass adds a property.
     * </ul>
     *
     * <p>They do not check private fields without a setter, parameter or accessor, such as caches; fields of an abstract
     * type, such as a {@code Clock}; extra fields of a collection's subclass; or classes with a custom serializer,
     * {@code @JsonValue} or {@code @JsonAnyGetter}. A class that ignores all its fields is written as an empty object.
     *
     * <p>An object whose JSON is complete is accepted even if its class reads it back incompletely, such as a {@code Dog}
     * in a property of the concrete class {@code Animal}. Correct the class and rebuild. The first value of a property whose
     * abstract type is not sealed and needs {@code @JsonTypeInfo} logs a warning. So does, once per enum, a constant that would arrive as
     * another or as null. It is refused only if {@code toString()} gives it the JSON of that other constant. If only its name would
     * arrive unchanged, the label is written, and decoding a class that holds the enum throws.
     *
     * @param value the object; may be null, which is the JSON value {@code null}
     * @return one JSON document
     * @throws CodecException if the object cannot be written. The Jackson codecs also refuse an object whose fields they
     *     would leave out, such as those with only an accessor {@code id()}
     */
    String encode(@Nullable Object value);

    /**
     * Writes the result of an {@link Upcaster}. The default implementation writes a map, a collection or a Jackson tree as
     * it is, and encodes only the other objects in it. It passes any other result to {@link #encode}.
     *
     * @param value the upcaster's result
     * @return one JSON document
     * @throws CodecException if the result cannot be written
     * @since 0.13.0
     */
    default String encodeUpcast(Object value) {
        return Codecs.encodeUpcast(this, value);
    }

    /**
     * Reads an object from JSON.
     *
     * <p>The Jackson codecs also restore a field that Jackson writes but would not set, such as a random id or the current
     * time. They leave shared instances and masked values alone, and log a warning if those differ from the JSON. To
     * recognize a shared instance, they decode the object a second time.
     *
     * @param <P> the target type
     * @param json one JSON document
     * @param type the target class
     * @return the object; null for the JSON value {@code null}
     * @throws CodecException if the document does not fit the class
     */
    <P> @Nullable P decode(String json, Class<P> type);

    /**
     * Reads an object of a type that may be generic, such as {@code List<Item>}. The default implementation supports
     * classes only.
     *
     * @param json one JSON document
     * @param type the target type
     * @return the object; null for the JSON value {@code null}
     * @throws CodecException if the document does not fit the type, or this codec does not support the type
     */
    default @Nullable Object decodeGeneric(String json, Type type) {
        if (type instanceof Class<?> plain) {
            return decode(json, plain);
        }
        throw new CodecException(
                getClass().getName() + " cannot decode the generic type " + type.getTypeName()
                        + ": override Codec.decodeGeneric, or wrap the value in a class",
                null);
    }

    /**
     * Reads a payload that an {@link Upcaster} has changed. The default implementation calls {@link #decode} or {@link
     * #decodeGeneric}. During that call, the Jackson codecs compare it with the original to find the fields
     * that the constructor computes from changed arguments.
     *
     * @param original the document before the first upcaster
     * @param json one JSON document
     * @param type the target type
     * @return the object; null for the JSON value {@code null}
     * @throws CodecException if the document does not fit the type
     * @since 0.7.0
     */
    default @Nullable Object decodeUpcast(String original, String json, Type type) {
        return Codecs.decodeUpcast(this, original, json, type);
    }

    /**
     * Checks that payloads can be decoded to a type, so that an application can fail at its start instead of at the first
     * delivery. The Jackson codecs reject a class, also a nested one, that they cannot create or of which they can set no
     * field. If Jackson 3 needs a primitive parameter that it never writes, its codec rejects a {@code @FanoutEvent}
     * class, and warns about any other. The default implementation accepts every type.
     *
     * @param type the type that a handler decodes payloads to
     * @throws CodecException if the type cannot be decoded; the message names the class and the remedy
     */
    default void checkDecodable(Type type) {}

    /**
     * Checks that text is one JSON document that the database can store: no {@code \u0000}, no unpaired surrogate,
     * no number beyond PostgreSQL's {@code numeric}, no excessive nesting.
     *
     * <p>The Jackson codecs accept 500 levels of nesting (1,000 with Jackson 2), 1,000 digits in a number and 50,000
     * characters in a member name. A mapper can lower the first limit, and change the others.
     *
     * @param json the text to check
     * @throws CodecException if the text is invalid; the message gives the reason and position
     */
    void check(String json);
}
