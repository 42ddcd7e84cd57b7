// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.Payload;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;
import tools.jackson.databind.json.JsonMapper;

/** The codecs beside the application's Jackson, and beside each other. */
class CodecCoexistenceTest {

    static final List<Codec> defaults = List.of(new Jackson2Codec(), new Jackson3Codec());
    static final List<Codec> all = Stream.concat(
                    defaults.stream(), Stream.of(Codec.jackson2(new ObjectMapper()), Codec.jackson3(new JsonMapper())))
            .toList();

    record Item(int itemId) {}

    record Trees(JsonNode two, List<tools.jackson.databind.node.ObjectNode> three) {}

    record Times(
            OffsetDateTime offset,
            ZonedDateTime zoned,
            Instant instant,
            LocalDate day,
            LocalDateTime local,
            Duration duration,
            Date date) {}

    @ParameterizedTest
    @FieldSource("defaults")
    void both_default_codecs_read_the_dates_of_either_with_their_offsets(Codec writer) {
        OffsetDateTime time = OffsetDateTime.parse("2020-03-01T10:15:30.123456789+05:30");
        Times times = new Times(
                time,
                time.toZonedDateTime(),
                time.toInstant(),
                time.toLocalDate(),
                time.toLocalDateTime(),
                Duration.ofMillis(1500),
                Date.from(time.toInstant()));

        for (Codec reader : defaults) {
            assertThat(reader.decode(writer.encode(times), Times.class)).isEqualTo(times);
            assertThat(reader.decode(writer.encode(Month.MARCH), Month.class)).isEqualTo(Month.MARCH);
            assertThat(reader.decode("1583037930.000000000", OffsetDateTime.class))
                    .isEqualTo(OffsetDateTime.parse("2020-03-01T04:45:30Z"));
        }
    }

    @Test
    void the_default_codecs_keep_their_date_formats() {
        List<Object> dates = List.of(Instant.ofEpochSecond(1), LocalDate.of(2020, 3, 1));

        assertThat(new Jackson2Codec().encode(dates)).isEqualTo("[1.000000000,[2020,3,1]]");
        assertThat(new Jackson3Codec().encode(dates)).isEqualTo("[\"1970-01-01T00:00:01Z\",\"2020-03-01\"]");
    }

    @ParameterizedTest
    @FieldSource("defaults")
    void unknown_properties_are_ignored(Codec codec) {
        assertThat(codec.decode("{\"itemId\":1,\"added\":[2]}", Item.class)).isEqualTo(new Item(1));
    }

    @ParameterizedTest
    @FieldSource("all")
    void trees_of_both_versions_are_written_and_read_at_any_depth(Codec codec) {
        JsonNode two = JsonNodeFactory.instance.objectNode().put("total", 19.9);
        var three = new JsonMapper().createObjectNode().put("total", 19.9);
        Trees trees = new Trees(two, List.of(three));

        assertThat(codec.encode(two)).isEqualTo(codec.encode(three)).isEqualTo("{\"total\":19.9}");
        assertThat(codec.encode(trees)).isEqualTo("{\"two\":{\"total\":19.9},\"three\":[{\"total\":19.9}]}");
        assertThat(codec.decode(codec.encode(trees), Trees.class)).isEqualTo(trees);
        assertThat(codec.encode(JsonNodeFactory.instance.numberNode(new BigDecimal("0.12345678901234567891"))))
                .isEqualTo("0.12345678901234567891");
    }

    @ParameterizedTest
    @FieldSource("all")
    void a_payload_is_decoded_to_a_generic_type(Codec codec) {
        Type type = new TypeReference<List<Item>>() {}.getType();

        List<Item> items = Payload.of("[{\"itemId\":1}]", codec).as(type);

        assertThat(items).containsExactly(new Item(1));
        assertThatThrownBy(() -> Payload.of("[{\"itemId\":\"secret\"}]", codec).as(type))
                .isInstanceOf(CodecException.class)
                .hasMessageContaining("List<")
                .hasMessageNotContaining("secret");
    }

    @Test
    void the_factories_use_the_mappers_settings_and_leave_it_unchanged() {
        ObjectMapper two = new ObjectMapper() {}.setPropertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE);
        JsonMapper three = JsonMapper.builder()
                .propertyNamingStrategy(tools.jackson.databind.PropertyNamingStrategies.SNAKE_CASE)
                .build();

        assertThat(Codec.jackson2(two).encode(new Item(1))).isEqualTo("{\"item_id\":1}");
        assertThat(Codec.jackson3(three).encode(new Item(1))).isEqualTo("{\"item_id\":1}");
        assertThat(two.getRegisteredModuleIds()).isEmpty();
        assertThatThrownBy(() -> Codec.jackson2(three)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> Codec.jackson3(two)).isInstanceOf(IllegalArgumentException.class);
    }

    @ParameterizedTest
    @CsvSource({
        "none, Jackson3Codec",
        "tools.jackson..*, Jackson2Codec",
        "com.fasterxml.jackson.(?!annotation).*, Jackson3Codec",
        "tools.jackson.databind.introspect.JacksonAnn.*, Jackson2Codec"
    })
    void the_default_codec_is_the_first_that_links(String hidden, String expected) throws Exception {
        Class<?> codec = new HidingLoader(hidden).loadClass(Codec.class.getName());

        // Jackson finds its modules through the context class loader.
        ClassLoader original = Thread.currentThread().getContextClassLoader();
        Thread.currentThread().setContextClassLoader(codec.getClassLoader());
        Object chosen;
        try {
            chosen = codec.getMethod("defaultCodec").invoke(null);
        } finally {
            Thread.currentThread().setContextClassLoader(original);
        }

        assertThat(chosen.getClass().getSimpleName()).isEqualTo(expected);
        assertThat(chosen.getClass().getDeclaredMethods()).isNotEmpty();
        assertThat(codec.getMethod("encode", Object.class).invoke(chosen, new Item(1)))
                .isEqualTo("{\"itemId\":1}");
    }

    @Test
    void the_start_is_refused_without_any_jackson() throws Exception {
        Class<?> codec = new HidingLoader(".*\\.jackson\\..*").loadClass(Codec.class.getName());

        assertThatThrownBy(() -> codec.getMethod("defaultCodec").invoke(null))
                .cause()
                .hasMessageContaining("no JSON codec");
    }

    @Test
    void filters_and_appends_need_only_the_parser_of_jackson_3() throws Exception {
        ClassLoader loader = new HidingLoader("tools.jackson.databind..*|com.fasterxml..*");
        Object filter = loader.loadClass("dev.fanout.Filter")
                .getMethod("parse", String.class)
                .invoke(null, "{\"where\": {\"payload.a\": 1.10}}");
        Object printed = loader.loadClass(JsonbValidator.class.getName())
                .getMethod("asPrinted", String.class, int.class)
                .invoke(null, "[1.10,1e2]", 100);

        assertThat(filter.toString()).contains("payload.a = 1.1");
        assertThat(printed).isEqualTo("[1.10, 100.0]");
    }

    /** Loads fanout and Jackson afresh, without the classes whose names match. */
    private static final class HidingLoader extends ClassLoader {

        private final String hidden;

        HidingLoader(String hidden) {
            super(HidingLoader.class.getClassLoader());
            this.hidden = hidden;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (name.matches(hidden)) {
                throw new ClassNotFoundException(name);
            }
            if (!name.startsWith("dev.fanout.") && !name.contains(".jackson.")) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
