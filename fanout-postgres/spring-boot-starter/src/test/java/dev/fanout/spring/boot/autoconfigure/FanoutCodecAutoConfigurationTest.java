// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Codec;
import dev.fanout.spring.boot.BootJackson;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.test.util.ReflectionTestUtils;

class FanoutCodecAutoConfigurationTest {

    private final ApplicationContextRunner runner =
            new ApplicationContextRunner().withConfiguration(AutoConfigurations.of(FanoutCodecAutoConfiguration.class));

    record Placed(int orderId) {}

    public static class RolesChanged {
        public List<String> roles = List.of("USER");
    }

    record Booked(OffsetDateTime offset, ZonedDateTime zoned) {}

    @Nested
    @ParameterizedClass
    @EnumSource(BootJackson.class)
    class WithBootsMapper {

        private final BootJackson jackson;

        WithBootsMapper(BootJackson jackson) {
            this.jackson = jackson;
        }

        @Test
        void the_codec_uses_the_mapper_that_boot_configures() {
            runner.withConfiguration(jackson.configuration())
                    .withPropertyValues(jackson.property("property-naming-strategy=SNAKE_CASE"))
                    .run(context -> assertThat(context.getBean(Codec.class).encode(new Placed(7)))
                            .isEqualTo("{\"order_id\":7}"));
        }

        @ParameterizedTest
        @ValueSource(
                strings = {
                    "default-property-inclusion=non_empty",
                    "default-property-inclusion=non_default",
                    "serialization.write-empty-json-arrays=false"
                })
        void the_codec_keeps_a_value_that_the_applications_mapper_omits(String property) {
            RolesChanged cleared = new RolesChanged();
            cleared.roles = List.of();

            runner.withConfiguration(jackson.configuration())
                    .withPropertyValues(jackson.property(property))
                    .run(context -> {
                        assertThat(context.getBean(Codec.class).encode(cleared)).isEqualTo("{\"roles\":[]}");
                        Object mapper = jackson.mapper(context);
                        String response = ReflectionTestUtils.invokeMethod(mapper, "writeValueAsString", cleared);
                        assertThat(response).isEqualTo("{}");
                    });
        }

        @ParameterizedTest
        @CsvSource({
            "locale=en, 2025-07-01T00:30+02:00, 2025-06-30T22:30Z",
            "date-format=yyyy-MM-dd, 2025-07-01T00:30+02:00, 2025-06-30T22:30Z",
            "time-zone=UTC, 2025-06-30T22:30Z, 2025-06-30T22:30Z",
            "time-zone=Asia/Tokyo, 2025-07-01T07:30+09:00, 2025-07-01T07:30+09:00",
            "GROUP.adjust-dates-to-context-time-zone=true, 2025-06-30T22:30Z, 2025-06-30T22:30Z",
            "GROUP.ADJUST_DATES_TO_CONTEXT_TIME_ZONE=true, 2025-06-30T22:30Z, 2025-06-30T22:30Z",
            "GROUP.adjust-dates-to-context-time-zone=false, 2025-07-01T00:30+02:00, 2025-07-01T00:30+02:00"
        })
        void a_time_keeps_its_offset_unless_the_application_configures_otherwise(
                String property, String fromCodec, String fromMapper) {
            ZonedDateTime time = ZonedDateTime.of(2025, 7, 1, 0, 30, 0, 0, ZoneId.of("Europe/Berlin"));

            runner.withConfiguration(jackson.configuration())
                    .withPropertyValues(jackson.property(property.replace(
                            "GROUP", jackson == BootJackson.JACKSON_2 ? "deserialization" : "datatype.datetime")))
                    .run(context -> {
                        Codec codec = context.getBean(Codec.class);
                        String json = codec.encode(new Booked(time.toOffsetDateTime(), time));
                        Booked received = codec.decode(json, Booked.class);
                        Object mapper = jackson.mapper(context);
                        Booked read = ReflectionTestUtils.invokeMethod(mapper, "readValue", json, Booked.class);

                        assertThat(received.offset()).hasToString(fromCodec);
                        assertThat(received.zoned().toOffsetDateTime()).hasToString(fromCodec);
                        assertThat(read.offset()).hasToString(fromMapper);
                    });
        }
    }

    @ParameterizedTest
    @CsvSource({"'', orderId", "jackson, orderId", "jackson2, order_id"})
    void with_both_mappers_the_codec_uses_the_one_that_the_web_layer_prefers(String preferred, String member) {
        runner.withConfiguration(BootJackson.JACKSON_2.configuration())
                .withConfiguration(BootJackson.JACKSON_3.configuration())
                .withPropertyValues(
                        "spring.http.converters.preferred-json-mapper=" + preferred,
                        BootJackson.JACKSON_2.property("property-naming-strategy=SNAKE_CASE"))
                .run(context -> assertThat(context.getBean(Codec.class).encode(new Placed(7)))
                        .isEqualTo("{\"" + member + "\":7}"));
    }

    @Test
    void the_default_codec_is_used_without_a_mapper_bean() {
        OffsetDateTime time = OffsetDateTime.parse("2020-03-01T10:15:30+02:00");

        runner.run(context -> {
            Codec codec = context.getBean(Codec.class);
            assertThat(codec.decode(codec.encode(time), OffsetDateTime.class)).isEqualTo(time);
        });
    }

    @Test
    void the_applications_codec_replaces_it() {
        Codec own = Codec.defaultCodec();

        runner.withBean(Codec.class, () -> own)
                .run(context -> assertThat(context).getBean(Codec.class).isSameAs(own));
    }

    @Test
    void there_is_no_codec_when_fanout_is_disabled() {
        runner.withPropertyValues("fanout.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(Codec.class));
    }
}
