// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A handler sends a mail for each entity whose id starts with "mail", and the mail server has an outage. */
@Tag("long")
class TransientFailuresTest extends VirtualScene {

    enum Handler {
        PLAIN,
        TRANSACTIONAL,
        CONSUMER
    }

    private final List<String> handled = new ArrayList<>();
    private Settings settings = Settings.defaults();
    private UnaryOperator<ChildSpec<MemoryTransaction>> options = child -> child;
    private Exception failure = new IllegalStateException("could not send", new ConnectException("refused"));
    private Predicate<String> failing = id -> id.startsWith("mail");
    private boolean fixIsDeployed;
    private Fanout<MemoryTransaction> fanout;

    private Outcome handle(Event event) throws Exception {
        if (failing.test(event.entity().id())) {
            throw failure;
        }
        handled.add(event.entity().id() + "/" + event.version());
        return Outcome.applied();
    }

    private final class Mails implements Projection {
        private final boolean fixed = fixIsDeployed;

        @Override
        public Outcome apply(Event event) throws Exception {
            if (fixed) {
                handled.add(event.entity().id() + "/" + event.version());
                return Outcome.applied();
            }
            return handle(event);
        }

        @Override
        public void reset() {}
    }

    private void start(Handler handler) {
        fanout = Fanout.builder(connect()).settings(settings).stream("assets", s -> s.entities("asset"))
                .child("mails", c -> switch (handler) {
                    case PLAIN -> options.apply(c).of("assets").projection(new Mails());
                    case TRANSACTIONAL -> options.apply(c).of("assets").transactional((event, tx) -> handle(event));
                    case CONSUMER -> options.apply(c).of("assets").queue();
                })
                .build();
        if (handler == Handler.CONSUMER) {
            fanout.queue("mails").register(InstanceSpec.of("worker"));
            fanout.queue("mails").consume(ConsumerSpec.of(item -> handle(item.event())));
        }
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    /** Appends an event that succeeds, once per interval. */
    private void otherTraffic(int events, Duration interval) {
        for (int i = 0; i < events; i++) {
            append(fanout, "other");
            time.pass(interval);
        }
    }

    private void recover(Duration within) {
        failing = id -> false;
        time.pass(within);
    }

    private List<String> mails() {
        return handled.stream().filter(id -> id.startsWith("mail")).toList();
    }

    private List<String> problems() {
        try (Fanout<MemoryTransaction> tool = Fanout.builder(connect()).build()) {
            return tool.inspect().problems(tool.status()).stream()
                    .map(problem -> problem.kind() + ": " + problem.summary() + ". " + problem.remedy())
                    .toList();
        }
    }

    private static String[] ids(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + i).toArray(String[]::new);
    }

    @ParameterizedTest
    @CsvSource({"PLAIN,40", "TRANSACTIONAL,40", "CONSUMER,40", "PLAIN,300", "CONSUMER,300"})
    void every_mail_arrives_within_a_minute_of_a_short_outage(Handler handler, int seconds) {
        start(handler);
        for (int i = 0; i < 50; i++) {
            append(fanout, "mail" + i);
            otherTraffic(1, Duration.ofSeconds(seconds).dividedBy(50));
        }
        recover(MINUTE);

        assertThat(mails()).hasSize(50).doesNotHaveDuplicates();
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void the_status_shows_the_wait_and_the_retries_keep_the_order_across_a_restart(Handler handler) {
        start(handler);
        append(fanout, "mail", "mail", "mail");
        otherTraffic(120, SECOND);
        assertThat(problems()).singleElement().asString().contains("automatic");
        assertThat(fanout.inspect().problems(fanout.status()).get(0).cause())
                .contains("[transient: class name contains Connect]");

        fanout.close();
        start(handler);
        recover(MINUTE);

        assertThat(mails()).containsExactly("mail/1", "mail/2", "mail/3");
        assertThat(problems()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "CONSUMER"})
    void the_retries_outlast_days_of_restarts_and_then_end(Handler handler) {
        start(handler);
        append(fanout, "mail");
        otherTraffic(12, Duration.ofSeconds(5));
        int hours = 0;
        for (; problems().get(0).contains("automatic") && hours < 200; hours += 2) {
            fanout.close();
            time.pass(Duration.ofHours(2));
            start(handler);
            // A new consumer counts a failure only after it has seen the item fail and another succeed.
            otherTraffic(handler == Handler.CONSUMER ? 4 : 0, Duration.ofSeconds(20));
        }

        assertThat(hours).isBetween(72, 130);
        assertThat(problems()).singleElement().asString().contains("Fix the cause and requeue");
    }

    @Test
    void the_schedule_covers_three_days_with_few_calls() {
        Duration elapsed = Duration.ZERO;
        int onFirstDay = 0;
        for (Duration interval : FailurePolicy.TRANSIENT_SCHEDULE) {
            elapsed = elapsed.plus(interval);
            onFirstDay += elapsed.toDays() == 0 ? 1 : 0;
        }

        assertThat(elapsed.toDays()).isEqualTo(3);
        assertThat(onFirstDay).isLessThan(32);
    }

    @ParameterizedTest
    @CsvSource({"PLAIN,1", "PLAIN,10", "PLAIN,150", "TRANSACTIONAL,10", "CONSUMER,1", "CONSUMER,10", "CONSUMER,100"})
    void a_dead_endpoint_delays_no_other_entity_of_a_quiet_stream(Handler handler, int entities) {
        failure = new IllegalStateException(new OutageException("the customer's endpoint is down", null));
        start(handler);
        append(fanout, ids("mail", entities));
        time.pass(Duration.ofMinutes(3));

        for (int i = 0; i < 10; i++) {
            append(fanout, "other" + i);
            time.pass(Duration.ofSeconds(4));
            assertThat(handled).contains("other" + i + "/1");
            append(fanout, "mail-new" + i);
            time.pass(Duration.ofSeconds(20));
        }
        recover(Duration.ofSeconds(100));
        assertThat(mails()).hasSize(entities + 10);
    }

    @Test
    void a_few_failing_entities_are_parked_without_further_traffic_and_a_restart_repeats_nothing() {
        failure = new IllegalStateException(new OutageException("down", null));
        start(Handler.PLAIN);
        append(
                fanout,
                IntStream.range(0, 200)
                        .mapToObj(i -> (i % 20 == 7 ? "mail" : "other") + i)
                        .toArray(String[]::new));
        time.pass(Duration.ofSeconds(30));

        assertThat(handled).hasSize(190);
        // Nothing has succeeded since the last of them first failed.
        assertThat(fanout.children().parked("mails")).hasSizeBetween(8, 10);
        fanout.close();
        start(Handler.PLAIN);
        recover(MINUTE);
        assertThat(handled).hasSize(200).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @EnumSource
    void a_rejected_event_waits_for_an_operator(Handler handler) {
        options = child -> child.noRetryOn(ConnectException.class);
        start(handler);
        append(fanout, "mail");
        otherTraffic(60, SECOND);
        recover(Duration.ofMinutes(3));

        assertThat(mails()).isEmpty();
        assertThat(problems())
                .singleElement()
                .asString()
                .contains("Fix the cause and requeue")
                .doesNotContain("automatic");
    }

    @ParameterizedTest
    @CsvSource({"PLAIN,true", "CONSUMER,true", "PLAIN,false", "CONSUMER,false"})
    void a_declared_schedule_replaces_the_default_and_the_childs_precedes_the_setting(Handler handler, boolean own) {
        Duration interval = Duration.ofMinutes(4);
        settings = settings.retrySchedule(List.of(own ? SECOND : interval));
        options = child -> own ? child.retrySchedule(interval) : child;
        start(handler);
        append(fanout, "mail");
        otherTraffic(60, SECOND);

        recover(Duration.ofMinutes(3));
        assertThat(mails()).isEmpty();
        time.pass(Duration.ofMinutes(2));
        assertThat(mails()).hasSize(1);
    }

    @Test
    void another_exception_during_the_retries_does_not_end_them() {
        start(Handler.PLAIN);
        append(fanout, "mail-a", "mail-b");
        otherTraffic(20, SECOND);
        failure = new IllegalStateException("bug");
        time.pass(Duration.ofSeconds(40));
        failing = "mail-b"::equals;
        time.pass(Duration.ofMinutes(4));
        recover(Duration.ofMinutes(3));

        assertThat(mails()).containsExactly("mail-a/1", "mail-b/1");
    }

    @Test
    void a_rolling_deploy_retries_the_waiting_entities() {
        failure = new IllegalStateException("bug");
        start(Handler.PLAIN);
        append(fanout, "mail");
        otherTraffic(20, SECOND);
        time.pass(Duration.ofMinutes(17));
        Fanout<MemoryTransaction> old = fanout;
        fixIsDeployed = true;
        start(Handler.PLAIN);
        time.pass(MINUTE);

        old.close();
        time.pass(MINUTE);
        assertThat(mails()).hasSize(1);
    }

    @Test
    void what_a_rebuild_parks_is_retried() {
        failing = id -> false;
        start(Handler.PLAIN);
        append(fanout, "mail", "other");
        time.pass(SECOND);
        failing = "mail"::equals;
        fanout.rebuilds().start("mails");
        time.pass(MINUTE);
        assertThat(fanout.children().parked("mails")).hasSize(1);

        recover(MINUTE);
        assertThat(mails()).hasSize(2);
        assertThat(problems()).isEmpty();
    }
}
