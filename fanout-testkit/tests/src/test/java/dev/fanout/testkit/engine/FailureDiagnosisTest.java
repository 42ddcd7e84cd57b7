// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.fanout.Fanout;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the kind and the severity with which the status lists a failure. */
class FailureDiagnosisTest extends VirtualScene {

    static Stream<Arguments> failures() {
        return Stream.of(
                arguments(new NullPointerException(), "handler_failing"),
                arguments(
                        new IllegalStateException("no total", new ArithmeticException("/ by zero")), "handler_failing"),
                arguments(new ConnectException("refused"), "store_down"),
                arguments(new TimeoutException(), "store_down"),
                arguments(new IllegalStateException("the index is down"), "store_down"),
                arguments(new OutageException("the index is down", new NullPointerException()), "store_down"));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void the_exception_decides_the_kind(Exception failure, String kind) {
        Fanout<MemoryTransaction> node = start(failure);
        append(node, "failing");
        time.pass(Duration.ofSeconds(3));

        assertThat(problems(node)).extracting(Problem::kind).containsExactly(kind);
    }

    @ParameterizedTest
    @CsvSource({"true,WARNING", "false,ERROR"})
    void a_parked_event_is_an_error_unless_it_waits_for_an_automatic_retry(boolean isRetried, Severity severity) {
        Fanout<MemoryTransaction> node =
                start(isRetried ? new NullPointerException() : new UnsupportedOperationException());
        append(node, "failing");
        for (int i = 0; i < 60; i++) {
            append(node, "healthy");
            time.pass(SECOND);
        }

        assertThat(problems(node))
                .filteredOn(problem -> problem.kind().equals("parked_events"))
                .extracting(Problem::severity)
                .containsExactly(severity);
    }

    private Fanout<MemoryTransaction> start(Exception failure) {
        Fanout<MemoryTransaction> node = Fanout.builder(connect()).stream("assets", stream -> stream.entities("asset"))
                .child(
                        "mail",
                        child -> child.of("assets")
                                .noRetryOn(UnsupportedOperationException.class)
                                .projection(event -> event.entity().id().equals("failing")
                                        ? Outcome.failed(failure)
                                        : Outcome.applied()))
                .build();
        node.start();
        return node;
    }

    private static List<Problem> problems(Fanout<MemoryTransaction> node) {
        return node.inspect().problems(node.status());
    }
}
