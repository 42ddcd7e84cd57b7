// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Lag.Failed;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks what the problem of a failing child says about the event, and when it offers to give the event up. */
class FailureAlertTest extends VirtualScene {

    private Fanout<MemoryTransaction> node;

    static class OptimisticLockException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    static Stream<Arguments> failures() {
        return Stream.of(
                arguments(new NullPointerException(), "handler_failing", true),
                arguments(new RuntimeException(new SQLException("too long", "22001")), "handler_failing", true),
                arguments(new OptimisticLockException(), "handler_failing", false),
                arguments(new IllegalStateException("refused"), "store_down", true),
                arguments(new SQLException("no connection", "08006"), "store_down", false),
                arguments(new ConnectException(), "store_down", false));
    }

    @ParameterizedTest
    @MethodSource("failures")
    void the_problem_names_the_event(Exception failure, String kind, boolean offersDiscard) {
        Problem problem = problemOf(event -> Outcome.failed(failure), EntityRef.of("asset", "7"));

        assertThat(problem.kind()).isEqualTo(kind);
        assertThat(problem.summary()).contains("default/asset/7 version 1 (changed), next retry in ");
        assertThat(problem.cause()).doesNotContain("retryOn");
        assertThat(problem.remedy().contains("`fanout parked discard mail asset 7 --event-version 1`"))
                .isEqualTo(offersDiscard);
    }

    @Test
    void no_discard_is_offered_while_several_entities_fail() {
        Problem problem = problemOf(
                event -> Outcome.failed(new IllegalStateException("down")),
                EntityRef.of("asset", "1"),
                EntityRef.of("asset", "2"));

        assertThat(problem.remedy()).doesNotContain("discard");
    }

    static Stream<Arguments> ids() {
        return Stream.of(
                arguments("a b", "it's $HOME", "mail asset 'it'\\''s $HOME' --event-version 1 --tenant='a b'"),
                arguments("default", "`\n", "mail asset $'\\x60\\x0a' --event-version 1"),
                arguments("default", "--all", "--event-version 1 -- mail asset --all"));
    }

    @ParameterizedTest
    @MethodSource("ids")
    void an_id_stays_text(String tenant, String id, String expected) {
        Problem problem =
                problemOf(event -> Outcome.failed(new NullPointerException()), new EntityRef(tenant, "asset", id));

        assertThat(problem.remedy()).endsWith("`fanout parked discard " + expected + "`.");
        assertThat(problem.summary()).doesNotContain("\n");
    }

    @Test
    void the_failure_of_an_earlier_release_gets_no_facts_of_the_previous_failure() {
        problemOf(event -> Outcome.failed(new NullPointerException()), EntityRef.of("asset", "7"));
        int mail = Storage.of(connect()).attachments().all().get(0).attachment().no();
        Storage.of(connect())
                .failureFacts()
                .failed(List.of(new FailureFacts.Failure(
                        new Failed(mail, 0, "java.net.ConnectException"), FailureFacts.Kind.OTHER, null)));

        assertThat(problems()).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("store_down");
            assertThat(problem.summary() + problem.remedy()).doesNotContain("asset");
        });
    }

    @Test
    void a_hanging_call_names_its_entity() {
        List<Problem> meanwhile = new ArrayList<>();
        start(event -> {
            if (meanwhile.isEmpty()) {
                time.pass(Duration.ofMinutes(30));
                meanwhile.addAll(problems());
            }
            return Outcome.applied();
        });
        append(node, "7");
        time.pass(SECOND);

        assertThat(meanwhile).anySatisfy(problem -> {
            assertThat(problem.summary()).endsWith("default/asset/7 version 1 (changed) hangs");
            assertThat(problem.remedy()).contains("thread dump", "first give it up with `fanout parked discard");
        });
    }

    private void start(Projection projection) {
        node = Fanout.builder(connect()).stream(
                        "assets", stream -> stream.entities("asset").partitions(1))
                .child(
                        "mail",
                        child -> child.of("assets").retryOn(Throwable.class).projection(projection))
                .build();
        node.start();
    }

    private Problem problemOf(Projection projection, EntityRef... entities) {
        start(projection);
        try (MemoryTransaction tx = database.begin()) {
            Stream.of(entities)
                    .forEach(entity -> node.append(tx, Append.to(entity).event("changed", null)));
            tx.commit();
        }
        time.pass(Duration.ofSeconds(45));
        assertThat(problems()).hasSize(1);
        return problems().get(0);
    }

    private List<Problem> problems() {
        return node.inspect().problems(node.status());
    }
}
