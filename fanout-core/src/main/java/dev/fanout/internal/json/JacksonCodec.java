// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.Codec;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Runs the checks around each write and read. Names no Jackson type, because either version may be absent. */
public abstract sealed class JacksonCodec implements Codec, BoundedEncoder, PropertyNames
        permits Jackson2Codec, Jackson3Codec {

    /** How a write departs from the mapper's settings. */
    enum Style {
        DEFAULT,
        WITHOUT_ROOT_NAME,
        /** Disables {@code WRITE_ENUMS_USING_TO_STRING}. */
        WITHOUT_TO_STRING,
        WITH_NULLS
    }

    final RoundTripCheck roundTrips = new RoundTripCheck(this);
    private final RenamedPropertyCheck renames = new RenamedPropertyCheck(this);
    private final Map<Type, Optional<String>> lostOnRead = new ConcurrentHashMap<>();

    abstract String write(@Nullable Object value, Style style);

    abstract @Nullable Object read(String json, Type type);

    /** Explains why the type, or the type of one of its properties, cannot be decoded. */
    abstract Optional<String> decodeProblem(Type type);

    /** Explains why decoding to the type would succeed and set no field. */
    abstract Optional<String> lostFields(Type type);

    String write(@Nullable Object value) {
        return write(value, Style.DEFAULT);
    }

    @Override
    public String encode(@Nullable Object value) {
        return checked(value, write(value));
    }

    String checked(@Nullable Object value, String json) {
        check(json);
        roundTrips.check(value, json);
        return json;
    }

    /** Encodes an object like {@link Codec#encode}, but never wraps it in a root name. */
    String encodeMember(Object value) {
        String json = write(value, Style.WITHOUT_ROOT_NAME);
        roundTrips.check(value, json);
        return json;
    }

    @Override
    @SuppressWarnings("unchecked") // Class.cast would reject the wrapper of a primitive type.
    public <P> @Nullable P decode(String json, Class<P> type) {
        return (P) decodeGeneric(json, type);
    }

    @Override
    public @Nullable Object decodeGeneric(String json, Type type) {
        roundTrips.checkEnums(type);
        return decodeUnchecked(json, type);
    }

    @Nullable
    Object decodeUnchecked(String json, Type type) {
        Optional<String> problem = lostOnRead.computeIfAbsent(type, this::lostFields);
        if (problem.isPresent() && PayloadClasses.hasContent(json)) {
            throw PayloadClasses.undecodable(type.getTypeName(), problem.get());
        }
        return renames.decode(json, type);
    }

    @Override
    public void checkSealedFields(Class<?> type) {
        roundTrips.checkSealedFields(type);
    }
}
