// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DefinitionParserTest {

    private static final String MAPPING =
            "{\"_meta\": {\"url\": \"http://a/*$1*/\"}, \"properties\": {\"settings\": {\"type\": \"text\"}}}";
    private static final String SETTINGS = "{\"number_of_shards\": 2}";

    private static String checksum(String mapping, String settings) {
        return new IndexDefinition(mapping, settings, new DocumentKeys(null, null, null)).checksum();
    }

    @Test
    void each_form_of_a_definition_gives_the_same_index() {
        String expected = checksum(MAPPING, SETTINGS);
        for (String form : List.of(
                "\uFEFF%s\r\n",
                "// a \"comment\n%s /* and\n another */",
                "%s\n# end\n",
                "{\"_doc\": %s}",
                "{\"mappings\": %s}",
                "{\"products\": {\"mappings\": %s}}")) {
            assertThat(checksum(form.formatted(MAPPING), SETTINGS)).as(form).isEqualTo(expected);
        }
        String whole = "{\"settings\": " + SETTINGS + ", \"mappings\": " + MAPPING + "}";
        assertThat(checksum(whole, "{}")).isEqualTo(expected);
        assertThat(checksum(whole, whole)).isEqualTo(expected);
        assertThat(checksum(MAPPING, """
                {"products": {"settings": {"index": {"number_of_shards": "2", "uuid": "x", "version": {"created": "1"}}}}}""")).isEqualTo(expected);
    }

    @Test
    void a_definition_that_would_lose_a_part_is_refused_with_its_place() {
        Map.of(
                        "{\"properties\": {\n\"a\": {\"type\": \"text\"}}},\n\"b\": {\"type\": \"text\"}}}", "line 2",
                        "{\"properties\": {\"a\": {}},\n\"b\": {\"type\": \"text\"}\n}\n}", "line 4",
                        "{\"properties\": {\"a\": {}},\n\"properties\": {\"b\": {}}}", "line 2: Duplicate",
                        "{\"mappings\": {}, \"dynamic\": false}", "\"dynamic\" is misplaced",
                        "{\"a\": {\"mappings\": {}}, \"b\": {\"mappings\": {}}}", "one index",
                        "{\n\"properties\": {,}}", "line 2",
                        "{\"properties\": {", "JSON object",
                        "[]", "JSON object",
                        " ", "empty")
                .forEach((mapping, message) -> assertThatThrownBy(() -> checksum(mapping, "{}"))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining(message));
    }

    @Test
    void invalid_json_is_refused_with_its_line_instead_of_repaired() {
        Map.of(
                        "PUT /products/_mapping\n{}", "line 1: Unrecognized token 'PUT'",
                        "{}\n}", "line 2: Unexpected close marker '}'",
                        "{}\n;", "line 2: Unexpected character (';'",
                        "{}\n{}", "line 2: more text follows",
                        "{\"a\": 1,\n\"a\": 1}", "line 2: Duplicate",
                        "{\"a\": [1,\n", "line 2: Unexpected end-of-input",
                        "// nothing", "it is empty")
                .forEach((text, message) -> {
                    assertThatThrownBy(() -> checksum(text, "{}"))
                            .isInstanceOf(IllegalArgumentException.class)
                            .hasMessageContainingAll("the mapping", message);
                    assertThatThrownBy(() -> checksum("{}", text)).hasMessageContainingAll("the settings", message);
                });
    }

    @Test
    void the_checksum_is_the_one_that_earlier_releases_stored() {
        String mapping = """
                {"_meta": {"numbers": [1.10, 1e3, 1E-7, -0, -0.0, 100, 12345678901234567890123], "none": null,
                           "größe \\ud83d\\ude42": "\\u00e9\\n\\/ # 日本", "on": [true, false, {}, []]},
                 "properties": {"price": {"type": "scaled_float", "scaling_factor": 100.0}}}""";

        assertThat(checksum(mapping, SETTINGS)).isEqualTo("14217a75-d373-3ff6-baba-a16f6fd6c458");
    }
}
