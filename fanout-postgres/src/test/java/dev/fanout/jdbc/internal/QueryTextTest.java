// SPDX-License-Identifier: Apache-2.0
package dev.fanout.jdbc.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.postgresql.core.Parser;

class QueryTextTest {

    @Test
    void an_escape_string_continues_after_a_line_comment() {
        String query = "select E'a' -- comment\n'\\';--', E'b' -- it's\n";
        assertThat(QueryText.trim(query + "; -- end")).isEqualTo(query);
        String last = "select E'a' -- comment\n'\\';--'";
        assertThat(QueryText.trim(last)).isEqualTo(last);
    }

    @Test
    void every_rewrite_skips_the_same_comments_and_quotes() {
        for (String skipped : List.of(
                "/* /* a */ it's */",
                "/* /* a */ \" $$ -- */",
                "/*/ it's ? :a; */",
                "-- it's ? :a;\n",
                "-- it's\r",
                "'it''s /* ? :a;'",
                "'\\'",
                "e'\\' ? :a;'",
                "date'\\'",
                "\"it's ? :a;\"",
                "$$ it's ? :a; $$",
                "$é$ it's $$ ? :a; $é$",
                "a$b$")) {
            String query = "select " + skipped + " j %s 'k' " + skipped + " 1";
            assertThat(QueryText.withoutParameters(query.formatted("?")))
                    .isEqualTo(query.formatted("??").replace(" e'\\' ", " e''' "));
            assertThat(QueryText.withNumberedParameters(query.formatted("? ?? ?")))
                    .isEqualTo(query.formatted("$1 ?? $2"));
            assertThat(NamedSql.parse(query.formatted(":b")))
                    .isEqualTo(new NamedSql(query.formatted("?"), List.of("b")));
            assertThat(QueryText.trim(query + "; /* /* a */ it's */")).isEqualTo(query);
        }
    }

    @Test
    void a_nested_comment_holds_no_parameter() {
        String comment = "/* /* a */ why? :b */ ";
        assertThat(QueryText.withNumberedParameters(comment + "?")).isEqualTo(comment + "$1");
        assertThat(NamedSql.parse(comment + ":c").parameters()).containsExactly("c");
    }

    @Test
    void only_an_escape_string_loses_its_escaped_quotes() {
        assertThat(QueryText.withoutParameters("'a\\' || e'b\\\\' || E'\\'?' || $$\\'$$ -- E'\\''"))
                .isEqualTo("'a\\' || e'b\\\\' || E'''?' || $$\\'$$ -- E'\\''");
    }

    @Test
    void the_driver_restores_the_query_whose_question_marks_were_doubled() throws SQLException {
        for (String value : List.of(
                "E'Say '\n'\\'why?\\' twice'",
                "E'a'\n'it\\'s' || (j ? 'a') || E'b'\n'it\\'s'",
                "E'it''s \\'why?\\' twice'",
                "$é$a?$é$",
                "1 -- why\r + 1 /* a\n b? */",
                "/* a? /* b? */ c? 'd?' */ j ?| k")) {
            String query = "select " + value;
            assertThat(Parser.parseJdbcSql(QueryText.withoutParameters(query), true, true, false, false, true))
                    .extracting(parsed -> parsed.nativeSql)
                    .containsExactly(query.replace("\\'", "''"));
        }
    }

    @Test
    void an_unclosed_comment_is_left_for_the_server_to_refuse() {
        String query = "select 1; /* /* a */";
        assertThat(QueryText.trim(query)).isEqualTo(query);
    }
}
