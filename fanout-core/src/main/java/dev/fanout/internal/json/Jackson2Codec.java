// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.io.IOException;
import java.lang.reflect.Type;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads and writes with Jackson 2. Safe for use by many threads. */
public final class Jackson2Codec extends JacksonCodec {

    private static final String UNWRAPPED = "mapper.copy().disable(SerializationFeature.WRAP_ROOT_VALUE)"
            + ".disable(DeserializationFeature.UNWRAP_ROOT_VALUE)";
    private static final String WRAPPED = "Codec.jackson2(mapper.copy().enable(SerializationFeature.WRAP_ROOT_VALUE)"
            + ".enable(DeserializationFeature.UNWRAP_ROOT_VALUE).setDefaultPropertyInclusion(JsonInclude.Include.ALWAYS))";

    private final ObjectMapper mapper;

    /** Validates strictly, because a lenient application mapper accepts text that PostgreSQL rejects. */
    private final JsonFactory strict;

    private volatile @Nullable ObjectMapper withNulls;

    /** Creates a codec with its own mapper and the modules found on the class path. */
    public Jackson2Codec() {
        this(defaultMapper(), true, true);
    }

    private static ObjectMapper defaultMapper() {
        ObjectMapper mapper = JsonMapper.builder()
                .findAndAddModules()
                .addModule(new SimpleModule("fanout-month").addDeserializer(Month.class, new MonthDeserializer()))
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                .build();
        // Jackson 2 writes dates as timestamps, which have no offset.
        JsonFormat.Value text = JsonFormat.Value.forShape(JsonFormat.Shape.STRING);
        mapper.configOverride(OffsetDateTime.class).setFormat(text);
        mapper.configOverride(ZonedDateTime.class).setFormat(text);
        return mapper;
    }

    /** Jackson 3 writes March as 3, which Jackson 2 would read as the constant at index 3, April. */
    private static final class MonthDeserializer extends JsonDeserializer<Month> {

        @Override
        public Month deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            String text = parser.getText();
            for (Month month : Month.values()) {
                if (month.name().equals(text)
                        || String.valueOf(month.getValue()).equals(text)) {
                    return month;
                }
            }
            throw context.weirdStringException(text, Month.class, "not one of the values accepted for Enum class");
        }
    }

    static Codec of(Object mapper, boolean keepOffsets, boolean keepValues) {
        return new Jackson2Codec((ObjectMapper) mapper, keepOffsets, keepValues);
    }

    /** {@link ObjectMapper#copy} throws for an application's subclass that does not override it. */
    private static final class MapperCopy extends ObjectMapper {

        private static final long serialVersionUID = 1L;

        MapperCopy(ObjectMapper original) {
            super(original);
        }
    }

    private Jackson2Codec(ObjectMapper mapper, boolean keepOffsets, boolean keepValues) {
        Codecs.requireJson(mapper, mapper.getFactory().getFormatName());
        if (keepValues
                && (mapper.getSerializationConfig().useRootWrapping()
                        || mapper.getDeserializationConfig().useRootWrapping())) {
            throw Codecs.rootWrappingRefusal(UNWRAPPED, WRAPPED);
        }
        this.mapper = new MapperCopy(mapper)
                .registerModule(new Jackson2ForeignTreeModule())
                .registerModule(new SimpleModule("fanout-lost-fields")
                        .setSerializerModifier(new Jackson2LostFieldsCheck(roundTrips)))
                .registerModule(Jackson2Restorer.module(this::mapper));
        if (keepOffsets && !mapper.getDeserializationConfig().hasExplicitTimeZone()) {
            this.mapper.disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
        }
        if (keepValues) {
            this.mapper.registerModule(new Jackson2InclusionModule());
        }
        this.strict = JsonFactory.builder()
                .streamReadConstraints(limits(mapper.getFactory().streamReadConstraints()))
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
            case WITHOUT_TO_STRING -> mapper.writer().without(SerializationFeature.WRITE_ENUMS_USING_TO_STRING);
            case WITH_NULLS -> withNulls().writer();
        };
        try {
            return writer.writeValueAsString(value);
        } catch (JsonProcessingException failure) {
            throw JacksonExceptionRedactor.wrap("it can't be written as JSON", failure);
        }
    }

    private ObjectMapper withNulls() {
        ObjectMapper writer = withNulls;
        if (writer == null) {
            JsonInclude.Include values = mapper.getSerializationConfig()
                    .getDefaultPropertyInclusion()
                    .getValueInclusion();
            writer = values == JsonInclude.Include.ALWAYS || values == JsonInclude.Include.USE_DEFAULTS
                    ? mapper
                    : new MapperCopy(mapper).setDefaultPropertyInclusion(JsonInclude.Include.ALWAYS);
            withNulls = writer;
        }
        return writer;
    }

    @Override
    public @Nullable String encode(@Nullable Object value, long maxLength) {
        Buffer buffer = new Buffer(maxLength);
        try {
            mapper.writeValue(buffer, value);
        } catch (IOException failure) {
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
            return mapper.getDeserializationConfig().useRootWrapping()
                            && Trees.includesWrapper(target.getRawClass(), json)
                    ? mapper.readerFor(target).withoutRootName().readValue(json)
                    : mapper.readValue(json, target);
        } catch (JsonProcessingException failure) {
            throw JacksonExceptionRedactor.wrap("JSON does not fit " + type.getTypeName(), failure);
        }
    }

    @Override
    Optional<String> decodeProblem(Type type) {
        return new Jackson2DecodeCheck(mapper).problem(type);
    }

    @Override
    Optional<String> lostFields(Type type) {
        return new Jackson2DecodeCheck(mapper).lostFields(type);
    }

    @Override
    public Set<String> writtenNames(Class<?> type) {
        return new Jackson2DecodeCheck(mapper).writtenNames(type);
    }

    @Override
    public Map<String, Property> propertyNames(Type type) {
        return new Jackson2DecodeCheck(mapper).propertyNames(type);
    }

    @Override
    public boolean losesProperties(Class<?> subclass, Class<?> base) {
        return new Jackson2DecodeCheck(mapper).losesProperties(subclass, base);
    }

    @Override
    public void checkDecodable(Type type) {
        roundTrips.checkEnums(type);
        Optional<String> problem = decodeProblem(type);
        if (problem.isPresent()) {
            throw PayloadClasses.undecodable(type.getTypeName(), problem.get());
        }
    }

    @Override
    public void check(String json) {
        // Jackson checks a string's length only when the string is read, so a long document needs the full check.
        boolean skipTextCheck = json.length() <= strict.streamReadConstraints().getMaxStringLength()
                && JsonbValidator.isTriviallyStorable(json);
        try (JsonParser parser = strict.createParser(json)) {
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
        } catch (IOException failure) {
            throw JacksonExceptionRedactor.unreadable(failure);
        }
    }

    private void check(JsonToken token, JsonParser parser, boolean skipTextCheck) throws IOException {
        int digits = strict.streamReadConstraints().getMaxNumberLength();
        String refusal = switch (token) {
            case VALUE_STRING, FIELD_NAME -> skipTextCheck ? null : JsonbValidator.checkText(parser.getText());
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> JsonbValidator.checkNumber(parser.getText(), digits);
            default -> null;
        };
        if (refusal != null) {
            throw new CodecException("it holds " + refusal, null);
        }
    }
}
