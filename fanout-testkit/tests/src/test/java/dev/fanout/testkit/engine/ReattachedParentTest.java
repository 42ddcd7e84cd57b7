// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.State;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a child had been given and what is still on its way to it, which may be the same: the stream gets everything once more. */
@Tag("long")
class ReattachedParentTest {

    private static final Duration LONG = Duration.ofMinutes(5);
    private static final int ASSETS = 20;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final Shelf shelf = new Shelf();
    private final Map<String, Long> versions = new TreeMap<>();
    private final Fanout<MemoryTransaction> fanout =
            Fanout.builder(database.connect(time)).stream(
                            "assets", s -> s.entities("asset").partitions(2))
                    .stream("copies", s -> s.partitions(3))
                    .child("to-copies", c -> c.of("assets").stream("copies"))
                    .child("shelf", c -> c.of("copies").selfGated(shelf))
                    .settings(Settings.defaults().slabRecords(8))
                    .build();

    /** When the parent is attached anew. */
    enum Moment {
        BEFORE,
        FILLING,
        FOLLOWING,
        AFTER
    }

    @ParameterizedTest
    @CsvSource({
        "BEFORE, false, false",
        "BEFORE, false, true",
        "BEFORE, true, true",
        "FILLING, false, false",
        "FILLING, true, true",
        "FOLLOWING, true, false",
        "AFTER, false, false",
        "AFTER, true, false"
    })
    void what_the_child_had_been_given_is_never_new_again(Moment moment, boolean beside, boolean slowly) {
        fanout.start();
        changeAll(3);
        drain();

        attachParentAnew(moment == Moment.BEFORE, slowly);
        rebuild(beside);
        until(() -> latest().examined() > 0);
        assertThat(latest().examined()).isLessThan(3 * ASSETS);
        rebuildAgain(moment == Moment.FILLING, beside, slowly);
        changeAll(1);
        until(() -> latest().examined() >= 3 * ASSETS);
        rebuildAgain(moment == Moment.FOLLOWING, beside, slowly);
        until(() -> latest().state().isOver());
        assertThat(serving().contents())
                .as("what it had before")
                .allSatisfy((id, all) -> assertThat(all).startsWith(1L, 2L, 3L));
        attachParentAnew(moment == Moment.AFTER, slowly);
        fanout.children().resume("to-copies");
        changeAll(1);
        drain();

        assertThat(serving().contents()).isEqualTo(everything());
        assertThat(asNew()).isEqualTo(everything());
    }

    @Test
    void nor_is_it_after_a_rebuild_that_was_called_off() {
        fanout.start();
        changeAll(3);
        drain();
        fanout.rebuilds().start("shelf");
        until(() -> latest().examined() > 0);
        fanout.rebuilds().cancel("shelf");
        time.pass(Duration.ofMinutes(2));

        attachParentAnew(true, false);
        changeAll(1);
        drain();
        assertThat(asNew()).isEqualTo(everything());

        fanout.rebuilds().start("shelf");
        until(() -> latest().state().isOver());
        assertThat(serving().contents()).isEqualTo(everything());
        assertThat(asNew()).isEqualTo(everything());
    }

    @Test
    void nor_is_what_the_rebuild_has_set_aside() {
        fanout.start();
        changeAll(3);
        drain();
        shelf.answer(event -> event.entity().id().equals("a7") ? Outcome.park("not now") : Outcome.applied());
        fanout.rebuilds().start("shelf");
        until(() -> latest().state().isOver());
        attachParentAnew(true, false);
        changeAll(1);
        drain();

        shelf.answer(event -> Outcome.applied());
        fanout.children().requeue("shelf");
        drain();
        assertThat(serving().contents()).isEqualTo(everything());
        assertThat(asNew()).isEqualTo(everything());
    }

    /** Some of a page is left to the cursor; by the next page the child has been given all of it. */
    @Test
    void a_copy_lacks_nothing_of_an_entity_that_the_child_is_given_more_of_while_its_pages_are_read() throws Exception {
        fanout.start();
        change("a0", 100);
        drain();
        Shelf copy = (Shelf) shelf.open(1);
        shelf.answer(event -> Outcome.retry(Duration.ofSeconds(1)));
        copy.answer(event -> event.version() < 100 ? Outcome.applied() : Outcome.retry(Duration.ofSeconds(1)));
        change("a0", 50);
        fanout.rebuilds().start("shelf", Option.BESIDE);
        until(() -> copy.told().stream().anyMatch(event -> event.version() == 100));

        shelf.answer(event -> Outcome.applied());
        until(() -> shelf.contents().equals(everything()));
        copy.answer(event -> Outcome.applied());
        until(() -> latest().state().isOver());
        assertThat(serving().contents()).isEqualTo(everything());
        assertThat(asNew()).isEqualTo(everything());
    }

    /** Attaches what publishes to the stream from the beginning; it may have all of that before it until the rebuild is over. */
    private void attachParentAnew(boolean now, boolean slowly) {
        if (now) {
            fanout.children().detach("to-copies");
            fanout.children()
                    .attach(ChildSpec.<MemoryTransaction>named("to-copies").of("assets").stream("copies")
                            .fromBeginning());
        }
        if (now && slowly) {
            fanout.children().pause("to-copies");
        }
    }

    /** Without its parent the rebuild is called off. */
    private void rebuildAgain(boolean now, boolean beside, boolean slowly) {
        if (now) {
            attachParentAnew(true, slowly);
            until(() -> latest().state().isOver());
            assertThat(latest().state()).isEqualTo(State.CANCELLED);
            rebuild(beside);
        }
    }

    private void rebuild(boolean beside) {
        fanout.rebuilds().start("shelf", beside ? new Option[] {Option.BESIDE} : new Option[0]);
    }

    private Shelf serving() {
        return shelf.copy(shelf.serving);
    }

    private Rebuild latest() {
        return fanout.rebuilds().latest("shelf").orElseThrow();
    }

    private void until(BooleanSupplier reached) {
        assertThat(time.passUntil(reached, LONG)).isLessThan(LONG);
    }

    private void drain() {
        time.pass(Duration.ofSeconds(5));
        until(() -> fanout.status().isDrained());
    }

    private void changeAll(int times) {
        for (int i = 0; i < ASSETS * times; i++) {
            change("a" + i % ASSETS, 1);
        }
    }

    private void change(String id, int times) {
        for (int i = 0; i < times; i++) {
            try (MemoryTransaction tx = database.begin()) {
                fanout.append(tx, Append.to("asset", id).event("asset.changed", Map.of()));
                tx.commit();
            }
        }
        versions.merge(id, (long) times, Long::sum);
    }

    private Map<String, List<Long>> everything() {
        Map<String, List<Long>> all = new TreeMap<>();
        versions.forEach((id, last) ->
                all.put(id, LongStream.rangeClosed(1, last).boxed().toList()));
        return all;
    }

    /** What a mail would have been sent for. */
    private Map<String, List<Long>> asNew() {
        Map<String, List<Long>> found = new TreeMap<>();
        Stream.of(shelf, shelf.copy(1), shelf.copy(2))
                .filter(Objects::nonNull)
                .flatMap(copy -> copy.acknowledged().stream())
                .filter(event -> !event.replayed())
                .forEach(event -> found.computeIfAbsent(event.entity().id(), id -> new ArrayList<>())
                        .add(event.version()));
        return found;
    }
}
