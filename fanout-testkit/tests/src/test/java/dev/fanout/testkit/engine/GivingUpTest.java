// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The entity "mail" always fails. Tests the lists of exceptions, the attempt numbers and the callback. */
@Tag("long")
class GivingUpTest extends VirtualScene {

    enum Handler {
        PLAIN,
        TRANSACTIONAL,
        CONSUMER
    }

    private final List<Integer> attempts = new ArrayList<>();
    private final List<Outcome> givenUp = new ArrayList<>();
    private Exception failure = new IllegalStateException("bug");
    private Fanout<MemoryTransaction> fanout;

    private Outcome handle(Event event, int attempt) throws Exception {
        if (event.entity().id().equals("mail")) {
            attempts.add(attempt);
            throw failure;
        }
        return Outcome.applied();
    }

    private void start(Handler handler, UnaryOperator<ChildSpec<MemoryTransaction>> options) {
        FanoutListener listener = new FanoutListener() {
            @Override
            public void gaveUp(String child, String instance, Event event, Outcome outcome) {
                // The engine swallows a listener's exceptions, so a wrong argument must show in the list.
                boolean expected = child.equals("mails")
                        && event.entity().id().equals("mail")
                        && (handler == Handler.CONSUMER ? "worker".equals(instance) : instance == null);
                givenUp.add(expected ? outcome : Outcome.park("wrong arguments"));
            }
        };
        fanout = Fanout.builder(connect()).settings(Settings.defaults()).listener(listener).stream(
                        "assets", s -> s.entities("asset"))
                .child("mails", c -> switch (handler) {
                    case PLAIN -> options.apply(c).of("assets").projection(e -> handle(e, Fanout.attempt(e)));
                    case TRANSACTIONAL ->
                        options.apply(c).of("assets").transactional((e, tx) -> handle(e, Fanout.attempt(e)));
                    case CONSUMER -> options.apply(c).of("assets").queue();
                })
                .build();
        if (handler == Handler.CONSUMER) {
            fanout.queue("mails").register(InstanceSpec.of("worker"));
            fanout.queue("mails").consume(ConsumerSpec.of(item -> handle(item.event(), item.attempt())));
        }
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    private void failWhileOthersSucceed(int seconds) {
        append(fanout, "mail");
        for (int i = 0; i < seconds; i++) {
            append(fanout, "other");
            time.pass(SECOND);
        }
    }

    @ParameterizedTest
    @EnumSource
    void an_exception_that_is_listed_not_to_retry_is_given_up_at_once(Handler handler) {
        failure = new IllegalStateException(new ConnectException());
        start(handler, child -> child.noRetryOn(ConnectException.class).retrySchedule(SECOND));
        append(fanout, "mail");
        time.pass(MINUTE);

        assertThat(attempts).containsExactly(1);
        assertThat(givenUp).containsExactly(Outcome.failed(failure));
    }

    @ParameterizedTest
    @EnumSource
    void any_other_exception_is_retried_while_others_succeed(Handler handler) {
        start(handler, child -> child);
        failWhileOthersSucceed(240);

        assertThat(givenUp).isEmpty();
        assertThat(attempts).hasSizeGreaterThan(8);
    }

    @ParameterizedTest
    @EnumSource
    void the_attempt_number_rises_by_one_also_after_parking(Handler handler) {
        start(handler, child -> child.retrySchedule(Duration.ofSeconds(10)));
        failWhileOthersSucceed(120);

        assertThat(givenUp).isEmpty();
        assertThat(attempts)
                .hasSizeGreaterThan(6)
                .isEqualTo(IntStream.rangeClosed(1, attempts.size()).boxed().toList());
    }

    @Test
    void the_end_of_the_automatic_retries_gives_up_and_a_requeue_starts_them_afresh() {
        start(Handler.PLAIN, child -> child);
        failWhileOthersSucceed(30);
        int hours = 0;
        for (; givenUp.isEmpty() && hours < 200; hours += 2) {
            fanout.close();
            time.pass(Duration.ofHours(2));
            start(Handler.PLAIN, child -> child);
        }
        assertThat(hours).isBetween(72, 130);

        attempts.clear();
        fanout.children().requeue("mails");
        time.pass(Duration.ofMinutes(2));
        assertThat(attempts).hasSizeGreaterThan(2);
        assertThat(givenUp).containsExactly(Outcome.failed(failure));
    }
}
