// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Checks, with the default pauses, that only a handler's own failures use up {@link ChildSpec#maxAttempts(int)}. */
class OwnFailuresTest extends VirtualScene {

    private final long begun = time.nanoTime();
    private final List<Duration> calls = new ArrayList<>();
    private final List<String> fallbacks = new ArrayList<>();
    private final List<Event> gaveUp = new ArrayList<>();
    private Runnable opening = () -> {};

    @Test
    void a_lock_of_half_a_minute_ends_in_no_fallback() {
        var fanout = start(3, event -> now().toSeconds() < 30 ? locked() : Outcome.applied());
        append(fanout, "7", "8", "9");

        time.pass(MINUTE.multipliedBy(3));

        assertThat(calls).hasSizeGreaterThan(3);
        assertThat(fallbacks).isEmpty();
        assertThat(fanout.status().children().get(0).applied()).isEqualTo(3);
    }

    @Test
    void a_lock_that_stays_counts_after_fifteen_minutes() {
        append(start(3, event -> locked()), "7");

        time.pass(MINUTE.multipliedBy(15));
        assertThat(fallbacks).isEmpty();
        time.pass(HOUR);

        assertThat(fallbacks).containsExactly("7");
        assertThat(calls).filteredOn(at -> at.toMinutes() >= 15).hasSize(3);
    }

    @Test
    void an_event_that_never_reaches_the_handler_is_retried_for_three_days_and_stays_parked() {
        List<Duration> tries = new ArrayList<>();
        opening = () -> {
            tries.add(now());
            throw new IllegalStateException("the tenant is unknown");
        };
        var fanout = start(3, event -> Outcome.applied());
        append(fanout, "7");

        time.pass(Duration.ofHours(76));

        assertThat(tries).hasSize(56);
        assertThat(tries.get(55)).isGreaterThan(Duration.ofHours(70));
        assertThat(gaveUp).hasSize(1);
        assertThat(fallbacks).isEmpty();
        assertThat(fanout.children().parked("charge")).hasSize(1);
    }

    @Test
    void the_retries_of_other_entities_shorten_no_pause() {
        var fanout = start(
                5,
                event -> (event.entity().id().equals("7") ? now().toSeconds() < 60 : Fanout.attempt(event) == 1)
                        ? Outcome.failed(new IllegalStateException("declined"))
                        : Outcome.applied());
        append(fanout, "7");

        for (int i = 0; i < 60; i++) {
            append(fanout, "other-" + i);
            time.pass(SECOND.multipliedBy(2));
        }
        time.pass(MINUTE);

        assertThat(fallbacks).isEmpty();
        assertThat(fanout.status().children().get(0).applied()).isEqualTo(61);
    }

    private static Outcome locked() {
        return Outcome.failed(new SQLException("canceling statement due to lock timeout", "55P03"));
    }

    private Duration now() {
        return Duration.ofNanos(time.nanoTime() - begun);
    }

    private Fanout<MemoryTransaction> start(int limit, Function<Event, Outcome> handler) {
        Fanout<MemoryTransaction> fanout = Fanout.builder(connect()).stream(
                        "assets", stream -> stream.entities("asset"))
                .deliveryContext(new DeliveryContext() {
                    @Override
                    public AutoCloseable openForReset() {
                        return () -> {};
                    }

                    @Override
                    public AutoCloseable open(String tenant) {
                        opening.run();
                        return () -> {};
                    }
                })
                .listener(new FanoutListener() {
                    @Override
                    public void gaveUp(String child, String instance, Event event, Outcome failure) {
                        gaveUp.add(event);
                    }
                })
                .child(
                        "charge",
                        child -> child.of("assets")
                                .transactional((event, tx) -> {
                                    calls.add(now());
                                    return handler.apply(event);
                                })
                                .maxAttempts(limit)
                                .fallback((event, cause, tx) ->
                                        fallbacks.add(event.entity().id())))
                .build();
        fanout.start();
        return fanout;
    }
}
