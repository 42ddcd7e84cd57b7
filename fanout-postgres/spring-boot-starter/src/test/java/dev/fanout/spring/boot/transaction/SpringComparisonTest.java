// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.transaction.WorkloadRunner.PerEvent;
import dev.fanout.spring.boot.transaction.WorkloadRunner.PlainSpring;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Result;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Shared;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Runs combinations of {@link Habit}s with plain Spring listeners and with fanout, and compares the results. Each seed divides the
 * whole catalogue among five applications. {@code -Dfanout.comparison.seeds=50} runs more seeds, starting at {@code
 * -Dfanout.comparison.seed}.
 */
@FanoutTest
@Tag("long")
class SpringComparisonTest {

    private static final int APPLICATIONS = 5;

    private static WorkloadRunner runner;

    @BeforeAll
    static void open(TestDatabase database) {
        runner = new WorkloadRunner(database);
    }

    @AfterAll
    static void close() {
        runner.close();
    }

    @Test
    void a_slow_statement_repeats_no_mail() {
        compareShared(EnumSet.of(Habit.MAIL, Habit.SLOW_STATEMENT), 1, 80);
    }

    @Test
    void a_handler_updates_the_row_in_which_it_recorded_its_attempt() {
        compareShared(EnumSet.of(Habit.RECORDED_ATTEMPT), 1, 40);
    }

    @Test
    void an_after_commit_listener_updates_the_row_of_concurrent_handlers() {
        compareShared(EnumSet.of(Habit.AFTER_COMMIT), 4, 40);
    }

    @Test
    void published_events_arrive_without_an_id_a_transaction_or_an_annotation() {
        Result plain = compareShared(
                EnumSet.of(
                        Habit.EVENT_WITHOUT_ID,
                        Habit.EVENT_WITHOUT_TRANSACTION,
                        Habit.APPLICATION_EVENT,
                        Habit.FAILING_NEIGHBOUR),
                1,
                8);

        assertThat(plain.calls()).hasSize(22).contains("alone 7").doesNotContain("joined 7", "translated 7");
    }

    @TestFactory
    Stream<DynamicTest> handlers_behave_like_plain_listeners() {
        int first = Integer.getInteger("fanout.comparison.seed", 1);
        return IntStream.range(first, first + Integer.getInteger("fanout.comparison.seeds", 2))
                .boxed()
                .flatMap(SpringComparisonTest::applications);
    }

    private static Stream<DynamicTest> applications(int seed) {
        Random random = new Random(seed);
        List<Habit> catalogue = Arrays.asList(Habit.values());
        Collections.shuffle(catalogue, random);
        return IntStream.range(0, APPLICATIONS).mapToObj(index -> {
            Set<Habit> habits = EnumSet.of(Habit.MAIL);
            for (int i = index; i < catalogue.size(); i += APPLICATIONS) {
                habits.add(catalogue.get(i));
            }
            // JpaTransactionManager has no savepoints with Hibernate.
            if (habits.contains(Habit.JPA)) {
                habits.remove(Habit.NESTED_SERVICE);
            }
            int threads = random.nextBoolean() ? 1 : 4;
            return DynamicTest.dynamicTest("seed " + seed + " " + habits, () -> {
                Result plain = compareShared(habits, 1, 16);
                assertThat(run(PerEvent.class, habits, threads, 16))
                        .as("%s per event on %d threads", habits, threads)
                        .isEqualTo(plain);
            });
        });
    }

    /** Allows only the differences that the manual lists for a shared transaction. Returns plain Spring's result. */
    private static Result compareShared(Set<Habit> habits, int threads, int events) {
        Result plain = run(PlainSpring.class, habits, 1, events);
        assertThat(plain.tables())
                .filteredOn(row -> row.startsWith("handled"))
                .hasSize(habits.contains(Habit.FAILING_NEIGHBOUR) ? events - 1 : events);
        Result shared = run(Shared.class, habits, threads, events);
        assertThat(shared.tables()).as("tables of %s", habits).isEqualTo(plain.tables());
        if (habits.stream().anyMatch(habit -> habit.sharing == Habit.Sharing.MAY_REPEAT_CALLS)) {
            assertThat(shared.calls().stream().distinct().toList())
                    .as("calls of %s", habits)
                    .isEqualTo(plain.calls());
        } else {
            assertThat(shared.calls())
                    .as("calls of %s", habits)
                    .hasSameSizeAs(plain.calls())
                    .isEqualTo(plain.calls());
            assertThat(shared.rollbacks()).as("rollbacks of %s", habits).isEqualTo(plain.rollbacks());
        }
        return plain;
    }

    private static Result run(Class<?> listener, Set<Habit> habits, int threads, int events) {
        BiConsumer<Workload, Integer> code = (app, n) -> habits.forEach(habit -> habit.action.accept(app, n));
        return runner.run(
                runner.application(listener, threads, habits.contains(Habit.JPA), code)
                        .withUserConfiguration(
                                listener == PlainSpring.class ? FollowUps.Listeners.class : FollowUps.Handlers.class),
                events);
    }
}
