// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.json.JsonbValidator;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Filters, upcasters and appends read every payload that can be stored, whatever Jackson's default limits are. */
class JsonReadingTest {

    private static final PayloadConditions Z_IS_ONE =
            new PayloadConditions(Filter.anyType().where("payload.z").equalTo(1).conditions());

    static Stream<Named<String>> beyondJacksonsDefaults() {
        // "Ab" and "BA" have the same hash in Jackson's table of names.
        StringJoiner colliding = new StringJoiner(", ", "{", "}");
        for (int i = 4_096; i < 8_192; i++) {
            colliding.add('"' + Integer.toBinaryString(i).replace("0", "Ab").replace("1", "BA") + "\": 0");
        }
        return Stream.of(
                Named.of("deep", "[".repeat(1_100) + "]".repeat(1_100)),
                Named.of("long name", "{\"" + "n".repeat(60_000) + "\": 0}"),
                Named.of("long integer", "9".repeat(5_000)),
                Named.of("long fraction", "0." + "9".repeat(5_000)),
                Named.of("colliding names", colliding.toString()));
    }

    @ParameterizedTest
    @MethodSource("beyondJacksonsDefaults")
    void a_member_is_found_behind_any_value(String value) {
        String json = "{\"a\": " + value + ", \"z\": 1}";
        PayloadPaths paths = new PayloadPaths();
        paths.add("payload.z");

        assertThat(Z_IS_ONE.holds(json)).isTrue();
        assertThat(paths.read(json)).isEqualTo(Map.of("payload.z", "1"));
        assertThat(JsonTrees.readObject(json).get("z")).isEqualTo(1L);
        assertThat(JsonbValidator.asPrinted(json, Integer.MAX_VALUE)).isEqualTo(json);
    }

    @Test
    void an_upcaster_gets_every_digit_and_the_order_of_the_members() {
        assertThat(JsonTrees.readObject("{\"z\": [1.10, 9223372036854775807, 9223372036854775808], \"a\": \"\\/\"}"))
                .containsExactly(
                        Map.entry(
                                "z",
                                List.of(new BigDecimal("1.10"), Long.MAX_VALUE, new BigDecimal("9223372036854775808"))),
                        Map.entry("a", "/"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"a\": secret}", "{\"a\": [\"secret\" 1], \"z\": 1}", "{\"a\": [\"secret\"}, \"z\": 1}"})
    void a_syntax_error_is_reported_without_the_payload(String json) {
        assertThatThrownBy(() -> Z_IS_ONE.holds(json))
                .isInstanceOf(CodecException.class)
                .hasMessageMatching("it is not JSON: a syntax error at character \\d+")
                .hasNoCause();
    }

    @Test
    void a_filter_may_contain_a_control_character_as_it_is() {
        assertThat(Filter.parse("{\"where\": {\"payload.a\": \"x\ty\"}}"))
                .isEqualTo(Filter.anyType().where("payload.a").equalTo("x\ty"));
        assertThat(FilterPath.keys("payload[\"x\ty\"]")).containsExactly("x\ty");
    }
}
