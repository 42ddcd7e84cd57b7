// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.FanoutListener;
import dev.fanout.StoreUnavailableException;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DatabaseOutageTrackerTest {

    private final List<String> heard = new ArrayList<>();
    private final TestPlatform platform = new TestPlatform();
    private final DatabaseOutageTracker databaseOutageTracker = new DatabaseOutageTracker(
            platform, new Backoff(platform, Duration.ofMillis(200), Duration.ofSeconds(5)), new FanoutListener() {
                @Override
                public void storeUnavailable(Throwable cause) {
                    heard.add("unavailable");
                }

                @Override
                public void storeAvailable() {
                    heard.add("available");
                }
            });

    @Test
    void an_outage_is_told_once_however_many_workers_meet_it_however_often() {
        for (int attempt = 0; attempt < 5; attempt++) {
            databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
            databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());
        }
        databaseOutageTracker.succeeded("lane/0");
        databaseOutageTracker.succeeded("child/a/0");

        assertThat(heard).containsExactly("unavailable", "available");
    }

    @Test
    void a_step_that_outlasts_an_outage_and_fails_for_it_begins_no_other() {
        long before = databaseOutageTracker.endedOutages();
        databaseOutageTracker.failed("lane/0", before, down());
        databaseOutageTracker.succeeded("lane/0");
        databaseOutageTracker.failed("child/a/0", before, down());
        databaseOutageTracker.succeeded("child/a/0");

        assertThat(heard).containsExactly("unavailable", "available");
    }

    @Test
    void a_step_that_began_after_an_outage_and_fails_begins_another() {
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.succeeded("lane/0");
        databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());

        assertThat(heard).containsExactly("unavailable", "available", "unavailable");
    }

    @Test
    void a_worker_that_never_failed_does_not_end_an_outage() {
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.succeeded("child/a/0");

        assertThat(heard).containsExactly("unavailable");
    }

    @Test
    void an_outage_is_over_only_when_every_worker_that_met_it_has_succeeded() {
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.succeeded("lane/0");
        databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());
        assertThat(heard).containsExactly("unavailable");
        databaseOutageTracker.succeeded("child/a/0");

        assertThat(heard).containsExactly("unavailable", "available");
    }

    @Test
    void a_worker_that_has_ended_is_waited_for_no_longer_and_its_end_is_no_news_of_the_store() {
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.succeeded("lane/0");
        databaseOutageTracker.ended("child/a/0");
        assertThat(heard).containsExactly("unavailable");
        databaseOutageTracker.succeeded("lane/0");

        assertThat(heard).containsExactly("unavailable", "available");
    }

    @Test
    void a_worker_that_fails_otherwise_meanwhile_does_not_keep_the_outage_up() {
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.failed(
                "child/a/0", databaseOutageTracker.endedOutages(), new IllegalStateException("a bug"));
        databaseOutageTracker.succeeded("lane/0");

        assertThat(heard).containsExactly("unavailable", "available");
    }

    @Test
    void a_silence_that_turns_out_to_be_an_outage_is_one_warning() {
        assertThat(warnings(() -> {
                    databaseOutageTracker.warnSlowStore();
                    databaseOutageTracker.failed("open", databaseOutageTracker.endedOutages(), down());
                    databaseOutageTracker.warnSlowStore();
                }))
                .isEqualTo(1);
        assertThat(heard).containsExactly("unavailable");
    }

    @Test
    void the_next_outage_is_told_again() {
        for (int outage = 0; outage < 2; outage++) {
            databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
            databaseOutageTracker.succeeded("lane/0");
        }

        assertThat(heard).containsExactly("unavailable", "available", "unavailable", "available");
    }

    @Test
    void another_failure_is_not_an_outage_of_the_store() {
        databaseOutageTracker.failed(
                "lane/0", databaseOutageTracker.endedOutages(), new IllegalStateException("a bug"));
        databaseOutageTracker.succeeded("lane/0");

        assertThat(heard).isEmpty();
    }

    @Test
    void each_worker_pauses_longer_and_longer_and_begins_anew_after_a_success() {
        for (int failure = 0; failure < 10; failure++) {
            databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        }
        assertThat(databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down()))
                .isGreaterThan(Duration.ofSeconds(2));
        assertThat(databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down()))
                .isLessThanOrEqualTo(Duration.ofMillis(200));
        databaseOutageTracker.succeeded("lane/0");
        assertThat(databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down()))
                .isLessThanOrEqualTo(Duration.ofMillis(200));
    }

    @Test
    void dead_connections_that_a_pool_finds_one_by_one_are_one_pair_of_warnings() {
        assertThat(warnings(() -> {
                    for (int connection = 0; connection < 10; connection++) {
                        failOnce();
                        platform.pass(Duration.ofMillis(200));
                    }
                }))
                .isEqualTo(2);
        assertThat(heard).hasSize(20);
    }

    @Test
    void an_outage_that_follows_another_at_once_is_warned_of_if_it_lasts() {
        failOnce();
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        platform.pass(Duration.ofSeconds(5));

        assertThat(warnings(this::failOnce)).isEqualTo(2);
    }

    @Test
    void an_outage_that_was_not_warned_of_ends_though_its_worker_has_ended() {
        failOnce();
        databaseOutageTracker.failed("child/a/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.ended("child/a/0");
        databaseOutageTracker.succeeded("lane/0");

        assertThat(heard).containsExactly("unavailable", "available", "unavailable", "available");
    }

    private void failOnce() {
        databaseOutageTracker.failed("lane/0", databaseOutageTracker.endedOutages(), down());
        databaseOutageTracker.succeeded("lane/0");
    }

    private static long warnings(Runnable during) {
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            during.run();
        } finally {
            System.setErr(before);
        }
        return log.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains("WARN"))
                .count();
    }

    private static StoreUnavailableException down() {
        return new StoreUnavailableException("down", null);
    }
}
