// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.fanout.Append;
import dev.fanout.AppendRefusedException;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** The SQL function {@code emit} accepts and refuses the same input as Java. */
@FanoutTest
@Tag("long")
class EmitLimitsTest {

    private static final String INVALID = "22023";
    private static final String OVER_LIMIT = "54000";

    private TestDatabase database;
    private Fanout<Connection> fanout;

    EmitLimitsTest(TestDatabase database) {
        this.database = database;
        this.fanout = Engines.on(database.pool(2)).stream("audit", s -> s)
                .child("to-audit", c -> c.of(Engines.STREAM).stream("audit"))
                .build();
    }

    @AfterEach
    void close() {
        fanout.close();
        if (database.name().endsWith("_encoded")) {
            database.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF8", "LATIN1", "SQL_ASCII"})
    void lengths_and_sizes_are_counted_as_in_java(String encoding) throws Exception {
        useEncoding(encoding);
        String wide = encoding.equals("LATIN1") ? "éé" : "😀";

        assertLength(127, wide, "'asset', '1', 'e', tenant => ?", t -> event(new EntityRef(t, "asset", "1")));
        assertLength(
                127,
                wide,
                "?, '1', 'e', history_only => true",
                t -> event(EntityRef.of(t, "1")).historyOnly());
        assertLength(512, wide, "'asset', ?, 'e'", t -> event(EntityRef.of("asset", t)));
        assertLength(127, wide, "'asset', '1', ?", t -> Append.to("asset", "1").event(t, 1));
        assertLength(200, wide, "'asset', '1', 'e', idempotency_key => ?", t -> event().key(t));
        assertLength(127, wide, "'asset', '1', 'e', headers => jsonb_build_object(?, '')", t -> event().header(t, ""));
        assertLength(
                8192, wide, "'asset', '1', 'e', headers => jsonb_build_object('h', ?)", t -> event().header("h", t));

        // Without padding, the payload counts as 18 bytes. The headers count as 33.
        Function<Integer, String> payload = padding -> "{\"a\":[1,\"" + wide + "x".repeat(padding) + "\"]}";
        assertBoundary(
                OVER_LIMIT,
                "'asset', '1', 'e', ?::jsonb, headers => jsonb_build_object('é', chr(10) || chr(1) || '\"', 'b', '')",
                json -> Append.to("asset", "1")
                        .eventJson("e", json)
                        .header("é", "\n\u0001\"")
                        .header("b", ""),
                payload.apply((1 << 20) - 18 - 33),
                payload.apply((1 << 20) - 18 - 33 + 1));
        assertBoundary(
                OVER_LIMIT,
                "'asset', '1', 'e', state => ?::jsonb",
                json -> event().stateJson(json),
                payload.apply((1 << 20) - 18),
                payload.apply((1 << 20) - 18 + 1));
    }

    @Test
    void the_same_characters_are_printable() {
        List<String> refusedByJava = IntStream.range(1, 0x2100)
                .filter(c -> catchThrowable(() -> EntityRef.checkTenant("a" + (char) c)) != null)
                .mapToObj(Integer::toString)
                .toList();
        database.execute("""
                create or replace function refuses(name text) returns boolean language plpgsql as $$
                begin
                    return fanout.checked_text('name', name, 127, true) is null;
                exception when invalid_parameter_value then
                    return true;
                end $$""");

        assertThat(database.column("select c from generate_series(1, 70000) c"
                        + " where case when c not between 55296 and 57343 then refuses('a' || chr(c)) end"))
                .isNotEmpty()
                .isEqualTo(refusedByJava);
    }

    @Test
    void a_document_that_the_default_codec_could_not_read_is_refused() throws Exception {
        for (Function<Integer, String> document : List.<Function<Integer, String>>of(
                more -> "[".repeat(500 + more) + "1" + "]".repeat(500 + more),
                more -> "[".repeat(500 + more) + "]".repeat(500 + more),
                more -> "{\"a\":".repeat(499 + more) + "{}" + "}".repeat(499 + more),
                more -> "9".repeat(1000 + more),
                more -> "{\"a\": [-" + "9".repeat(500) + "." + "9".repeat(500 + more) + "]}",
                more -> "1e" + (999 + more),
                more -> "{\"a\\\\\": \":\", \"" + "\\\"\\\\\\n:".repeat(12_500) + "x".repeat(more) + "\": 1}",
                more -> "[1e-" + (999 + more) + "]",
                more -> "[{\"" + "😀".repeat(25_000) + "x".repeat(more) + "\": 1}]")) {
            assertBoundary(
                    OVER_LIMIT,
                    "'asset', '1', 'e', ?::jsonb",
                    json -> Append.to("asset", "1").eventJson("e", json),
                    document.apply(0),
                    document.apply(1));
            assertThat(refusal("'asset', '1', 'e', state => ?::jsonb", document.apply(1))
                            .getMessage())
                    .startsWith("state ");
        }
        assertThat(emit("'asset', 'digits', 'e', to_jsonb(repeat('9', 2000))")).isEqualTo(1);
    }

    @Test
    void a_long_string_value_is_not_taken_for_a_member_name() {
        assertThat(emit("'asset', 'strings', 'e', jsonb_build_array(repeat('x', 60000), ':', repeat('\":', 60000))"))
                .isEqualTo(1);
    }

    @Test
    void a_million_numbers_are_checked_in_linear_time() {
        database.execute("set statement_timeout = '30s'; select fanout.emit('asset', 'numbers', 'e',"
                + " to_jsonb(array_fill(1, array[1200000])), payload_bytes => 4000000)");

        assertThat(database.number("select version from fanout.entity where id = 'numbers'"))
                .isEqualTo(1);
    }

    @Test
    void the_revision_header_must_be_a_revision() {
        String arguments = "'asset', 'revised', 'e', headers => jsonb_build_object('fanout-revision', ?)";
        for (String valid : List.of("1", "02", "999999999")) {
            assertThat(emit(arguments, valid)).isPositive();
        }
        for (String invalid : List.of("", "0", "00", "-1", "+1", "1.0", "v2", " 1", "1\n", "١", "1000000000")) {
            assertThat(refusal(arguments, invalid).getMessage()).contains("invalid value of header fanout-revision");
        }
    }

    @Test
    void the_header_of_erased_events_is_reserved_as_in_java() {
        String arguments = "'asset', 'forged', 'e', headers => jsonb_build_object('fanout-erased', ?)";

        assertThat(refusal(arguments, "true").getMessage()).contains("reserved");
        assertThatThrownBy(() -> Append.to("asset", "forged").header("fanout-erased", "true"))
                .hasMessageContaining("reserved");
    }

    @Test
    void the_size_limit_can_be_changed() {
        assertThat(emit("'asset', 'large', 'e', to_jsonb(repeat('x', 2000000)), payload_bytes => 2000002"))
                .isEqualTo(1);
        assertRefused("'asset', '1', 'e', '1234', payload_bytes => 3", OVER_LIMIT, "4 bytes, over the limit of 3");
        assertRefused("'asset', '1', 'e', payload_bytes => 20000001", INVALID, "payload_bytes");
    }

    @Test
    void each_refusal_names_its_cause() {
        assertRefused("null, '1', 'e'", INVALID, "invalid entity type null");
        assertRefused("'asset', null, 'e'", INVALID, "invalid entity id null");
        assertRefused("'asset', '', 'e'", INVALID, "invalid entity id \"\"");
        assertRefused("'asset', '1'", INVALID, "invalid event type null");
        assertRefused("'asset', '1', 'a' || chr(10)", INVALID, "invalid event type \"a\\n\"");
        assertRefused("'asset', '1', 'e', tenant => null", INVALID, "invalid tenant null");
        assertRefused("'asset', '1', 'e', tenant => chr(9)", INVALID, "invalid tenant");
        assertRefused("chr(9), '1', 'e', history_only => true", INVALID, "invalid entity type");
        assertRefused("repeat('t', 120), '1', deleted => true", INVALID, "t.deleted");
        assertRefused("'asset', '1', 'e', idempotency_key => ''", INVALID, "invalid idempotency key");
        assertRefused("'asset', '1', 'e', expected_version => -1", INVALID, "expected_version -1");
        for (String headers : List.of("[]", "null", "\"a\"")) {
            assertRefused("'asset', '1', 'e', headers => '" + headers + "'", INVALID, "must be a JSON object");
        }
        for (String value : List.of("1", "null", "true", "[\"a\"]", "{}")) {
            assertRefused("'asset', '1', 'e', headers => '{\"h\": " + value + "}'", INVALID, "must be a JSON string");
        }
        assertRefused("'asset', '1', 'e', headers => '{\"\\n\": \"\"}'", INVALID, "invalid header name");
        assertRefused("'order', '1', 'e'", "42704", "entity type \"order\" is carried by no stream");
        assertRefused("'asset', '1', 'e', streams => '{assets,none}'", "42704", "stream \"none\" does not exist");
        assertRefused("'asset', '1', 'e', streams => '{assets,null}'", "42704", "stream null does not exist");
        assertRefused("'asset', '1', 'e', streams => '{}'", INVALID, "streams is empty");
        assertRefused("'asset', '1', 'e', streams => '{audit}'", "42809", "child of stream \"assets\"");
        assertRefused("'asset', '1', 'e', streams => '{assets}', history_only => true", INVALID, "exclude each other");
        assertRefused("'asset', 'new', 'e', expected_version => 3", "FO100", "expected version 3, but it is 0");
        emit("'asset', 'row', 'e', source_version => 5");
        assertRefused("'asset', 'row', 'e', source_version => 5", "FO100", "source version 5 is not above 5");
    }

    @Test
    void bytes_that_are_not_utf8_are_refused_in_sql_ascii() {
        useEncoding("SQL_ASCII");
        for (String arguments : List.of(
                "'asset', %s, 'e'",
                "'asset', '1', 'e', to_jsonb(%s)",
                "'asset', '1', 'e', state => to_jsonb(%s)",
                "'asset', '1', 'e', headers => jsonb_build_object('h', %s)")) {
            assertThat(refusal(arguments.formatted("chr(255)")).getSQLState()).isEqualTo("22021");
        }
    }

    private void useEncoding(String encoding) {
        fanout.close();
        String name = database.name() + "_encoded";
        database.execute("create database " + name + " template template0 locale 'C' encoding '" + encoding + "'");
        database = database.server().database(name);
        fanout = Engines.on(database.pool(2)).build();
    }

    private void assertLength(int max, String twoCharacters, String arguments, Function<String, Append> java)
            throws Exception {
        String longest = twoCharacters.repeat(max / 2) + "x".repeat(max % 2);
        assertBoundary(INVALID, arguments, java, longest, longest + "x");
    }

    private void assertBoundary(
            String state, String arguments, Function<String, Append> java, String accepted, String refused)
            throws Exception {
        fanout.inTransaction(tx -> fanout.append(tx, java.apply(accepted)));
        assertThatThrownBy(() -> fanout.inTransaction(tx -> fanout.append(tx, java.apply(refused))))
                .isInstanceOfAny(IllegalArgumentException.class, AppendRefusedException.class);

        assertThat(emit(arguments, accepted)).isPositive();
        assertThat(refusal(arguments, refused).getSQLState()).as(arguments).isEqualTo(state);
    }

    private void assertRefused(String arguments, String state, String message) {
        ServerErrorMessage error = refusal(arguments);
        assertThat(error.getMessage()).contains(message);
        assertThat(error.getSQLState()).as(arguments).isEqualTo(state);
        assertThat(error.getHint()).as(arguments).isNotBlank();
    }

    private ServerErrorMessage refusal(String arguments, Object... parameters) {
        Throwable failure = catchThrowable(() -> emit(arguments, parameters));
        assertThat(failure).as(arguments).hasCauseInstanceOf(PSQLException.class);
        return ((PSQLException) failure.getCause()).getServerErrorMessage();
    }

    private long emit(String arguments, Object... parameters) {
        return database.number("select fanout.emit(" + arguments + ")", parameters);
    }

    private static Append event() {
        return event(EntityRef.of("asset", "1"));
    }

    private static Append event(EntityRef entity) {
        return Append.to(entity).event("e", 1);
    }
}
