// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.MILLISECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.MINUTE;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.PooledApplication.Handler;
import dev.fanout.testkit.simulation.PooledApplication.Kind;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Handlers share a pool of ten connections with requests. */
@Tag("long")
class PoolLimitTest {

    private PooledApplication app = new PooledApplication(1, 10);
    private int holding;
    private int peak;

    @AfterEach
    void close() {
        app.close();
    }

    @ParameterizedTest
    @EnumSource
    void a_handler_holds_one_connection_only_while_requests_fill_the_pool(Kind kind) {
        app.handler(kind, 4, () -> app.withConnection(() -> count(200)));
        app.start(Settings.defaults(), 4);
        app.requests(9, 20_000);
        assertThat(peakOf(40)).isEqualTo(1);

        app.pass(20 * SECOND);
        app.requests(4, 20_000);
        assertThat(peakOf(40)).isEqualTo(4);
    }

    @ParameterizedTest
    @EnumSource
    void a_handler_that_does_not_borrow_ignores_an_exhausted_pool(Kind kind) {
        app.handler(kind, 1, () -> app.query(1));
        app.handler(kind, kind == Kind.CONSUMER ? 4 : 1, () -> count(200));
        app.start(Settings.defaults(), 4);
        app.requests(12, 10_000);

        assertThat(peakOf(40)).isEqualTo(4);
    }

    @Test
    void a_handler_that_borrows_briefly_runs_all_its_calls_beside_busy_requests() {
        app.handler(Kind.PLAIN, 1, () -> {
            app.query(2);
            count(200);
        });
        app.start(Settings.defaults(), 4);
        app.requests(8, 60_000);

        assertThat(peakOf(100)).isEqualTo(4);
    }

    @ParameterizedTest
    @EnumSource(names = {"PLAIN", "CONSUMER"})
    void a_handler_keeps_up_between_bursts_of_requests(Kind kind) {
        Handler mail = app.handler(kind, 8, () -> {
            app.query(2);
            app.sleep(400);
        });
        app.start(Settings.defaults(), 1);
        app.every(800, () -> app.requests(14, 100));
        app.every(100, () -> app.append(1));
        app.pass(30 * SECOND);

        assertThat(mail.handled).isGreaterThan(290);
    }

    @Test
    void a_late_handler_is_told_to_enlarge_the_pool() {
        app.handler(Kind.PLAIN, 1, () -> app.query(200));
        Fanout<MemoryTransaction> node = app.start(Settings.defaults(), 4);
        app.requests(9, 120_000);
        app.append(400);
        app.pass(MINUTE);

        assertThat(node.inspect().problems(node.status()))
                .isNotEmpty()
                .allMatch(problem -> problem.remedy().contains("maximumPoolSize"));
    }

    @Test
    void a_backlog_leaves_two_free_connections_and_handlers_take_turns() {
        List<Handler> handlers = IntStream.range(0, 5)
                .mapToObj(i -> app.handler(Kind.PLAIN, 8, () -> app.withConnection(() -> count(1000))))
                .toList();
        app.start(Settings.defaults().handlerTimeout(Duration.ofSeconds(2)), 4);
        app.every(50, () -> app.requests(1, 5));
        app.append(200);
        app.pass(2 * SECOND);
        peak = 0;
        app.pass(MINUTE);

        assertThat(peak).isEqualTo(8);
        assertThat(app.longestRequestWait()).isZero();
        assertThat(handlers).allMatch(handler -> handler.handled >= 60);
        app.assertDrainsWithin(2 * MINUTE);
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5, 10})
    void a_handler_that_hangs_with_its_connections_stops_neither_the_others_nor_the_requests(int size) {
        app.close();
        app = new PooledApplication(1, size);
        app.handler(Kind.PLAIN, 16, () -> app.query(600_000));
        Handler healthy = app.handler(Kind.PLAIN, 8, () -> app.query(10));
        app.start(Settings.defaults(), 1);
        app.every(50, () -> app.requests(1, 5));
        app.every(100, () -> app.append(1));
        app.pass(25 * SECOND);

        assertThat(healthy.handled).isGreaterThan(245);
        assertThat(app.longestRequestWait()).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 10})
    void handlers_that_hang_with_all_connections_but_one_leave_another_a_turn_every_30_seconds(int size) {
        app.close();
        app = new PooledApplication(1, size);
        for (int i = 1; i < size; i++) {
            app.handler(Kind.PLAIN, 1, () -> app.query(600_000));
        }
        Handler healthy = app.handler(Kind.PLAIN, 8, () -> {
            app.sleep(500);
            app.query(10);
        });
        app.start(Settings.defaults().handlerTimeout(Duration.ofHours(1)), 1);
        app.append(20);
        app.pass(32 * SECOND);
        assertThat(healthy.handled).isPositive();
        app.pass(30 * SECOND);

        assertThat(healthy.handled).isGreaterThan(1);
    }

    @Test
    void a_call_whose_result_the_others_await_gets_a_spare_connection_in_the_end() {
        int[] started = {0};
        boolean[] locked = {false};
        app.handler(Kind.PLAIN, 9, () -> {
            if (started[0]++ == 0) {
                locked[0] = true;
                app.sleep(100);
                app.query(1);
                locked[0] = false;
                return;
            }
            app.withConnection(() -> {
                while (locked[0]) {
                    app.sleep(500);
                }
            });
        });
        app.start(Settings.defaults(), 1);
        app.append(9);

        app.assertDrainsWithin(35 * SECOND);
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, 1000", "PLAIN, 5000", "PLAIN, 20000", "CONSUMER, 5000"})
    void slow_calls_that_need_a_second_connection_do_not_block_requests(Kind kind, int millis) {
        for (int i = 0; i < 3; i++) {
            int delay = 100 * i;
            app.handler(kind, 8, () -> {
                app.sleep(delay);
                app.withConnection(() -> {
                    app.sleep(millis);
                    app.query(2);
                });
            });
        }
        app.start(Settings.defaults(), 1);
        app.every(100, () -> app.requests(1, 2));
        app.append(8);

        app.assertDrainsWithin(4 * millis * MILLISECOND + SECOND);
        assertThat(app.longestRequestWait()).isLessThanOrEqualTo(Duration.ofMillis(20));
    }

    @ParameterizedTest
    @EnumSource
    void without_the_limiter_a_handler_uses_the_last_connection_and_the_pool_is_not_watched(Kind kind) {
        Handler quick = addQuickHandlerBesideNineHolders(kind, 1000);
        app.start(Settings.defaults().poolLimiter(false), 1);
        app.append(100);
        app.pass(2 * SECOND);

        assertThat(quick.handled).isEqualTo(100);
        assertThat(app.isWatched()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, 1000", "PLAIN, 600000", "TRANSACTIONAL, 600000", "CONSUMER, 1000", "CONSUMER, 600000"})
    void the_problem_of_a_waiting_handler_names_the_holders_even_if_no_call_ends(Kind kind, int millis) {
        addQuickHandlerBesideNineHolders(kind, millis);
        Fanout<MemoryTransaction> node = app.start(Settings.defaults().handlerTimeout(Duration.ofHours(1)), 1);
        app.pass(2 * MINUTE);
        app.append(1000);

        for (int i = 0; i < 3; i++) {
            app.pass(35 * SECOND);
            var problems = node.inspect().problems(node.status());
            assertThat(problems)
                    .filteredOn(problem -> problem.subject().equals("handler2"))
                    .singleElement()
                    .satisfies(problem -> {
                        assertThat(problem.cause()).contains("8 by handler0", "of 10");
                        assertThat(problem.remedy()).contains("maximumPoolSize", "poolLimiter(false)");
                    });
            assertThat(problems)
                    .filteredOn(problem -> problem.subject().equals("handler0"))
                    .isNotEmpty()
                    .noneMatch(problem -> problem.remedy().contains("maximumPoolSize"));
        }
    }

    /** The first handler holds eight connections for good, and the second holds one for {@code millis} per call. */
    private Handler addQuickHandlerBesideNineHolders(Kind kind, int millis) {
        app.handler(Kind.PLAIN, 8, () -> app.query(600_000));
        app.handler(Kind.PLAIN, 1, () -> {
            app.sleep(1);
            app.query(millis);
        });
        return app.handler(kind, 8, () -> {
            app.sleep(2);
            IntStream.range(0, 5).forEach(i -> app.query(1));
        });
    }

    private int peakOf(int events) {
        app.pass(SECOND);
        peak = 0;
        app.append(events);
        app.assertDrainsWithin(3 * SECOND + events * SECOND / 5);
        return peak;
    }

    private void count(long millis) {
        peak = Math.max(peak, ++holding);
        app.sleep(millis);
        holding--;
    }
}
