// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.CodecException;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A child without options retries every failure. Order 7 is placed and then cancelled, and the first event fails. */
abstract class DefaultRetriesScenarios<T> extends MaxAttemptsFixture<T> {

    private final AtomicBoolean broken = new AtomicBoolean(true);
    private final List<String> applied = new CopyOnWriteArrayList<>();

    DefaultRetriesScenarios() {
        settings = settings.undecidedFor(SOON);
    }

    private void failWith(RuntimeException failure) {
        handler = event -> {
            if (broken.get() && name(event).equals("7/1")) {
                throw failure;
            }
            applied.add(name(event));
            return Outcome.applied();
        };
    }

    private void placeAndCancel() throws Exception {
        append("7");
        append("7");
        await().until(() -> node.children().parked(CHILD, order("7")).isPresent());
    }

    @Test
    @Tag("core")
    void a_projection_catches_up_in_order_without_an_operator() throws Exception {
        failWith(new IllegalStateException("status 500"));
        start(child(false));
        placeAndCancel();
        broken.set(false);

        awaitSettled();
        assertThat(applied).containsExactly("7/1", "7/2");
        assertThat(gaveUp).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,true"})
    @Tag("core")
    void a_restart_retries_at_once_also_a_payload_that_does_not_decode(boolean transactional, boolean undecodable)
            throws Exception {
        ChildSpec<T> child = child(transactional).retrySchedule(NEVER);
        failWith(undecodable ? new CodecException("unknown constant", null) : new NullPointerException());
        start(child);
        placeAndCancel();
        broken.set(false);
        start(child);

        awaitSettled();
        assertThat(applied).containsExactly("7/1", "7/2");
    }

    @Test
    void an_exception_of_no_retry_on_ends_the_retries() throws Exception {
        failWith(new IllegalStateException("status 400"));
        start(child(false).noRetryOn(RuntimeException.class).retryOn(IllegalArgumentException.class));
        placeAndCancel();

        await().untilAsserted(() -> assertThat(gaveUp).containsExactly("7/1"));
        assertThat(problems("parked_events")).extracting(Problem::severity).containsExactly(Severity.ERROR);
        assertThat(attempts("7/1")).hasSize(1);
    }

    @Test
    void the_filter_function_of_an_instance_is_retried_after_a_restart() throws Exception {
        customizer = builder -> builder.instanceFilter("lookup", config -> event -> {
            if (broken.get()) {
                throw new IllegalStateException("status 500");
            }
            return true;
        });
        ChildSpec<T> child = ChildSpec.<T>named(CHILD).of("orders").queue();
        start(child);
        node.queue(CHILD).register(InstanceSpec.of("partner").filter("lookup"));
        append("7");
        await().until(() -> !node.queue(CHILD).parked("partner").list(1).isEmpty());
        broken.set(false);
        start(child);

        Queue queue = node.queue(CHILD);
        await().until(() -> !queue.claim("partner", 1, Duration.ofMinutes(1)).isEmpty());
    }
}
