// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.StartRefusedException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceConfigurationError;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the Jackson codecs. Names no Jackson type, because either version may be absent. */
public final class Codecs {

    private static final Logger LOG = LoggerFactory.getLogger(Codecs.class);

    private static final String JACKSON2_MAPPER = "com.fasterxml.jackson.databind.ObjectMapper";
    private static final String JACKSON3_MAPPER = "tools.jackson.databind.ObjectMapper";

    /** A scoped value, so that it also reaches a Jackson codec that the application's codec wraps. */
    private static final ScopedValue<OriginalPayload> UPCAST = ScopedValue.newInstance();

    private Codecs() {}

    /** Exercises the parts of Jackson that read annotations. */
    record Probe(int number, TimeUnit constant, Map<String, List<Integer>> nested) {}

    /**
     * Returns the default codec: Jackson 3 if it works, otherwise Jackson 2. Both versions share {@code
     * jackson-annotations}, so Jackson 3 can be present and fail to link. Quarkus 3.33 pins such an older version.
     *
     * @return the codec
     * @throws StartRefusedException if neither works
     */
    @SuppressWarnings("Convert2MethodRef") // A constructor reference would link the class outside the try block.
    public static Codec detect() {
        List<Supplier<Codec>> candidates = List.of(() -> new Jackson3Codec(), () -> new Jackson2Codec());
        List<String> failures = new ArrayList<>();
        for (Supplier<Codec> candidate : candidates) {
            try {
                Codec codec = candidate.get();
                probe(codec);
                return codec;
            } catch (LinkageError | ServiceConfigurationError e) {
                LOG.debug("Skipping a Jackson version that cannot be loaded: {}", e.toString());
                failures.add(e.toString());
            }
        }
        throw new StartRefusedException("no JSON codec: add tools.jackson.core:jackson-databind (3.x) or"
                + " com.fasterxml.jackson.core:jackson-databind (2.x) with a matching jackson-annotations, or set a"
                + " codec with codec(..). Jackson 3 failed with " + failures.get(0) + ", Jackson 2 with "
                + failures.get(1));
    }

    private static void probe(Codec codec) {
        try {
            Probe probe = codec.decode(
                    "{\"nested\":null,\"number\":1,\"constant\":\"DAYS\",\"dates\":{\"a\":[0]}}", Probe.class);
            codec.encode(probe);
        } catch (CodecException e) {
            // Only linkage matters. A native image, for example, has no reflection data for the probe.
            LOG.debug("Jackson links, but cannot map the probe", e);
        }
    }

    /** Implements {@link Codec#jackson2}. */
    public static Codec jackson2(Object mapper, boolean keepOffsets) {
        require(mapper, JACKSON2_MAPPER);
        return Jackson2Codec.of(mapper, keepOffsets, false);
    }

    /** Implements {@link Codec#jackson3}. */
    public static Codec jackson3(Object mapper, boolean keepOffsets) {
        require(mapper, JACKSON3_MAPPER);
        return Jackson3Codec.of(mapper, keepOffsets, false);
    }

    /** Implements {@link Codec#basedOn}. */
    public static Codec basedOn(Object mapper, boolean keepOffsets) {
        if (isSubclass(Objects.requireNonNull(mapper, "mapper").getClass(), JACKSON2_MAPPER)) {
            return Jackson2Codec.of(mapper, keepOffsets, true);
        }
        require(mapper, JACKSON3_MAPPER);
        return Jackson3Codec.of(mapper, keepOffsets, true);
    }

    /** Only the application knows whether its stored payloads are wrapped, so fanout cannot choose for it. */
    static StartRefusedException rootWrappingRefusal(String unwrappedMapper, String wrappingCodec) {
        return new StartRefusedException("""
                the application's JSON mapper wraps or unwraps root values (wrap-root-value, unwrap-root-value), so \
                payloads would be stored or expected under their class's name. Declare a Codec. If no stored payload \
                is wrapped, as in a new application or if only unwrap-root-value was ever set: \
                @Bean Codec fanoutCodec(ObjectMapper mapper) { return Codec.basedOn(%s); } \
                If events were appended with wrap-root-value, this one keeps them readable. It wraps new events too, \
                and filters, upcasters and sinks see the wrapper: \
                @Bean Codec fanoutCodec(ObjectMapper mapper) { return %s; } \
                Without Spring, pass the codec to FanoutBuilder.codec""".formatted(unwrappedMapper, wrappingCodec));
    }

    /** Implements {@link Codec#encodeUpcast}. */
    public static String encodeUpcast(Codec codec, Object value) {
        return Trees.encode(codec, value);
    }

    /** Decodes the JSON that upcasters have made of {@code original}. */
    public static @Nullable Object decodeUpcast(Codec codec, String original, String json, Type type) {
        return ScopedValue.where(UPCAST, new OriginalPayload(original, json))
                .call(() ->
                        type instanceof Class<?> plain ? codec.decode(json, plain) : codec.decodeGeneric(json, type));
    }

    static @Nullable OriginalPayload beforeUpcast() {
        return UPCAST.isBound() ? UPCAST.get() : null;
    }

    private static void require(Object mapper, String className) {
        if (!isSubclass(Objects.requireNonNull(mapper, "mapper").getClass(), className)) {
            throw new IllegalArgumentException("mapper must be a " + className + ", but is a "
                    + mapper.getClass().getName()
                    + ": use Codec.jackson2 for Jackson 2 and Codec.jackson3 for Jackson 3");
        }
    }

    static void requireJson(Object mapper, String format) {
        if (!"JSON".equals(format)) {
            throw new IllegalArgumentException("mapper must write JSON, but "
                    + mapper.getClass().getName() + " writes " + format + ": pass a JsonMapper");
        }
    }

    static boolean isSubclass(Class<?> type, String className) {
        for (Class<?> ancestor = type; ancestor != null; ancestor = ancestor.getSuperclass()) {
            if (ancestor.getName().equals(className)) {
                return true;
            }
        }
        return false;
    }
}
