// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Items that make no progress on a quiet queue, with default settings, as another process sees them. */
@Tag("long")
class StalledItemsTest extends VirtualScene {
    private final List<String> handled = new ArrayList<>();
    private Fanout<MemoryTransaction> fanout;
    private Queue queue;
    private int failures;

    private void start(Duration... schedule) {
        fanout = Fanout.builder(connect()).stream("assets", s -> s.entities("asset"))
                .child("jobs", c -> c.of("assets").queue().retrySchedule(schedule))
                .build();
        queue = fanout.queue("jobs");
        queue.register(InstanceSpec.of("worker"));
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    /** Returns the outcome for the first event of each entity, and applies later ones. */
    private void consume(Outcome first) {
        queue.consume(ConsumerSpec.of(item -> {
            if (item.event().version() == 1) {
                failures++;
                return first;
            }
            handled.add(item.event().entity().id());
            return Outcome.applied();
        }));
    }

    private void failUntilDead(String... ids) {
        append(fanout, ids);
        while (queue.dead("worker", 10).size() < ids.length) {
            time.pass(SECOND);
            queue.fail(queue.claim(10, MINUTE), "refused");
        }
    }

    private List<String> problems() {
        try (Fanout<MemoryTransaction> tool = Fanout.builder(connect()).build()) {
            return tool.inspect().problems(tool.status()).stream()
                    .map(problem -> problem.kind() + ": " + problem.cause())
                    .toList();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false"})
    void requeued_poison_items_stay_visible_and_keep_their_place(boolean scheduled, boolean timeout) {
        start(scheduled ? Duration.ofMinutes(5) : HOUR);
        failUntilDead("a", "b", "c");
        if (scheduled) {
            time.pass(Duration.ofMinutes(6));
        } else {
            queue.requeue(EntityRef.DEFAULT_TENANT, "worker");
        }
        consume(Outcome.failed(timeout ? new TimeoutException("refused") : new IllegalStateException("refused")));
        append(fanout, "a");

        for (int i = 0; i < 20; i++) {
            time.pass(SECOND);
            assertThat(problems()).singleElement().asString().contains("dead_queue_items", "refused");
        }

        assertThat(handled).isEmpty();
        assertThat(queue.dead("worker", 10)).isEmpty();
        assertThat(failures).isEqualTo(3 * Settings.defaults().attempts());
        assertThat(fanout.status().isStuck()).isFalse();
        assertThat(fanout.status().isHealthy()).isFalse();
    }

    @Test
    void manually_requeued_items_outlast_a_network_outage() {
        start();
        failUntilDead("a", "b");
        queue.requeue(EntityRef.DEFAULT_TENANT, "worker");
        consume(Outcome.failed(new ConnectException("no route")));

        time.pass(Duration.ofMinutes(5));

        assertThat(queue.dead("worker", 10)).isEmpty();
        assertThat(problems()).first().asString().contains("store_down", "no route");
    }

    @Test
    void a_declared_outage_of_one_item_is_an_error_for_as_long_as_it_lasts() {
        start();
        consume(Outcome.failed(new OutageException("no route", null)));
        append(fanout, "a");

        for (int i = 0; i < 30; i++) {
            time.pass(Duration.ofSeconds(40));
            assertThat(problems()).singleElement().asString().contains("store_down", "no route");
            assertThat(fanout.status().isHealthy()).isFalse();
        }
    }

    /** A handler may declare an outage for one partner while it serves the others. That is no outage of the queue. */
    @Test
    void a_declared_outage_of_one_item_leaves_a_working_queue_healthy() {
        start();
        queue.consume(ConsumerSpec.of(item -> item.event().entity().id().equals("a")
                ? Outcome.failed(new OutageException("no route", null))
                : Outcome.applied()));
        append(fanout, "a");

        for (int i = 0; i < 30; i++) {
            append(fanout, "b");
            time.pass(Duration.ofSeconds(10));
            assertThat(fanout.status().isHealthy()).isTrue();
        }
        assertThat(queue.dead("worker", 10)).isEmpty();
    }

    /** The failures of a requeued item count at once, but it still has all its attempts, and an outage uses none. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_requeued_item_is_applied_if_its_handler_recovers(boolean declaresOutage) {
        start();
        failUntilDead("a");
        queue.requeue(EntityRef.DEFAULT_TENANT, "worker");
        int attempts = Settings.defaults().attempts();
        int failing = declaresOutage ? 3 * attempts : attempts - 1;
        Exception cause = declaresOutage ? new OutageException("503", null) : new IllegalStateException("503");
        queue.consume(ConsumerSpec.of(item -> {
            if (failures++ < failing) {
                return Outcome.failed(cause);
            }
            handled.add(item.event().entity().id());
            return Outcome.applied();
        }));

        time.pass(Duration.ofMinutes(15));

        assertThat(handled).containsExactly("a");
        assertThat(problems()).isEmpty();
    }

    @Test
    void one_failing_item_is_a_warning_once_it_is_late() {
        start();
        consume(Outcome.failed(new IllegalStateException("refused")));
        append(fanout, "a");

        time.pass(Duration.ofSeconds(25));
        assertThat(problems()).isEmpty();
        time.pass(Duration.ofSeconds(10));

        assertThat(problems())
                .singleElement()
                .asString()
                .contains("queue_items_stalled", "refused", "worker")
                .doesNotContain("parked");
        assertThat(fanout.inspect().problems(fanout.status()).getFirst().remedy())
                .endsWith("Only if losing the oldest is acceptable, run"
                        + " `fanout parked discard jobs asset a --event-version 1`.");
        assertThat(fanout.status().isHealthy()).isTrue();
    }

    @Test
    void an_item_that_the_handler_has_deferred_once_is_no_problem() {
        start();
        consume(Outcome.retry(HOUR));
        append(fanout, "a");

        time.pass(Duration.ofMinutes(10));

        assertThat(problems()).isEmpty();
    }
}
