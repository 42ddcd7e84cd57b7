// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.runtime.RedactedException;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.BatchUpdateException;
import java.sql.SQLException;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;
import org.springframework.jdbc.core.JdbcTemplate;

/** The text that is logged or stored for an SQL error names the fault, and has no value of the row. */
@FanoutTest
@Tag("long")
class SqlErrorRedactionTest {

    /** Has the characters that delimit values in messages. Every word is secret. */
    private static final String VALUE = "Elm \"Oak\" (Ash) O'Fir]; »Yew«\nBay";

    private static final String[] SECRETS = {"Elm", "Oak", "Ash", "Fir", "Yew", "Bay", "1985"};

    private static HikariDataSource pool;
    private static JdbcTemplate jdbc;

    @BeforeAll
    static void createTables(TestDatabase database) {
        pool = database.pool(1);
        jdbc = new JdbcTemplate(pool);
        jdbc.execute("""
                create temp table known (street text primary key);
                create temp table address (street text, city text not null);
                create temp table checked (street text constraint brief check (length(street) < 3));
                create temp table linked (street text references known);
                create temp table booked (street text, constraint once exclude (street with =));
                create temp table typed (no int, code varchar(5), born date, body jsonb);
                create temp view towns as select * from address where city = 'x' with check option;
                create function pg_temp.refuse(street text, state text) returns int language plpgsql as $$ begin
                  raise 'bad %', street using errcode = state, detail = street, hint = street; end $$;
                create function pg_temp.run(street text) returns int language plpgsql as $$ begin
                  execute format('insert into moved values (%L)', street); end $$""");
        jdbc.update("insert into known values (?)", VALUE);
        jdbc.update("insert into booked values (?)", VALUE);
    }

    @AfterAll
    static void close() {
        pool.close();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            insert into address values (?, null) | (SQLSTATE 23502, table address, column city)
            insert into known values (?) | (SQLSTATE 23505, table known, constraint known_pkey)
            insert into checked values (?) | (SQLSTATE 23514, table checked, constraint brief)
            insert into linked values (concat(?::text, 'x')) | (SQLSTATE 23503, table linked, constraint linked_street_fkey)
            insert into booked values (?) | (SQLSTATE 23P01, table booked, constraint once)
            insert into towns values (?, 'y') | violates check option for view "towns"
            insert into typed (no) values (?::text::int) | invalid input syntax for type integer: "..." (SQLSTATE 22P02
            insert into typed (code) values (?) | value too long for type character varying(5)
            insert into typed (body) values (?::text::jsonb) | invalid input syntax for type json
            insert into typed (born) values (make_date(1985, 13, length(?))) | date field value out of range
            insert into typed (no) values (numnode(?::text::tsquery)) | syntax error in tsquery
            insert into typed (no) values (pg_temp.refuse(?, 'P0001')) | refuse(text,text) line 2 at RAISE (SQLSTATE P0001)
            insert into typed (no) values (pg_temp.refuse(?, '23514')) | line 2 at RAISE (SQLSTATE 23514)
            insert into typed (no) values (pg_temp.refuse(?, '42501')) | line 2 at RAISE (SQLSTATE 42501)
            insert into typed (no) values (pg_temp.run(?)) | relation "moved" does not exist
            insert into moved values (?) | relation "moved" does not exist
            insert into address (town) values (?) | column "town" of relation "address" does not exist
            """)
    void an_error_keeps_its_names_and_loses_its_values(String sql, String kept) {
        String inlined = sql.replace("?", "'" + VALUE.replace("'", "''") + "'");
        Stream.of(
                        catchThrowable(() -> jdbc.update(sql, VALUE)),
                        catchThrowable(() -> jdbc.update(inlined)),
                        catchThrowable(() -> jdbc.batchUpdate(sql, List.<Object[]>of(new Object[] {VALUE}))),
                        catchThrowable(() -> jdbc.batchUpdate(inlined, inlined)),
                        catchThrowable(
                                () -> DSL.using(pool, SQLDialect.POSTGRES).execute(inlined)),
                        catchThrowable(() -> DSL.using(pool, SQLDialect.POSTGRES)
                                .batch(sql)
                                .bind(VALUE)
                                .execute()))
                .forEach(failure -> {
                    assertRedacted(failure, kept);
                    assertRedacted(failure.getCause(), kept);
                    assertRedacted(new IllegalStateException("not saved: " + failure.getMessage(), failure), kept);
                    assertRedacted(new IllegalStateException("not saved: " + failure.getCause()), "not saved");
                    assertRedacted(new IllegalStateException("not saved: " + failure), "not saved");
                    assertThat(FailurePolicy.describe(
                                    Outcome.park(failure.getCause().getMessage())))
                            .doesNotContain(SECRETS);
                });
    }

    @Test
    void copies_of_fields_and_of_next_and_suppressed_exceptions_lose_their_values() {
        PSQLException error = (PSQLException) catchThrowable(() -> jdbc.update("insert into known values (?)", VALUE))
                .getCause();
        SQLException first = new SQLException("two statements failed");
        first.setNextException(error);
        Exception closing = new IllegalStateException(
                "known_pkey: " + error.getServerErrorMessage().getDetail());
        closing.addSuppressed(error);

        assertRedacted(closing, "known_pkey");
        assertRedacted(new IllegalStateException(error.getMessage(), first), "SQLSTATE 23505");
        assertRedacted(new IllegalStateException(error.getMessage().replaceAll("\\s+", " "), error), "SQLSTATE 23505");
        assertRedacted(new IllegalStateException(error.getMessage().replaceAll("\\s+", " ")), "known_pkey");
        assertRedacted(new SQLException("not saved: " + error.getMessage(), error.getSQLState(), error), "not saved");
        assertRedacted(
                new IllegalStateException(error + " [statement:\"insert\", arguments:{positional:{0:Elm}}]", error),
                "known_pkey");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            FEHLER | 22P02 | ungültige Eingabesyntax für Typ integer: »#« | Typ integer
            FEHLER | 22003 | Wert »#« ist außerhalb des gültigen Bereichs für Typ integer | Typ integer
            FEHLER | 23502 | NULL-Wert in Spalte »city« verletzt Not-Null-Constraint | Spalte »city«
            ERREUR | 22007 | valeur « # » invalide pour « MM » | valeur
            ERROR | 22003 | 値"#"は型integerの範囲外です | 型integer
            """)
    void a_server_and_a_driver_in_another_language_show_no_value(
            String severity, String state, String message, String kept) {
        PSQLException error = new PSQLException(new ServerErrorMessage(
                "S" + severity + "\0C" + state + "\0M" + message.replace("#", VALUE) + "\0DZeile (" + VALUE + ")\0"));
        String text = "Batch-Eintrag 0 insert into t values ('" + VALUE + "') wurde abgebrochen: " + error.getMessage()
                + "  Rufen Sie 'getNextException' auf, um die Ursache zu erfahren.";

        assertRedacted(error, kept);
        assertRedacted(new BatchUpdateException(text, state, new int[0], error), kept);
        assertRedacted(new IllegalStateException(error.getMessage().replace("Detail:", "Détail :")), severity);
        assertRedacted(new IllegalStateException(text), "Batch-Eintrag");
    }

    @Test
    void errors_of_the_driver_itself_and_of_other_databases_lose_their_values() {
        assertRedacted(
                catchThrowable(() -> jdbc.query("select ?::text", (row, no) -> row.getInt(1), VALUE)),
                "Bad value for type int");
        assertRedacted(new SQLException("Duplicate entry 'Elm' for key 'street'", "23000"), "Duplicate entry");
        assertRedacted(
                new SQLException("Violation of constraint 'street'. The duplicate key value is (Elm).", "23000"),
                "Violation");
    }

    @Test
    void an_error_about_the_schema_stays_whole() {
        Throwable failure = catchThrowable(() -> jdbc.queryForList("select stret from address where city = ?", VALUE));

        assertThat(RedactedException.of(failure, UnaryOperator.identity())).isSameAs(failure);
        assertThat(Fanout.describeFailure(failure))
                .contains("\"stret\" does not exist", "address.street", "where city = ?");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "partner answered VALIDATION_ERROR: field 'zip' is missing, code=E42 (permanent)",
                "ERROR: {\"code\":\"card_declined\",\"retry\":false}",
                "SMTP ERROR: status: 550 mailbox unknown",
                "Batch entry 3 of the SEPA file has no IBAN",
                "502 from gateway. ERROR: upstream failed Hint: rotate the key"
            })
    void a_message_of_the_application_stays_whole(String message) {
        assertThat(Fanout.describeFailure(new IllegalStateException(message))).contains(message);
        assertThat(FailurePolicy.describe(Outcome.park(message))).isEqualTo(message);
    }

    @Test
    void a_huge_value_is_removed() {
        String huge = "Elm' 1 ] ERROR: \"".repeat(100_000);
        Throwable failure = catchThrowable(() -> jdbc.batchUpdate(
                "insert into typed (no) values (?::text::int)", List.<Object[]>of(new Object[] {huge})));

        assertRedacted(failure, "SQLSTATE 22P02");
        assertRedacted(new IllegalStateException(failure.getMessage()), "invalid input syntax");
    }

    private static void assertRedacted(Throwable failure, String kept) {
        StringWriter logged = new StringWriter();
        RedactedException.of(failure, UnaryOperator.identity()).printStackTrace(new PrintWriter(logged));
        String messages = logged.toString().replaceAll("\n\t+at .*", "");

        assertThat(List.of(Fanout.describeFailure(failure).replaceAll("\n  at .*", ""), messages))
                .allSatisfy(text -> assertThat(text).contains(kept).doesNotContain(SECRETS));
    }
}
