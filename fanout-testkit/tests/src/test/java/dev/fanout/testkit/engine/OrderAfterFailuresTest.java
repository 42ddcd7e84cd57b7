// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** An event passes an earlier event of its tenant only while that event's entity fails. */
@Tag("long")
class OrderAfterFailuresTest extends VirtualScene {

    enum Mode {
        EXTERNAL,
        SHARED_TRANSACTION,
        TRANSACTION_PER_EVENT
    }

    /** The entity of each event. An event's payload is its index here. */
    private final List<EntityRef> events = new ArrayList<>();

    private final Map<Integer, Integer> failuresLeft = new HashMap<>();
    private final Set<Integer> failed = new HashSet<>();
    private final Set<Integer> written = new HashSet<>();
    private final List<String> overtaken = new ArrayList<>();
    private Settings settings = Settings.defaults();
    private Duration callTime = Duration.ZERO;
    private boolean throwing = true;
    private int rejected = -1;
    private Fanout<MemoryTransaction> fanout;

    @Test
    void a_suspect_follows_the_events_that_were_rolled_back_with_it() {
        failuresLeft.put(5, 1);
        start(Mode.SHARED_TRANSACTION);
        publish(IntStream.range(0, 20));

        assertApplied(20, MINUTE);
    }

    @Test
    void a_retry_that_is_due_early_waits_for_the_events_that_were_rolled_back() {
        throwing = false;
        callTime = Duration.ofMillis(5);
        settings = settings.retryBackoff(Duration.ofMillis(10));
        failuresLeft.put(15, 1);
        start(Mode.SHARED_TRANSACTION);
        publish(IntStream.range(0, 20));

        assertApplied(20, MINUTE);
    }

    @ParameterizedTest
    @EnumSource
    void the_events_after_a_run_of_poison_events_keep_their_order(Mode mode) {
        IntStream.range(0, 50).forEach(poison -> failuresLeft.put(poison, Integer.MAX_VALUE));
        start(mode);
        publish(IntStream.range(0, 100));

        assertApplied(50, SECOND.multipliedBy(2));
    }

    @ParameterizedTest
    @EnumSource
    void so_do_events_that_arrive_much_later(Mode mode) {
        IntStream.range(0, 12).forEach(poison -> failuresLeft.put(poison, Integer.MAX_VALUE));
        start(mode);
        publish(IntStream.range(0, 11));
        time.pass(MINUTE);
        publish(IntStream.range(11, 30));

        assertApplied(18, SECOND.multipliedBy(2));
    }

    @ParameterizedTest
    @EnumSource
    void an_entity_returns_to_its_place_once_its_retry_has_succeeded(Mode mode) {
        callTime = Duration.ofMillis(20);
        settings = settings.slabRecords(256);
        failuresLeft.put(0, 1);
        start(mode);
        publish(IntStream.range(0, 400).map(n -> n % 5));

        assertApplied(400, MINUTE);
    }

    @Test
    void a_read_model_gets_one_event_early_to_tell_hundreds_of_poison_events_from_an_outage() {
        IntStream.range(0, 400).forEach(poison -> failuresLeft.put(poison, Integer.MAX_VALUE));
        start(Mode.SHARED_TRANSACTION);
        publish(IntStream.range(0, 500));
        time.pass(SECOND.multipliedBy(7));

        assertThat(overtaken).singleElement().asString().startsWith("499 before");
        overtaken.clear();
        assertApplied(100, SECOND);
    }

    @ParameterizedTest
    @EnumSource
    void a_requeued_event_waits_until_a_new_owner_has_read_the_earlier_events(Mode mode) {
        settings = settings.slabRecords(8);
        rejected = 40;
        failuresLeft.putAll(Map.of(0, Integer.MAX_VALUE, rejected, Integer.MAX_VALUE));
        start(mode);
        publish(IntStream.rangeClosed(0, rejected).map(n -> n / rejected));
        time.pass(SECOND);
        fanout.children().pause("joined");
        time.pass(SECOND.multipliedBy(3));
        assertThat(fanout.children().parked("joined", 2)).hasSize(1);

        failuresLeft.clear();
        failed.clear();
        fanout.children().requeue("joined");
        fanout.children().resume("joined");

        assertApplied(41, MINUTE);
    }

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("fanout.seeds", 30));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void tenants_keep_their_order_among_random_failures(int seed) {
        Random random = new Random(seed * 7919L);
        callTime = Duration.ofMillis(random.nextInt(3) * 8L);
        throwing = random.nextBoolean();
        settings =
                settings.slabRecords(8 << random.nextInt(5)).retryBackoff(Duration.ofMillis(10 + random.nextInt(500)));
        start(Mode.values()[seed % 3]);
        int tenants = 1 + random.nextInt(3);
        int entities = 2 + random.nextInt(20);
        random.ints(20, 0, 300).forEach(event -> failuresLeft.put(event, 1 + random.nextInt(3)));
        if (seed % 4 == 0) {
            IntStream.range(100, 130).forEach(event -> failuresLeft.put(event, 1));
        }
        for (int i = 0; i < 300; i++) {
            publish(new EntityRef(
                    "t" + random.nextInt(1 + random.nextInt(tenants)), "asset", "e" + random.nextInt(entities)));
        }

        assertApplied(300, MINUTE.multipliedBy(2));
    }

    private Outcome apply(Event event, IntPredicate isWritten, Consumer<Integer> write) {
        int number = event.payload().as(Integer.class);
        Set<EntityRef> failing = new HashSet<>();
        for (int earlier = 0; earlier < number; earlier++) {
            EntityRef entity = events.get(earlier);
            if (entity.tenant().equals(event.entity().tenant()) && !isWritten.test(earlier)) {
                if (failed.contains(earlier)) {
                    failing.add(entity);
                } else if (!failing.contains(entity)) {
                    overtaken.add(number + " before " + earlier);
                    break;
                }
            }
        }
        if (!callTime.isZero()) {
            time.pass(callTime);
        }
        if (failuresLeft.merge(number, -1, Integer::sum) < 0) {
            write.accept(number);
            return Outcome.applied();
        }
        failed.add(number);
        if (number == rejected) {
            return Outcome.park("rejected");
        }
        if (throwing) {
            throw new IllegalStateException("not now");
        }
        return Outcome.failed(new IllegalStateException("not now"));
    }

    private Outcome applyIn(Event event, MemoryTransaction tx) {
        return apply(event, number -> tx.get("row" + number).isPresent(), number -> tx.put("row" + number, ""));
    }

    private void start(Mode mode) {
        fanout = Fanout.builder(connect()).settings(settings).stream("assets", stream -> stream.entities("asset"))
                .child("joined", child -> switch (mode) {
                    case EXTERNAL ->
                        child.of("assets").projection(event -> apply(event, written::contains, written::add));
                    case SHARED_TRANSACTION -> child.of("assets").transactional(this::applyIn);
                    case TRANSACTION_PER_EVENT ->
                        child.of("assets").transactional(this::applyIn).transactionPerEvent();
                })
                .build();
        fanout.start();
        time.pass(SECOND.multipliedBy(3));
    }

    private void publish(IntStream entities) {
        entities.forEach(entity -> publish(EntityRef.of("asset", "e" + entity)));
    }

    private void publish(EntityRef entity) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to(entity).event("changed", events.size()));
            tx.commit();
        }
        events.add(entity);
    }

    private void assertApplied(int count, Duration within) {
        time.pass(within);

        assertThat(overtaken).isEmpty();
        try (MemoryTransaction tx = database.begin()) {
            assertThat(IntStream.range(0, events.size())
                            .filter(number -> written.contains(number)
                                    || tx.get("row" + number).isPresent()))
                    .hasSize(count);
        }
    }
}
