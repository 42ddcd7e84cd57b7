// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A ticket's first event fails, and a good one waits behind it. */
@FanoutTest
@Tag("long")
class DiscardEventTest {

    private static final EntityRef TICKET = EntityRef.of("asset", "ticket");

    private final TestDatabase database;
    private final List<Long> applied = new CopyOnWriteArrayList<>();
    private final AtomicInteger failures = new AtomicInteger();
    private volatile Outcome first = Outcome.failed(new IllegalStateException("value too long"));

    DiscardEventTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void the_first_is_given_up_and_the_good_one_arrives(boolean parks, boolean transactional) {
        first = parks ? Outcome.park("value too long") : first;
        try (Yard yard = Yard.with(
                database,
                3,
                Engines.BRISK,
                child -> transactional
                        ? child.transactional((event, tx) -> handle(event)).transactionPerEvent()
                        : child.projection(this::handle))) {
            failFirst(yard);

            assertThat(discard(yard, 2)).isEqualTo(DiscardResult.NOT_FAILING);
            assertThat(discard(yard, 1)).isEqualTo(DiscardResult.DISCARDED);
            await().atMost(Engines.PATIENCE)
                    .until(() -> discarded(yard) == 1 && yard.parked().isEmpty());
            yard.awaitDrained();

            assertThat(applied).containsExactly(2L);
            assertThat(discard(yard, 1)).isEqualTo(DiscardResult.DISCARDED);
            assertThat(discard(yard, 2)).isEqualTo(DiscardResult.APPLIED);
            assertThat(discarded(yard)).isEqualTo(1);
        }
    }

    @Test
    void an_event_that_succeeds_while_the_request_waits_stays_applied() throws InterruptedException {
        CountDownLatch retrying = new CountDownLatch(1);
        try (Yard yard = Yard.with(
                database,
                1,
                Engines.BRISK,
                child -> child.concurrency(2).projection(event -> {
                    if (event.version() == 1 && failures.get() == 1) {
                        retrying.countDown();
                        await().atMost(Engines.PATIENCE).until(() -> requests() == 1);
                        first = Outcome.applied();
                    }
                    return handle(event);
                }))) {
            failFirst(yard);
            retrying.await();

            assertThat(discard(yard, 1)).isEqualTo(DiscardResult.APPLIED);
            yard.awaitDrained();
            assertThat(applied).containsExactly(1L, 2L);
            assertThat(discarded(yard)).isZero();
        }
    }

    @Test
    void a_rebuild_delivers_the_event_again() {
        Projection resettable = new Projection() {
            @Override
            public Outcome apply(Event event) {
                return handle(event);
            }

            @Override
            public void reset() {
                applied.clear();
            }
        };
        try (Yard yard = Yard.with(database, 1, Engines.BRISK, child -> child.projection(resettable))) {
            failFirst(yard);
            assertThat(discard(yard, 1)).isEqualTo(DiscardResult.DISCARDED);
            yard.awaitDrained();
            first = Outcome.applied();

            yard.fanout.rebuilds().start(Engines.CHILD);

            await().atMost(Engines.PATIENCE).until(() -> applied.equals(List.of(1L, 2L)));
        }
    }

    @Test
    void a_request_that_gets_no_answer_is_withdrawn() throws InterruptedException {
        CountDownLatch calling = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        try (Yard yard = Yard.with(
                database,
                1,
                Engines.BRISK,
                child -> child.projection(event -> {
                    calling.countDown();
                    end.await();
                    return Outcome.applied();
                }))) {
            yard.append(TICKET.id());
            calling.await();

            DiscardResult result =
                    yard.fanout.children().discardEvent(Engines.CHILD, TICKET, 1, Duration.ofMillis(300));
            end.countDown();

            assertThat(result).isEqualTo(DiscardResult.NO_ANSWER);
            assertThat(requests()).isZero();
        }
    }

    private Outcome handle(Event event) {
        Outcome outcome = event.version() == 1 ? first : Outcome.applied();
        if (outcome.acknowledged()) {
            applied.add(event.version());
        } else {
            failures.incrementAndGet();
        }
        return outcome;
    }

    private void failFirst(Yard yard) {
        yard.appendMany(TICKET.id(), 2);
        await().atMost(Engines.PATIENCE)
                .until(() -> yard.fanout.status().children().stream()
                        .anyMatch(child -> child.failure().isPresent()));
    }

    private static DiscardResult discard(Yard yard, long version) {
        return yard.fanout.children().discardEvent(Engines.CHILD, TICKET, version, Engines.PATIENCE);
    }

    private static long discarded(Yard yard) {
        return yard.fanout.status().children().stream()
                .mapToLong(Status.Child::discarded)
                .sum();
    }

    private long requests() {
        return database.number("select count(*) from fanout.event_discard");
    }
}
