// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.jdbc.internal.NamedSql;
import dev.fanout.jdbc.internal.NamedStatement;
import dev.fanout.jdbc.internal.Parameters;
import dev.fanout.jdbc.internal.Quoting;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class SqlTest {

    private final Sql sql = new Sql("fanout");

    @Test
    void the_applications_sql_is_not_searched_for_names_and_keeps_its_arguments_in_place(TestDatabase database)
            throws SQLException {
        String query = "(array['x', 'y'])[:ids], '${load} :last', ?::text, ?::int[]";
        NamedSql filled = NamedSql.parse(
                        "select concat_ws(' ', :first::text, ${load}, :last, :first) from (select 1 as ids) t")
                .fill("load", query, 2);

        try (Connection tx = database.dataSource().getConnection();
                NamedStatement call = NamedSql.chain(List.of(filled)).prepare(tx)) {
            call.set("last", "z").set("first", "a").setEach("load", List.of("b", List.of(1, 2)));
            assertThat(call.results().all(row -> row.getString(1))).containsExactly("a {x} ${load} :last b {1,2} z a");
        }
    }

    @Test
    void a_missing_or_unused_name_is_refused(TestDatabase database) throws SQLException {
        try (Connection tx = database.dataSource().getConnection()) {
            Parameters call = sql.call(tx, "read-coverage").set("definition", "d");
            assertThatExceptionOfType(SQLException.class)
                    .isThrownBy(call::run)
                    .satisfies(e -> assertThat(e.getSQLState()).isEqualTo("22023"));
            assertThatIllegalStateException()
                    .isThrownBy(() -> call.set("limit", 1))
                    .withMessageContaining(":limit");
        }
    }

    @Test
    void the_server_reads_quoted_names_and_arrays_unchanged(TestDatabase database) throws SQLException {
        List<String> texts = List.of("NULL", " a ", "\"", "\\", "{a,b}", "it's?", "É😀");
        try (Connection tx = database.dataSource().getConnection()) {
            assertThat(Sql.texts(tx, "select unnest(?::text[])", texts)).isEqualTo(texts);
            for (String name : texts) {
                String query = "select 1 as " + Quoting.identifier(name);
                assertThat(Sql.query(tx, query, row -> row.getMetaData().getColumnLabel(1)))
                        .containsExactly(name);
            }
        }
    }
}
