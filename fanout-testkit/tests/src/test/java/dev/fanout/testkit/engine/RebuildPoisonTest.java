// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Inspectable;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rebuild passes the poison events that it can tell from an outage, and parks nothing in an outage. */
@Tag("long")
class RebuildPoisonTest extends VirtualScene {

    private static final String CHILD = "view";
    private static final Option[][] FORMS = {{}, {Option.BESIDE}, {Option.DRILL}};
    private static final Outcome UNSPECIFIC = Outcome.failed(new IllegalStateException("refused"));
    private static final Outcome INVALID = Outcome.failed(new IllegalArgumentException("refused"));
    private static final Outcome UNREACHABLE = Outcome.failed(new ConnectException("refused"));

    private enum Kind {
        ORDERED,
        RETRIES_EVERYTHING,
        CONCURRENT,
        SELF_GATED
    }

    private final Map<Integer, List<Integer>> generations = new HashMap<>();
    private Predicate<Event> fails = event -> false;
    private Outcome failure = Outcome.park("refused");
    private Fanout<MemoryTransaction> fanout;
    private int patience = 100;

    private final class View implements Projection, Inspectable<Projection> {
        private final int generation;

        View(int generation) {
            this.generation = generation;
        }

        @Override
        public Outcome apply(Event event) {
            if (fails.test(event)) {
                return failure;
            }
            applied(generation).add(id(event));
            return Outcome.applied();
        }

        @Override
        public void reset() {
            applied(generation).clear();
        }

        @Override
        public Projection open(int other) {
            return new View(other);
        }

        @Override
        public void drop(int other) {}

        @Override
        public Optional<?> read(int other, EntityRef entity) {
            return Optional.of(applied(other).contains(Integer.valueOf(entity.id())));
        }
    }

    static IntStream seeds() {
        return IntStream.range(0, 12);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void events_that_were_parked_are_parked_again(int seed) {
        BitSet poison = runs(seed);
        poison.set(300 - 10 * seed, 300);
        poison.clear(150);
        fails = event -> poison.get(id(event));
        start(seed, 300, 1);

        assertRebuildParks(poison, 300, UNSPECIFIC, seed);
    }

    /** With concurrent calls, the last success can precede the failures, and the rebuild then waits. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3, 4, 5, 7, 8, 9, 11})
    void a_later_success_identifies_new_poison(int seed) {
        BitSet poison = runs(seed);
        poison.clear(299);
        poison.clear(150);
        start(seed, 300, 1);

        assertRebuildParks(poison, 300, seed >= 8 ? INVALID : UNSPECIFIC, seed % 4);
    }

    @Test
    void thousands_of_events_in_a_row_that_failed_before_are_passed() {
        BitSet poison = new BitSet();
        poison.set(200, 2_200);
        fails = event -> poison.get(id(event));
        start(0, 2_200, 1);

        assertRebuildParks(poison, 2_200, INVALID, 0);
    }

    @Test
    void a_long_run_of_new_poison_is_passed_with_a_backoff_and_in_order() {
        BitSet poison = new BitSet();
        poison.set(0, 600);
        start(0, 800, 1);
        patience = 900;

        assertRebuildParks(poison, 800, UNSPECIFIC, 0);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void a_version_that_fails_between_successes_is_parked(int seed) {
        start(seed, 100, 4);
        fails = event -> event.version() == 3;
        failure = UNSPECIFIC;
        fanout.rebuilds().start(CHILD);

        assertThat(result().parked()).isEqualTo(100);
        assertThat(applied(0)).hasSize(200);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void a_new_bug_in_all_entities_waits_for_its_fix(int seed) {
        start(seed, 100, 4);
        fails = event -> event.version() == 3;
        failure = INVALID;
        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE.multipliedBy(3));
        assertThat(latest().state()).isEqualTo(Rebuild.State.FILLING);
        assertThat(fanout.inspect().problems(fanout.status()).toString()).contains("rebuild_failing");

        fails = event -> false;
        assertThat(result().parked()).isZero();
        assertThat(applied(0)).hasSize(400);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void an_outage_near_the_end_parks_nothing(int seed) {
        start(seed, 100, 2);
        int generation = seed / 4 % 3 == 0 ? 0 : 1;
        fails = event -> event.replayed() && applied(generation).size() >= 160;
        failure = seed % 3 > 0 ? UNSPECIFIC : UNREACHABLE;
        fanout.rebuilds().start(CHILD, FORMS[seed / 4 % 3]);
        time.pass(SECOND.multipliedBy(10));
        append(fanout, "100");
        time.pass(SECOND.multipliedBy(30));

        assertThat(latest().state()).isEqualTo(Rebuild.State.FILLING);
        assertThat(latest().parked()).isZero();
        assertThat(latest().cause().orElseThrow()).contains(seed % 3 > 0 ? "cannot tell poison events" : "refused");
        assertThat(fanout.inspect().problems(fanout.status()).toString()).contains("rebuild_failing", "refused");

        fails = event -> false;
        assertThat(result().parked()).isZero();
        assertThat(applied(generation)).hasSize(201);
    }

    @ParameterizedTest
    @ValueSource(ints = {100, 160})
    void a_short_outage_parks_nothing_although_it_starts_at_a_version_or_looks_like_a_bug(int after) {
        start(0, 100, 2);
        fails = event -> applied(0).size() >= after;
        failure = after == 100 ? UNSPECIFIC : Outcome.failed(new NullPointerException("no client"));
        fanout.rebuilds().start(CHILD);
        time.pass(SECOND.multipliedBy(12));
        assertThat(applied(0)).hasSize(after);

        fails = event -> false;

        assertThat(result().parked()).isZero();
        assertThat(applied(0)).hasSize(200);
    }

    @Test
    void events_from_before_a_child_was_attached_do_not_count_as_parked() {
        start(0, 100, 1);
        fanout.children()
                .attach(ChildSpec.<MemoryTransaction>named("late").of("assets").projection(new View(7)));
        time.pass(SECOND.multipliedBy(10));
        append(fanout, "0");
        time.pass(SECOND.multipliedBy(10));
        fails = event -> applied(7).size() >= 80;
        failure = UNSPECIFIC;
        fanout.rebuilds().start("late");
        time.pass(SECOND.multipliedBy(30));

        assertThat(applied(7)).hasSize(80);
        assertThat(fanout.children().parked("late")).isEmpty();
    }

    private static BitSet runs(int seed) {
        Random random = new Random(seed);
        BitSet poison = new BitSet();
        for (int run = 0; run < 6; run++) {
            int from = random.nextInt(-40, 300);
            poison.set(Math.max(0, from), Math.max(0, from) + random.nextInt(1, run < 3 ? 4 : 150));
        }
        return poison.get(0, 300);
    }

    private void assertRebuildParks(BitSet poison, int entities, Outcome outcome, int seed) {
        int form = seed / 4 % 3;
        fails = event -> poison.get(id(event));
        failure = outcome;
        fanout.rebuilds().start(CHILD, FORMS[form]);
        result();

        List<Integer> healthy = IntStream.range(0, entities)
                .filter(id -> !poison.get(id))
                .boxed()
                .toList();
        List<Integer> rebuilt = applied(form == 0 ? 0 : 1);
        assertThat(rebuilt).containsExactlyInAnyOrderElementsOf(healthy);
        if (kind(seed) == Kind.ORDERED || kind(seed) == Kind.RETRIES_EVERYTHING) {
            assertThat(rebuilt).isSorted();
        }
        assertThat(fanout.children().parked(CHILD, 10_000)).hasSize(poison.cardinality());
        append(fanout, "9999");
        time.pass(Duration.ofSeconds(5));
        assertThat(applied(form == 1 ? 1 : 0)).contains(9999);
    }

    private static Kind kind(int seed) {
        return Kind.values()[seed % 4];
    }

    private void start(int seed, int entities, int versions) {
        fanout =
                Fanout.builder(connect())
                        .settings(Settings.defaults().slabRecords(32).undecidedFor(SECOND.multipliedBy(15)))
                        .stream("assets", s -> s.entities("asset").partitions(1))
                        .child(CHILD, c -> switch (kind(seed)) {
                            case ORDERED -> c.of("assets").projection(new View(0));
                            case RETRIES_EVERYTHING ->
                                c.of("assets").projection(new View(0)).retryOn(Throwable.class);
                            case CONCURRENT ->
                                c.of("assets").projection(new View(0)).concurrency(4);
                            case SELF_GATED -> c.of("assets").selfGated(new View(0));
                        })
                        .build();
        fanout.start();
        IntStream.range(0, entities * versions).forEach(i -> append(fanout, String.valueOf(i % entities)));
        time.pass(Duration.ofSeconds(10));
    }

    private Rebuild result() {
        for (int second = 0; second < patience && !latest().state().isOver(); second++) {
            time.pass(SECOND);
        }
        assertThat(latest().state()).as("%s", latest()).isEqualTo(Rebuild.State.DONE);
        time.pass(SECOND);
        return latest();
    }

    private Rebuild latest() {
        return fanout.rebuilds().latest(CHILD).orElseThrow();
    }

    private List<Integer> applied(int generation) {
        return generations.computeIfAbsent(generation, any -> new ArrayList<>());
    }

    private static int id(Event event) {
        return Integer.parseInt(event.entity().id());
    }
}
