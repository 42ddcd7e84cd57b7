// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The filter function of an instance hangs, on real threads. */
@Tag("long")
class HangingInstanceFilterTest extends ThreadedScene {

    private static final String QUEUE = "reviews";
    private static final String FUNCTION = "configured";

    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private final AtomicInteger calls = new AtomicInteger();
    private final CountDownLatch reported = new CountDownLatch(1);
    private Fanout<MemoryTransaction> fanout;
    private Queue queue;

    /** Instances whose config is true use the given function, and the others accept every event. */
    private void start(Settings settings, Predicate<Event> function) {
        fanout = keep(Fanout.builder(database.connect()).settings(settings).stream("assets", s -> s.entities("asset"))
                .child(QUEUE, c -> c.of("assets").queue())
                .instanceFilter(FUNCTION, config -> config.json().equals("true") ? function : event -> true)
                .instanceFilter("other", config -> event -> true)
                .listener(new FanoutListener() {
                    @Override
                    public void hanging(String child, int partition, Duration elapsed) {
                        reported.countDown();
                    }
                })
                .build());
        queue = fanout.queue(QUEUE);
        fanout.start();
    }

    private void registerHanging(int instances) {
        queue.register(IntStream.range(0, instances)
                .mapToObj(i -> InstanceSpec.of("h" + i).filter(FUNCTION).config(true))
                .toList());
    }

    /** Ignores interrupts, like a blocking socket read. */
    private boolean hang(Event event) {
        calls.incrementAndGet();
        return released.join();
    }

    private void change(String... ids) throws Exception {
        for (String id : ids) {
            append(fanout, Append.to("asset", id).event("changed", null));
        }
    }

    private void awaitItems(String instance, String... expected) {
        await().atMost(LONG)
                .pollInterval(Duration.ofMillis(10))
                .untilAsserted(() -> assertThat(database.waiting(QUEUE, EntityRef.DEFAULT_TENANT, instance))
                        .map(event -> event.entity().id() + event.version())
                        .containsExactly(expected));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 50})
    void other_instances_continue_and_the_hanging_ones_get_each_event_once_afterwards(int hanging) throws Exception {
        start(Settings.defaults(), this::hang);
        registerHanging(hanging);
        queue.register(List.of(
                InstanceSpec.of("plain"),
                InstanceSpec.of("quick").filter(FUNCTION).config(false)));
        try {
            change("a", "b");
            awaitItems("plain", "a1", "b1");
            change("a");
            awaitItems("plain", "a1", "b1", "a2");
            awaitItems("quick", "a1", "b1", "a2");
            assertThat(calls).hasValue(hanging);
        } finally {
            released.complete(true);
        }
        for (int i = 0; i < hanging; i++) {
            awaitItems("h" + i, "a1", "b1", "a2");
        }
    }

    @Test
    void threads_are_bounded_when_a_function_hangs_for_every_instance() throws Exception {
        start(Settings.defaults(), this::hang);
        registerHanging(400);
        queue.register(InstanceSpec.of("quick").filter("other"));
        try {
            change("a");
            awaitItems("quick", "a1");
            assertThat(calls).hasValueLessThanOrEqualTo(256);
        } finally {
            released.complete(true);
        }
        for (int i = 0; i < 400; i++) {
            awaitItems("h" + i, "a1");
        }
    }

    @Test
    void the_result_of_a_slow_call_is_used() throws Exception {
        start(Settings.defaults(), event -> {
            calls.incrementAndGet();
            return new CompletableFuture<Boolean>()
                    .completeOnTimeout(!event.entity().id().equals("b"), 400, TimeUnit.MILLISECONDS)
                    .join();
        });
        registerHanging(1);
        change("a", "b", "c");
        awaitItems("h0", "a1", "c1");
        assertThat(calls).hasValue(3);
    }

    @Test
    void an_entity_whose_calls_time_out_is_parked_and_a_requeue_delivers_it() throws Exception {
        Settings settings = Settings.defaults()
                .handlerTimeout(Duration.ofMillis(400))
                .retryBackoff(Duration.ofMillis(5))
                .attempts(2);
        start(settings, event -> {
            try {
                return !event.entity().id().equals("bad") || released.get();
            } catch (Exception interrupted) {
                return false;
            }
        });
        registerHanging(1);
        change("bad", "good");
        await().atMost(LONG).until(() -> !queue.parked("h0").list(1).isEmpty());

        released.complete(true);
        queue.parked("h0").requeue();
        awaitItems("h0", "good1", "bad1");
    }

    @Test
    void a_call_that_ignores_its_interrupt_is_reported() throws Exception {
        start(Settings.defaults().handlerTimeout(Duration.ofMillis(200)), this::hang);
        registerHanging(1);
        try {
            change("a");
            assertThat(reported.await(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } finally {
            released.complete(true);
        }
        awaitItems("h0", "a1");
    }
}
