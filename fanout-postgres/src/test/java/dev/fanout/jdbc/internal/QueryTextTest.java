// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class QueryTextTest {

    @Test
    void an_escape_string_continues_after_a_line_comment() {
        String query = "select E'a' -- comment\n'\\';--', E'b' -- it's\n";
        assertThat(QueryText.trim(query + "; -- end")).isEqualTo(query);
        String last = "select E'a' -- comment\n'\\';--'";
        assertThat(QueryText.trim(last)).isEqualTo(last);
    }
}
