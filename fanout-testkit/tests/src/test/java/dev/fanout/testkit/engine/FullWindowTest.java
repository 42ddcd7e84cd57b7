// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Healthy events flow although far more than a window of other events precedes them. */
@Tag("long")
class FullWindowTest extends VirtualScene {

    private static final int WINDOW = 64;

    private final List<String> applied = new ArrayList<>();
    private Exception failure = new ConnectException("refused");
    private Duration failureTime = Duration.ZERO;
    private boolean down = true;
    private String repaired = "";
    private int calls;
    private Runnable duringFirstCall = () -> {};

    private Outcome handle(Event event) throws Exception {
        if (calls++ == 0) {
            duringFirstCall.run();
        }
        if (down
                && event.entity().id().startsWith("dead")
                && !event.entity().id().equals(repaired)) {
            if (!failureTime.isZero()) {
                time.pass(failureTime);
            }
            throw failure;
        }
        applied.add(event.entity().id() + "/" + event.version());
        return Outcome.applied();
    }

    private Fanout<MemoryTransaction> node(int concurrency) {
        return Fanout.builder(connect()).settings(Settings.defaults().slabRecords(WINDOW)).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child(
                        "mail",
                        c -> c.of("assets")
                                .fromBeginning()
                                .projection(this::handle)
                                .concurrency(concurrency))
                .build();
    }

    private static String[] ids(String prefix, int events, int entities) {
        return IntStream.range(0, events).mapToObj(i -> prefix + i % entities).toArray(String[]::new);
    }

    private static Status.Child status(Fanout<MemoryTransaction> fanout) {
        return fanout.status().children().get(0);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5, 2_000})
    void events_behind_a_dead_endpoint_are_found_and_the_rest_follows_its_recovery(int entities) {
        Fanout<MemoryTransaction> fanout = node(1);
        append(fanout, ids("dead", 2_000, entities));
        append(fanout, ids("healthy", 100, 100));
        fanout.start();

        time.pass(Duration.ofSeconds(20));
        assertThat(applied).hasSize(100);

        down = false;
        time.pass(MINUTE);
        assertThat(applied).hasSize(2_100).doesNotHaveDuplicates();
        assertThat(status(fanout).applied()).isEqualTo(2_100);
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 1_000})
    void healthy_events_between_two_runs_of_failing_ones_are_found(int run) {
        Fanout<MemoryTransaction> fanout = node(1);
        append(fanout, ids("dead-a", run, run));
        append(fanout, ids("healthy", 300, 300));
        append(fanout, ids("dead-b", run, run));
        fanout.start();

        time.pass(Duration.ofSeconds(30));

        assertThat(applied).hasSize(300);
    }

    @Test
    void a_requeue_by_an_operator_precedes_the_scheduled_retries_of_a_dead_endpoint() {
        Fanout<MemoryTransaction> fanout = node(1);
        fanout.start();
        failure = new IllegalArgumentException("no such currency");
        append(fanout, "dead-repaired");
        for (int i = 0; i < 300; i++) {
            append(fanout, "healthy");
            time.pass(SECOND);
        }
        failure = new ConnectException("refused");
        for (int i = 0; i < 420; i++) {
            append(fanout, i < 300 ? "dead" + i : "other", "healthy");
            time.pass(SECOND);
        }
        time.pass(Duration.ofMinutes(15));
        assertThat(status(fanout).parked()).isEqualTo(301);

        repaired = "dead-repaired";
        fanout.children().requeue("mail", EntityRef.of("asset", repaired));
        time.pass(Duration.ofSeconds(2));

        assertThat(applied).contains("dead-repaired/1");
    }

    @Test
    void more_poison_events_than_a_window_holds_are_parked() {
        failure = new IllegalArgumentException("no such currency");
        Fanout<MemoryTransaction> fanout = node(1);
        append(fanout, ids("dead", 3 * WINDOW, 3 * WINDOW));
        fanout.start();

        for (int second = 0; second < 60; second++) {
            append(fanout, "healthy");
            time.pass(SECOND);
        }

        assertThat(applied).hasSize(60);
        assertThat(status(fanout).parked()).isEqualTo(3 * WINDOW);
    }

    @Test
    void the_cursor_keeps_up_although_retries_that_time_out_fall_behind() {
        failureTime = Duration.ofSeconds(2);
        Fanout<MemoryTransaction> fanout = node(1);
        fanout.start();
        List<Duration> lags = new ArrayList<>();
        VirtualPlatform world = time.another();
        for (int i = 0; i < 100; i++) {
            String dead = "dead" + i;
            world.schedule(Duration.ofSeconds(5L * i), () -> {
                lags.add(status(fanout).lag().age());
                append(fanout, dead, "healthy");
            });
        }
        world.schedule(Duration.ofSeconds(500), () -> down = false);

        time.pass(Duration.ofSeconds(500));

        assertThat(applied).contains("healthy/100");
        assertThat(lags.subList(50, 100)).allMatch(lag -> lag.compareTo(MINUTE) < 0);
    }

    @Test
    void a_hanging_call_holds_up_only_its_own_entity() {
        Fanout<MemoryTransaction> fanout = node(2);
        append(fanout, ids("busy", 20 * WINDOW, 1));
        fanout.start();
        List<String> meanwhile = new ArrayList<>();
        duringFirstCall = () -> {
            append(fanout, ids("other", 50 * WINDOW, 50 * WINDOW));
            time.pass(Duration.ofSeconds(5));
            meanwhile.addAll(applied);
        };

        time.pass(MINUTE);

        assertThat(meanwhile).hasSize(50 * WINDOW).noneMatch(event -> event.startsWith("busy"));
        assertThat(applied.stream().filter(event -> event.startsWith("busy")))
                .containsExactlyElementsOf(IntStream.rangeClosed(1, 20 * WINDOW)
                        .mapToObj(version -> "busy0/" + version)
                        .toList());
        assertThat(status(fanout).applied()).isEqualTo(70 * WINDOW);
    }
}
