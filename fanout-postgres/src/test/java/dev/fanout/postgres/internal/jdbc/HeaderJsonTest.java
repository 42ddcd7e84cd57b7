// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class HeaderJsonTest {

    private static final Map<String, String> HEADERS = new TreeMap<>(Map.of("a\"", "\\/\n\u001fé😀", "b", ""));

    /** A timer stores this text as it is. */
    @Test
    void headers_are_written_with_the_stored_escapes() {
        assertThat(HeaderJson.encode(HEADERS)).isEqualTo("{\"a\\\"\": \"\\\\/\\u000a\\u001fé😀\", \"b\": \"\"}");
        assertThat(HeaderJson.encode(Map.of())).isNull();
    }

    @Test
    void headers_are_read_from_a_timer_and_from_jsonb() {
        assertThat(HeaderJson.decode(HeaderJson.encode(HEADERS))).isEqualTo(HEADERS);
        assertThat(HeaderJson.decode("{\"b\": \"\", \"a\\\"\": \"\\\\/\\n\\u001fé😀\"}"))
                .isEqualTo(HEADERS);
        assertThat(HeaderJson.decode("{}")).isEmpty();
        assertThat(HeaderJson.decode(null)).isEmpty();
    }
}
