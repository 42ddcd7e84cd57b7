// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A child that fails: what is broken, the event or the store, and what becomes of everything else. */
@Tag("long")
class FailingChildTest extends FailingScene {

    @Test
    void the_problem_of_one_failing_event_says_that_it_may_be_parked() {
        start(this::plain);
        broken.add("e1");
        append("e1");
        time.pass(Duration.ofSeconds(5));

        assertThat(fanout.inspect().problems(fanout.status())).singleElement().satisfies(problem -> {
            assertThat(problem.kind()).isEqualTo("store_down");
            assertThat(problem.remedy()).contains("the handler", "may park").doesNotContain("resumes by itself");
        });
        keepAppending(60, "other");
        assertThat(parked()).hasSize(1);
    }

    @Test
    void one_broken_event_is_set_aside_and_all_others_are_delivered_at_once() {
        start(this::plain);
        broken.add("e3");
        appendToEach(10);

        time.pass(Duration.ofMillis(500));
        assertThat(deliveries.acknowledged()).hasSize(9);

        keepAppending(60, "e5");
        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e3"));
        assertThat(parked().get(0).attempts()).isEqualTo(Settings.defaults().attempts());
        assertThat(parked().get(0).cause()).contains("e3 is broken");
        assertThat(parked().get(0).version()).isOne();
        assertDrained();
    }

    @Test
    void others_do_not_wait_for_an_entity_that_is_tried_again() {
        start(this::plain);
        broken.add("e0");
        appendToEach(2);
        time.pass(Duration.ofMillis(100));
        int before = deliveries.count();

        append("e7");
        Duration took = time.passUntil(() -> deliveries.count() == before + 1, HOUR);

        assertThat(took).isLessThan(Duration.ofMillis(50));
        assertThat(parked()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1,60", "2,60", "50,60", "50,7200"})
    void a_store_that_is_down_parks_nothing(int entities, int seconds) {
        start(this::plain);
        append("before");
        time.pass(Duration.ofSeconds(1));
        down = true;
        appendToEach(entities);
        time.pass(Duration.ofSeconds(seconds));
        assertThat(parked()).isEmpty();

        down = false;
        time.passUntil(this::isDrained, Duration.ofMinutes(3));

        assertThat(parked()).isEmpty();
        assertThat(applied()).isEqualTo(entities + 1);
        assertDrained();
    }

    @Test
    void a_store_that_goes_down_while_much_is_delivered_parks_nothing() {
        start(this::plain);
        for (int i = 0; i < 40; i++) {
            append("e" + i % 13);
            time.pass(Duration.ofMillis(20));
            down = i > 10;
        }
        for (int i = 0; i < 200; i++) {
            append("e" + i % 13);
            time.pass(Duration.ofSeconds(1));
        }
        assertThat(parked()).isEmpty();
        down = false;
        time.passUntil(this::isDrained, Duration.ofMinutes(3));
        assertThat(parked()).isEmpty();
        assertThat(applied()).isEqualTo(240);
    }

    @Test
    void a_store_that_is_down_is_asked_ever_more_rarely_however_much_is_appended() {
        start(this::plain);
        down = true;
        int beforeLastMinute = 0;
        for (int i = 0; i < 600; i++) {
            beforeLastMinute = i == 540 ? deliveries.count() : beforeLastMinute;
            append("e" + i);
            time.pass(Duration.ofSeconds(1));
        }

        assertThat(deliveries.count() - beforeLastMinute).isLessThan(30);
    }

    @Test
    void on_a_child_too_quiet_to_tell_a_broken_event_is_parked_after_a_while() {
        start(this::plain);
        broken.add("e0");
        append("e0");
        time.pass(Settings.defaults().undecidedFor().minusMinutes(1));
        assertThat(parked()).isEmpty();

        time.pass(Duration.ofMinutes(3));

        assertThat(parked()).hasSize(1);
        assertDrained();
    }

    @Test
    void an_event_that_the_projection_gives_up_is_parked_at_once() {
        start(this::plain);
        deliveries.answer(event -> Outcome.park("of no use"));
        append("e0");
        time.pass(Duration.ofMillis(100));

        assertThat(parked()).hasSize(1);
        assertThat(parked().get(0).cause()).isEqualTo("of no use");
        assertThat(deliveries.count()).isOne();
        assertDrained();
    }

    @Test
    void a_payload_that_the_codec_cannot_read_is_parked_at_once_if_that_is_declared() {
        start(child -> plain(child).noRetryOn(CodecException.class));
        deliveries.answer(event -> {
            if (event.entity().id().equals("e1")) {
                throw new IllegalStateException(
                        new CodecException("not a Renamed", new IllegalArgumentException("no field")));
            }
            return Outcome.applied();
        });
        appendToEach(3);
        time.pass(Duration.ofMillis(100));

        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e1"));
        assertThat(applied()).isEqualTo(2);
        assertDrained();
    }

    @Test
    void an_undecodable_payload_that_fails_a_whole_batch_parks_only_its_own_entity() {
        start(child -> child.of("assets")
                .noRetryOn(CodecException.class)
                .fromBeginning()
                .projection(new Projection() {
                    @Override
                    public Outcome apply(Event event) {
                        return Outcome.applied();
                    }

                    @Override
                    public List<Outcome> apply(List<Event> batch) {
                        if (batch.stream().anyMatch(event -> event.entity().id().equals("e2"))) {
                            throw new CodecException("not a Renamed", new IllegalArgumentException("no field"));
                        }
                        return batch.stream().map(this::apply).toList();
                    }
                }));
        appendToEach(4);
        time.pass(Duration.ofMillis(100));

        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e2"));
        assertThat(applied()).isEqualTo(3);
    }

    @Test
    void an_error_of_user_code_is_a_failure_like_any_other() {
        start(this::plain);
        deliveries.answer(event -> {
            if (event.entity().id().equals("e1")) {
                throw new StackOverflowError();
            }
            return Outcome.applied();
        });
        appendToEach(3);
        time.pass(Duration.ofMillis(100));
        assertThat(deliveries.acknowledged()).hasSize(2);
        keepAppending(60, "e2");

        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e1"));
    }

    @Test
    void a_filter_that_fails_parks_the_entity_and_nothing_else() {
        start(c -> plain(c).filter("broken-for-e1"));
        appendToEach(3);
        time.pass(Duration.ofMillis(100));
        assertThat(deliveries.acknowledged()).hasSize(2);
        keepAppending(60, "e2");

        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity("e1"));
        assertThat(parked().get(0).cause()).contains("the filter is broken");
        assertDrained();
    }

    @Test
    void what_was_settled_ahead_of_a_broken_event_is_neither_repeated_nor_lost_when_another_node_goes_on() {
        VirtualPlatform other = time.another();
        Fanout<MemoryTransaction> doomed = engine(other, this::plain);
        doomed.start();
        time.pass(Duration.ofSeconds(3));
        broken.add("e0");
        appendTo(doomed, "e0");
        for (int i = 1; i < 20; i++) {
            appendTo(doomed, "e" + i);
        }
        time.pass(Duration.ofMillis(500));
        assertThat(deliveries.count()).isGreaterThanOrEqualTo(20);
        other.shutdown(Duration.ZERO);
        broken.clear();

        start(this::plain);
        time.pass(Duration.ofSeconds(30));

        for (int i = 1; i < 20; i++) {
            assertThat(versionsOf("e" + i)).containsExactly(1L);
        }
        assertThat(versionsOf("e0")).endsWith(1L);
        assertDrained();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    void whatever_fails_and_for_how_long_only_what_is_broken_is_parked_and_nothing_is_lost(long seed) {
        Random random = new Random(seed);
        boolean transactional = random.nextBoolean();
        start(
                transactional
                        ? c -> c.of("assets").fromBeginning().transactional(deliveries.inTransaction())
                        : this::plain);
        Map<String, Integer> appended = new HashMap<>();
        for (int i = 0; i < 300; i++) {
            int dice = random.nextInt(40);
            if (dice == 0) {
                broken.add("e" + random.nextInt(5));
            } else if (dice == 1) {
                down = true;
            } else if (dice < 6) {
                down = false;
            }
            String id = "e" + random.nextInt(20);
            append(id);
            appended.merge(id, 1, Integer::sum);
            time.pass(Duration.ofMillis(random.nextInt(2_000)));
        }
        down = false;
        for (int i = 0; i < 120; i++) {
            append("e19");
            appended.merge("e19", 1, Integer::sum);
            time.pass(Duration.ofSeconds(1));
        }
        assertThat(parked())
                .allSatisfy(one -> assertThat(broken).contains(one.entity().id()));
        broken.clear();
        requeue();
        time.passUntil(this::isDrained, HOUR);
        time.pass(Duration.ofSeconds(10));

        assertThat(parked()).isEmpty();
        assertThat(applied())
                .isEqualTo(appended.values().stream().mapToInt(n -> n).sum());
        if (!transactional) {
            assertEachVersionAppliedInOrder();
        } else {
            appended.forEach(
                    (id, count) -> assertThat(database.row("copy of " + id).orElse(""))
                            .isEqualTo(IntStream.rangeClosed(1, count)
                                    .mapToObj(String::valueOf)
                                    .collect(Collectors.joining())));
        }
        assertDrained();
    }
}
