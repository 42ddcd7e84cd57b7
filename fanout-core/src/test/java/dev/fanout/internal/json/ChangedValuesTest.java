// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.sql.Date;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

/** Values that would arrive changed are refused or reported. */
class ChangedValuesTest {

    enum Reason {
        NO_FUNDS,
        FRAUD,
        EXPIRED;

        @Override
        public String toString() {
            return this == EXPIRED ? "Expired" : "Declined";
        }
    }

    enum Code {
        FIRST,
        SECOND;

        @JsonValue
        String code() {
            return "same";
        }
    }

    enum Masked {
        NO_FUNDS,
        FRAUD;

        @JsonValue
        @Override
        public String toString() {
            return "05";
        }
    }

    enum Carrier {
        POST,
        COURIER,
        UNKNOWN;

        @JsonCreator
        static Carrier of(String name) {
            return Arrays.stream(values())
                    .filter(one -> one.name().equals(name))
                    .findFirst()
                    .orElse(UNKNOWN);
        }

        @Override
        public String toString() {
            return "By " + name();
        }
    }

    enum Size {
        SMALL;

        @JsonCreator
        static @Nullable Size of(String code) {
            return code.equals("S") ? SMALL : null;
        }
    }

    record Lazy(Code code, Stream<String> lines) {}

    record Coded(Code code) {}

    record Shipped(Carrier carrier) {}

    record Declined(Reason reason) {}

    record Numbered(
            @JsonFormat(shape = JsonFormat.Shape.NUMBER) Reason reason, String message) {}

    record Lent(Date due) {}

    record Loan(String id, String dueOn) {}

    record Loans(List<Loan> loans) {}

    record Aliased(@JsonAlias("due") String dueOn, String note) {}

    public static class Rows {
        public List<Integer> rows = List.of();

        public int getHighest() {
            rows.sort(null);
            return rows.get(rows.size() - 1);
        }
    }

    static List<Codec> codecs() {
        return List.of(
                new Jackson2Codec(),
                new Jackson3Codec(),
                Codec.jackson2(new ObjectMapper()
                        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                        .setDefaultPropertyInclusion(JsonInclude.Include.NON_NULL)),
                Codec.jackson3(JsonMapper.builder()
                        .changeDefaultPropertyInclusion(any -> any.withValueInclusion(JsonInclude.Include.NON_NULL))
                        .build()));
    }

    @Test
    void a_constant_that_would_arrive_as_another_is_refused() {
        Codec codec = new Jackson3Codec();

        for (Object payload : List.of(new Declined(Reason.FRAUD), List.of(Reason.FRAUD), Map.of(Reason.FRAUD, 1))) {
            assertThatThrownBy(() -> codec.encode(payload))
                    .isInstanceOf(CodecException.class)
                    .hasMessageContainingAll("FRAUD would arrive as NO_FUNDS", "@JsonProperty");
        }
        for (Object payload : List.of(
                new Declined(Reason.NO_FUNDS), new Declined(Reason.EXPIRED), new Numbered(Reason.FRAUD, "Declined"))) {
            assertThat(codec.decode(codec.encode(payload), payload.getClass())).isEqualTo(payload);
        }
        assertThat(new Jackson2Codec().encode(new Declined(Reason.FRAUD))).contains("FRAUD");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void a_shared_json_value_is_written_with_one_warning(Codec codec) {
        assertThat(log(() -> {
                    assertThat(codec.encode(List.of(Code.FIRST, Code.SECOND))).isEqualTo("[\"same\",\"same\"]");
                    codec.encode(new Coded(Code.FIRST));
                    codec.encode(new Coded(Code.SECOND));
                }))
                .hasLineCount(1)
                .contains("WARN", "SECOND would arrive as FIRST", "@JsonValue");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void a_json_value_on_to_string_is_deliberate_too(Codec codec) {
        assertThat(log(() -> codec.encode(List.of(Masked.values()))))
                .hasLineCount(1)
                .contains("WARN", "both as \"05\"");
    }

    @Test
    void a_warning_does_not_encode_the_payload_again() {
        assertThat(new Jackson3Codec().encode(new Lazy(Code.SECOND, Stream.of("a"))))
                .contains("[\"a\"]");
    }

    @Test
    void jackson_2_refuses_a_shared_label_if_it_writes_labels() {
        Codec codec = Codec.jackson2(new ObjectMapper()
                .enable(SerializationFeature.WRITE_ENUMS_USING_TO_STRING)
                .enable(DeserializationFeature.READ_ENUMS_USING_TO_STRING));

        assertThatThrownBy(() -> codec.encode(List.of(Reason.values()))).hasMessageContaining("@JsonProperty");
    }

    @Test
    void a_label_that_the_creator_does_not_read_is_written_but_its_readers_are_refused() {
        Codec codec = new Jackson3Codec();

        assertThat(log(() -> assertThat(codec.encode(new Shipped(Carrier.POST))).contains(Carrier.POST.toString())))
                .isEmpty();

        for (Class<?> type : List.of(Shipped.class, Shipments.class, Carrier.class)) {
            assertThatThrownBy(() -> codec.checkDecodable(type))
                    .hasMessageContainingAll("would arrive as UNKNOWN", "@JsonCreator", "name()");
            new Jackson2Codec().checkDecodable(type);
        }
        assertThatThrownBy(() -> codec.decode(codec.encode(new Shipped(Carrier.POST)), Shipped.class))
                .hasMessageContaining("repairs stored events");
        assertThat(codec.decode(codec.encode(new Shipped(Carrier.POST)), Object.class))
                .isNotNull();
        codec.checkDecodable(Coded.class);
        codec.checkDecodable(Mapped.class);
    }

    record Mapped(Carrier carrier) {
        @JsonCreator
        static Mapped of(@JsonProperty("carrier") String label) {
            return new Mapped(Carrier.POST);
        }
    }

    record Shipments(List<Map<String, Shipped>> all) {}

    @ParameterizedTest
    @MethodSource("codecs")
    void a_constant_that_would_arrive_as_null_causes_a_warning(Codec codec) {
        assertThat(log(() -> codec.encode(List.of(Size.SMALL)))).contains("WARN", "SMALL would arrive as null");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void constants_that_arrive_unchanged_cause_no_warning(Codec codec) {
        assertThat(log(() -> {
                    codec.encode(new Declined(Reason.EXPIRED));
                    codec.encode(new Numbered(Reason.FRAUD, "Declined"));
                    codec.encode(new Shipped(Carrier.UNKNOWN));
                }))
                .isEmpty();
    }

    @Test
    void detecting_the_default_codec_causes_no_warning() {
        assertThat(logOf(Codecs::detect)).doesNotContain("Probe");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void a_jdbc_date_causes_one_warning(Codec codec) {
        Lent lent = new Lent(Date.valueOf("2027-03-01"));

        assertThat(log(() -> codec.encode(lent))).contains("WARN", "Lent", "LocalDate");
        assertThat(log(() -> codec.encode(lent))).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void a_renamed_property_causes_one_warning(Codec codec) {
        String old = "{\"id\":\"7\",\"due\":\"2027-03-01\"}";

        assertThat(log(() -> codec.decode(old, Loan.class)))
                .contains("WARN", "Loan", "dueOn", "upcaster")
                .doesNotContain("2027");
        assertThat(log(() -> codec.decode(old, Loan.class))).isEmpty();
        assertThat(log(() -> codec.decode("{\"loans\":[" + old + "]}", Loans.class)))
                .contains("Loans", "dueOn");
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void an_added_removed_or_aliased_property_causes_no_warning(Codec codec) {
        assertThat(log(() -> {
                    codec.decode("{\"id\":\"7\"}", Loan.class);
                    codec.decode("{\"id\":\"7\",\"dueOn\":null,\"note\":\"x\"}", Loan.class);
                    codec.decode("{\"due\":\"2027-03-01\"}", Aliased.class);
                }))
                .isEmpty();
    }

    @ParameterizedTest
    @MethodSource("codecs")
    void no_getter_of_the_decoded_object_is_called(Codec codec) {
        assertThat(codec.decode("{\"rows\":[3,1,2],\"old\":1}", Rows.class).rows)
                .containsExactly(3, 1, 2);
    }

    private static String log(Runnable action) {
        return String.join(
                "\n",
                logOf(action)
                        .lines()
                        .filter(line -> line.contains("ValuesTest$"))
                        .toList());
    }

    private static String logOf(Runnable action) {
        PrintStream original = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            action.run();
        } finally {
            System.setErr(original);
        }
        return log.toString(UTF_8);
    }
}
