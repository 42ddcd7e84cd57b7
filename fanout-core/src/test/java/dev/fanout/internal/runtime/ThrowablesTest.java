// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.fanout.Codec;
import dev.fanout.CodecException;
import dev.fanout.internal.json.Jackson2Codec;
import dev.fanout.internal.json.Jackson3Codec;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Stored causes and log lines hold no payload values and no line breaks from application text. */
class ThrowablesTest {

    private static final String SECRET = "4111111111111111";

    enum Color {
        RED
    }

    record Card(String number) {
        Card {
            throw new IllegalArgumentException("bad number " + number);
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
    @JsonSubTypes(@JsonSubTypes.Type(Circle.class))
    interface Shape {}

    record Circle() implements Shape {}

    record Order(
            Integer count,
            Color color,
            UUID id,
            Card card,
            Shape shape,
            Runnable task,
            Map<String, Integer> sums,
            Map<Integer, String> names) {}

    static Stream<Arguments> failures() {
        return Stream.of(
                        Map.entry("{\"count\": \"x#\"}", "$.count"),
                        Map.entry("{\"count\": #}", "out of range"),
                        Map.entry("{\"color\": \"x#\"}", "not one of the values"),
                        Map.entry("{\"id\": \"#\"}", "java.util.UUID"),
                        Map.entry("{\"card\": {\"number\": \"#\"}}", "IllegalArgumentException"),
                        Map.entry("{\"card\": \"#\"}", "$.card"),
                        Map.entry("{\"shape\": {\"kind\": \"#\"}}", "type id"),
                        Map.entry("{\"task\": \"#\"}", "java.lang.Runnable"),
                        Map.entry("{\"sums\": {\"#\": []}}", "$.sums.*"),
                        Map.entry("{\"names\": {\"x#\": \"a\"}}", "$.names"),
                        Map.entry("x#", "Unrecognized token"))
                .flatMap(one -> failures(one.getKey().replace("#", SECRET))
                        .map(failure -> Arguments.of(failure, one.getValue())));
    }

    private static Stream<Throwable> failures(String json) {
        return Stream.of(
                catchThrowable(() -> new Jackson2Codec().decode(json, Order.class)),
                catchThrowable(() -> new Jackson3Codec().decode(json, Order.class)),
                catchThrowable(() -> new com.fasterxml.jackson.databind.ObjectMapper().readValue(json, Order.class)),
                catchThrowable(() -> new tools.jackson.databind.ObjectMapper().readValue(json, Order.class)));
    }

    @ParameterizedTest(name = "{index}: {1}")
    @MethodSource("failures")
    void a_decoding_failure_keeps_its_reason_and_loses_the_value(Throwable failure, String kept) {
        for (Throwable thrown : List.of(
                failure,
                new RuntimeException(failure),
                new IllegalStateException("order 7: " + failure.getMessage(), new RuntimeException(failure)))) {
            assertThat(Throwables.text(thrown)).contains(kept).doesNotContain(SECRET);
            assertThat(FailureText.summary(thrown)).contains(kept).doesNotContain(SECRET);
            assertThat(FailureText.full(thrown)).contains(kept).doesNotContain(SECRET);
            assertThat(logged("failed", thrown)).contains(kept).doesNotContain(SECRET);
        }
        assertThat(Throwables.text(new IllegalStateException("order 7: " + failure.getMessage())))
                .contains("IllegalStateException")
                .doesNotContain(SECRET);
    }

    @Test
    void application_text_starts_no_log_line() {
        String text = "a\r\nFORGED\u2028\u202E\u001B";
        Exception failure = new IllegalStateException(text, new RuntimeException(text));
        failure.addSuppressed(new RuntimeException(text));

        assertThat(logged("id={}", text, failure))
                .contains(
                        "id=a\\r\\nFORGED\\u2028\\u202e\\u001b",
                        "IllegalStateException",
                        "Suppressed",
                        "ThrowablesTest.java")
                .doesNotContain("\nFORGED", "\u2028", "\u202E", "\u001B");
    }

    @Test
    void an_ordinary_exception_is_logged_as_it_is() {
        assertThat(logged("failed", new IllegalStateException("closed")).lines())
                .contains("java.lang.IllegalStateException: closed");
    }

    @Test
    void causes_that_form_a_cycle_are_logged() {
        Exception first = new Exception("first");
        first.initCause(new Exception("second", first));

        assertThat(logged("failed", first)).contains("first", "second");
    }

    @Test
    void cyclic_objects_and_huge_values_give_short_messages() {
        Map<String, Object> cycle = new HashMap<>();
        cycle.put("self", new ArrayList<>(List.of(cycle)));
        Stream<Throwable> failures = Stream.<Codec>of(new Jackson2Codec(), new Jackson3Codec())
                .flatMap(codec -> Stream.of(
                        catchThrowable(() -> codec.encode(cycle)),
                        catchThrowable(() -> codec.check("[".repeat(100_000))),
                        catchThrowable(
                                () -> codec.decode("{\"color\": \"" + "x".repeat(100_000) + "\"}", Order.class))));

        assertThat(failures).allSatisfy(failure -> {
            assertThat(failure).isInstanceOf(CodecException.class);
            assertThat(failure.getMessage()).hasSizeLessThan(500);
            assertThat(String.valueOf(failure.getCause())).hasSizeLessThan(2_100);
        });
    }

    private static String logged(String format, Object... arguments) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try {
            SanitizingLogger.of(ThrowablesTest.class).warn(format, arguments);
        } finally {
            System.setErr(before);
        }
        return log.toString(UTF_8);
    }
}
