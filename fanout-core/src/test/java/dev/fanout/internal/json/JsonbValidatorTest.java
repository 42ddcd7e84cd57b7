// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.CodecException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

class JsonbValidatorTest {

    private static final int LIMIT = 1 << 20;

    @Test
    void a_document_is_laid_out_as_jsonb_prints_it() {
        Map<String, String> cases = Map.of(
                " {\n\"a\" : [ 1 ,2\t], \"b\":null }\r\n", "{\"a\": [1, 2], \"b\": null}",
                "[]", "[]",
                "{\"a,b:c\":\" , : 1e5 \\\" 1e5\"}", "{\"a,b:c\": \" , : 1e5 \\\" 1e5\"}",
                "[true,false,-1.50,\"\\\\\"]", "[true, false, -1.50, \"\\\\\"]",
                "7", "7");
        cases.forEach((json, printed) ->
                assertThat(JsonbValidator.asPrinted(json, LIMIT)).isEqualTo(printed));
    }

    @Test
    void a_number_with_an_exponent_is_written_out() {
        Map<String, String> cases = Map.of(
                "1e5", "100000.0",
                "-1.5E+1", "-15.0",
                "1.50e1", "15.0",
                "12.34e-1", "1.234",
                "0.001e5", "100.0",
                "100e-2", "1.00",
                "1.0e-5", "0.000010",
                "0e3", "0.0",
                "0.0e-2", "0.000",
                "0.001e2", "0.1");
        cases.forEach((json, printed) ->
                assertThat(JsonbValidator.asPrinted(json, LIMIT)).isEqualTo(printed));
    }

    @Test
    void a_number_written_out_is_the_same_number_with_the_same_digits() {
        Random random = new Random(20260101);
        for (int i = 0; i < 20_000; i++) {
            String number = Numbers.random(random);
            String printed = JsonbValidator.asPrinted(number, LIMIT);

            assertThat(printed).as(number).doesNotContain("e").doesNotContain("E");
            BigDecimal value = new BigDecimal(number);
            assertThat(printed.startsWith("-") ? printed.substring(1) : printed)
                    .as(number)
                    .isEqualTo(value.abs()
                            .setScale(Math.max(value.scale(), number.matches(".*[eE].*") ? 1 : 0))
                            .toPlainString());
        }
    }

    @Test
    void a_number_that_numeric_does_not_hold_is_refused_whatever_the_codec_said() {
        for (String json : List.of("1e131073", "[1e-16384]", "1e99999999999")) {
            assertThatThrownBy(() -> JsonbValidator.asPrinted(json, LIMIT))
                    .isInstanceOf(CodecException.class)
                    .hasMessageContaining("numeric");
        }
    }

    @Test
    void writing_out_ends_soon_behind_the_limit() {
        String printed = JsonbValidator.asPrinted("[" + "1e131071,".repeat(100_000) + "1]", 1_000);

        assertThat(printed.length()).isGreaterThan(1_000).isLessThan(150_000);
    }

    @Test
    void text_that_is_not_one_document_is_refused_whatever_the_codec_said() {
        for (String json : List.of("1 2", "[1\n 2]", "nu ll", "", "{}{}", "[1", "[1,]", "1e", "\"a", "[secret]")) {
            assertThatThrownBy(() -> JsonbValidator.asPrinted(json, LIMIT))
                    .as(json)
                    .isInstanceOf(CodecException.class)
                    .hasMessageContaining("not JSON")
                    .hasMessageNotContaining("secret")
                    .hasNoCause();
        }
    }

    /** The parser reads a long text through a buffer, so the tokens fall on each side of its boundaries. */
    @Test
    void tokens_keep_their_spelling_at_any_position() {
        List<String> strings = List.of("\"\"", "\"a, \"", "\":\"", "\"\\\\\"", "\"\\u00E9\\/\\n\\\"\"", "\"é😀\"");
        List<String> others = List.of("-0", "1.10", "true", "null", "[]", "{}", "[{}]");
        List<String> spaces = List.of("", "", " ", "\r\n", "\t  ");
        Random random = new Random(20260102);
        for (int round = 0; round < 100; round++) {
            StringJoiner given = new StringJoiner(",", "{", "}");
            StringJoiner printed = new StringJoiner(", ", "{", "}");
            for (int i = random.nextInt(5_000); i > 0; i--) {
                String name = pick(strings, random);
                String value = pick(random.nextBoolean() ? strings : others, random);
                given.add(pick(spaces, random) + String.join(pick(spaces, random), name, ":", value, ""));
                printed.add(name + ": " + value);
            }

            assertThat(JsonbValidator.asPrinted(given.toString(), LIMIT)).isEqualTo(printed.toString());
        }
    }

    private static String pick(List<String> texts, Random random) {
        return texts.get(random.nextInt(texts.size()));
    }
}
