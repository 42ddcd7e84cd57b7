// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children.Child;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A child is rebuilt while events for it wait at the child that publishes its stream. */
class WaitingAtTheParentTest {

    private static final Duration LONG = Duration.ofMinutes(5);
    private static final int ASSETS = 20;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final Shelf shelf = new Shelf();
    private boolean broken = true;
    private final Fanout<MemoryTransaction> fanout =
            Fanout.builder(database.connect(time)).stream("assets", s -> s.entities("asset")).stream(
                            "copies", s -> s.partitions(1))
                    .filter("readable", this::isReadable)
                    .child("to-copies", c -> c.of("assets").filter("readable").stream("copies"))
                    .child("shelf", c -> c.of("copies").selfGated(shelf))
                    .settings(Settings.defaults().slabRecords(8).attempts(2))
                    .build();

    private boolean isReadable(Event event) {
        if (broken && event.type().equals("strange")) {
            throw new IllegalStateException("can't read that");
        }
        return true;
    }

    @BeforeEach
    void begin() {
        fanout.start();
        changeAll("changed");
        drain();
    }

    /** What is done once for each new event was not done for it yet. */
    @Test
    void what_was_set_aside_there_is_new_when_it_comes_at_last() {
        change("a1", "strange");
        until(() -> {
            change("a2", "changed");
            time.pass(Duration.ofSeconds(1));
            return fanout.children().parked("to-copies").size() == 1;
        });
        drain();
        fanout.rebuilds().start("shelf");
        until(() -> fanout.rebuilds().latest("shelf").orElseThrow().state().isOver());
        assertThat(shelf.contents().get("a1")).containsExactly(1L);

        broken = false;
        fanout.children().requeue("to-copies");
        until(() -> fanout.children().parked("to-copies").isEmpty());
        drain();
        List<Event> strange = shelf.acknowledged().stream()
                .filter(event -> event.type().equals("strange"))
                .toList();
        assertThat(strange).singleElement().matches(event -> !event.replayed());
    }

    /** They are neither in what the rebuild took from the history nor in the stream. */
    @ParameterizedTest
    @EnumSource(names = {"SIDE_EFFECTS", "BESIDE"})
    void what_was_lost_there_meanwhile_still_marks_the_child_when_it_is_rebuilt(Option how) {
        fanout.children().pause("to-copies");
        time.pass(Duration.ofSeconds(2));
        changeAll("changed");
        time.pass(Duration.ofSeconds(2));
        fanout.rebuilds().start("shelf", how);
        until(() -> fanout.rebuilds().latest("shelf").orElseThrow().examined() > 0);
        Set<StreamPartition> full =
                Storage.of(database.connect(time.another())).leases().survey().heads().entrySet().stream()
                        .filter(head -> head.getValue() == 2 * ASSETS)
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet());
        assertThat(full).hasSize(1);
        full.forEach(at -> database.removeRecords(at, ASSETS, 2 * ASSETS - 1));
        fanout.children().resume("to-copies");
        until(() -> {
            // The loss blocks a switch that has not happened yet.
            if (fanout.status().problems().stream()
                    .anyMatch(problem -> problem.kind().equals("switch_blocked"))) {
                fanout.rebuilds().forceSwitch("shelf");
            }
            return fanout.rebuilds().latest("shelf").orElseThrow().state().isOver();
        });
        drain();

        assertThat(fanout.children().list())
                .filteredOn(Child::needsRebuild)
                .extracting(Child::name)
                .contains("shelf");
    }

    private void until(BooleanSupplier reached) {
        assertThat(time.passUntil(reached, LONG)).isLessThan(LONG);
    }

    private void drain() {
        time.pass(Duration.ofSeconds(5));
        until(() -> fanout.status().isDrained());
    }

    private void changeAll(String type) {
        for (int i = 0; i < ASSETS; i++) {
            change("a" + i, type);
        }
    }

    private void change(String asset, String type) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("asset", asset).event(type, Map.of()));
            tx.commit();
        }
    }
}
