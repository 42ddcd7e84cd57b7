// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.lang.reflect.Type;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** Reads and writes with Jackson 3. Safe for use by many threads. */
public final class Jackson3Codec extends JacksonCodec {

    private static final Logger LOG = LoggerFactory.getLogger(Jackson3Codec.class);
    private static final String UNWRAPPED = "mapper.rebuild().disable(SerializationFeature.WRAP_ROOT_VALUE)"
            + ".disable(DeserializationFeature.UNWRAP_ROOT_VALUE).build()";
    private static final String WRAPPED = "Codec.jackson3(mapper.rebuild().enable(SerializationFeature.WRAP_ROOT_VALUE)"
            + ".enable(DeserializationFeature.UNWRAP_ROOT_VALUE)"
            + ".changeDefaultPropertyInclusion(any -> JsonInclude.Value.empty()).build())";

    private final ObjectMapper mapper;

    /** Validates strictly, because a lenient application mapper accepts text that PostgreSQL rejects. */
    private final JsonFactory strict;

    private final Set<String> reported = ConcurrentHashMap.newKeySet();
    private volatile @Nullable ObjectMapper withNulls;

    /** Creates a codec with its own mapper and the modules found on the class path. */
    public Jackson3Codec() {
        this(JsonMapper.builder().findAndAddModules().build(), true, true);
    }

    static Codec of(Object mapper, boolean keepOffsets, boolean keepValues) {
        return new Jackson3Codec((ObjectMapper) mapper, keepOffsets, keepValues);
    }

    private Jackson3Codec(ObjectMapper mapper, boolean keepOffsets, boolean keepValues) {
        Codecs.requireJson(mapper, mapper.tokenStreamFactory().getFormatName());
        var copy = mapper.rebuild();
        if (keepValues) {
            if (mapper.serializationConfig().useRootWrapping()
                    || mapper.deserializationConfig().useRootWrapping()) {
                throw Codecs.rootWrappingRefusal(UNWRAPPED, WRAPPED);
            }
            copy.addModule(new Jackson3InclusionModule(this::mapper));
        }
        if (keepOffsets && !mapper.deserializationConfig().hasExplicitTimeZone()) {
            copy.disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        }
        this.mapper = copy.addModule(new Jackson3ForeignTreeModule())
                .addModule(new SimpleModule("fanout-lost-fields")
                        .setSerializerModifier(new Jackson3LostFieldsCheck(roundTrips)))
                .addModule(Jackson3Restorer.module(this::mapper))
                .build();
        this.strict = JsonFactory.builder()
                .streamReadConstraints(limits(mapper.tokenStreamFactory().streamReadConstraints()))
                .build();
    }

    private ObjectMapper mapper() {
        return mapper;
    }

    /**
     * Uses the mapper's read limits, so that every written document can be read back. Caps the depth, because jsonb
     * limits nesting too.
     */
    private static StreamReadConstraints limits(StreamReadConstraints ofMapper) {
        int depth = StreamReadConstraints.defaults().getMaxNestingDepth();
        return ofMapper.getMaxNestingDepth() <= depth
                ? ofMapper
                : ofMapper.rebuild().maxNestingDepth(depth).build();
    }

    @Override
    String write(@Nullable Object value, Style style) {
        ObjectWriter writer = switch (style) {
            case DEFAULT -> mapper.writer();
            case WITHOUT_ROOT_NAME -> mapper.writer().withoutRootName();
            case WITHOUT_TO_STRING -> mapper.writer().without(EnumFeature.WRITE_ENUMS_USING_TO_STRING);
            case WITH_NULLS -> withNulls().writer();
        };
        try {
            return writer.writeValueAsString(value);
        } catch (JacksonException failure) {
            throw JacksonExceptionRedactor.wrap("it can't be written as JSON", failure);
        }
    }

    private ObjectMapper withNulls() {
        ObjectMapper writer = withNulls;
        if (writer == null) {
            JsonInclude.Include values =
                    mapper.serializationConfig().getDefaultPropertyInclusion().getValueInclusion();
            writer = values == JsonInclude.Include.ALWAYS || values == JsonInclude.Include.USE_DEFAULTS
                    ? mapper
                    : mapper.rebuild()
                            .changeDefaultPropertyInclusion(any -> JsonInclude.Value.empty())
                            .build();
            withNulls = writer;
        }
        return writer;
    }

    @Override
    public @Nullable String encode(@Nullable Object value, long maxLength) {
        Buffer buffer = new Buffer(maxLength);
        try {
            mapper.writeValue(buffer, value);
        } catch (JacksonException failure) {
            if (buffer.overflowed()) {
                return null;
            }
            throw JacksonExceptionRedactor.wrap("it can't be written as JSON", failure);
        }
        return checked(value, buffer.toString());
    }

    @Override
    @Nullable
    Object read(String json, Type type) {
        try {
            JavaType target = mapper.constructType(type);
            return mapper.deserializationConfig().useRootWrapping() && Trees.includesWrapper(target.getRawClass(), json)
                    ? mapper.readerFor(target).withoutRootName().readValue(json)
                    : mapper.readValue(json, target);
        } catch (JacksonException failure) {
            throw JacksonExceptionRedactor.wrap("JSON does not fit " + type.getTypeName(), failure);
        }
    }

    @Override
    Optional<String> decodeProblem(Type type) {
        return new Jackson3DecodeCheck(mapper).problem(type);
    }

    @Override
    Optional<String> lostFields(Type type) {
        return new Jackson3DecodeCheck(mapper).lostFields(type);
    }

    @Override
    public Set<String> writtenNames(Class<?> type) {
        return new Jackson3DecodeCheck(mapper).writtenNames(type);
    }

    @Override
    public Map<String, Property> propertyNames(Type type) {
        return new Jackson3DecodeCheck(mapper).propertyNames(type);
    }

    @Override
    public boolean losesProperties(Class<?> subclass, Class<?> base) {
        return new Jackson3DecodeCheck(mapper).losesProperties(subclass, base);
    }

    @Override
    public void checkDecodable(Type type) {
        roundTrips.checkEnums(type);
        Jackson3DecodeCheck check = new Jackson3DecodeCheck(mapper);
        Optional<String> problem = check.problem(type);
        if (problem.isPresent()) {
            throw PayloadClasses.undecodable(type.getTypeName(), problem.get());
        }
        check.mismatches.forEach((owner, mismatch) -> {
            // A nested value may be null, or have a serializer of its own.
            if (owner.equals(type) && PayloadClasses.isPublished(owner)) {
                throw PayloadClasses.undecodable(type.getTypeName(), mismatch);
            }
            if (reported.add(mismatch)) {
                LOG.warn("A payload that is appended as {} cannot be decoded: {}", type.getTypeName(), mismatch);
            }
        });
    }

    @Override
    public void check(String json) {
        // Jackson checks a string's length only when the string is read, so a long document needs the full check.
        boolean skipTextCheck = json.length() <= strict.streamReadConstraints().getMaxStringLength()
                && JsonbValidator.isTriviallyStorable(json);
        try (JsonParser parser = strict.createParser(ObjectReadContext.empty(), json)) {
            int roots = 0;
            int depth = 0;
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                roots += depth == 0 ? 1 : 0;
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                check(token, parser, skipTextCheck);
            }
            if (roots == 0 || depth != 0) {
                throw new CodecException("there is no complete JSON document", null);
            }
            // A closing bracket is never counted as a root, so a second root means a second document.
            if (roots > 1) {
                throw new CodecException("there is more than one JSON document", null);
            }
        } catch (JacksonException failure) {
            throw JacksonExceptionRedactor.unreadable(failure);
        }
    }

    private void check(JsonToken token, JsonParser parser, boolean skipTextCheck) {
        int digits = strict.streamReadConstraints().getMaxNumberLength();
        String refusal = switch (token) {
            case VALUE_STRING, PROPERTY_NAME -> skipTextCheck ? null : JsonbValidator.checkText(parser.getString());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> JsonbValidator.checkNumber(parser.getString(), digits);
            default -> null;
        };
        if (refusal != null) {
            throw new CodecException("it holds " + refusal, null);
        }
    }
}
