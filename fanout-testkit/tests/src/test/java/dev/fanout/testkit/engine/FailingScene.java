// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** A child that fails as it is told, in a store in memory, on virtual time. */
abstract class FailingScene {

    static final Duration HOUR = Duration.ofHours(1);

    final MemoryDatabase database = MemoryDatabase.create();
    final VirtualPlatform time = VirtualPlatform.seeded(42);
    final Deliveries deliveries = new Deliveries();
    final Heard heard = new Heard();
    final Set<String> broken = new HashSet<>();
    boolean down;

    Fanout<MemoryTransaction> fanout;

    ChildSpec<MemoryTransaction> plain(ChildSpec<MemoryTransaction> child) {
        return child.of("assets").fromBeginning().projection(deliveries);
    }

    void start(UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        deliveries.answer(event -> {
            if (down) {
                return Outcome.failed(new IllegalStateException("the store is down"));
            }
            return broken.contains(event.entity().id())
                    ? Outcome.failed(new IllegalStateException(event.entity().id() + " is broken"))
                    : Outcome.applied();
        });
        fanout = engine(time, child);
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    Fanout<MemoryTransaction> engine(VirtualPlatform platform, UnaryOperator<ChildSpec<MemoryTransaction>> child) {
        return Fanout.builder(database.connect(platform)).stream("assets", s -> s.entities("asset"))
                .child("search", child)
                .filter("broken-for-e1", FailingScene::passesUnlessE1)
                .listener(heard)
                .build();
    }

    static boolean passesUnlessE1(Event event) {
        if (event.entity().id().equals("e1")) {
            throw new IllegalStateException("the filter is broken");
        }
        return true;
    }

    /** Gets an entity parked by giving it up. */
    void park(String id) {
        broken.add(id);
        append(id);
        keepAppending(60, "other");
        assertThat(parked()).extracting(ParkedEntity::entity).containsExactly(entity(id));
    }

    void appendToEach(int entities) {
        for (int i = 0; i < entities; i++) {
            append("e" + i);
        }
    }

    void inOneTransaction(int entities) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < entities; i++) {
                fanout.append(tx, Append.to("asset", "e" + i).event("changed", null));
            }
            tx.commit();
        }
    }

    void keepAppending(int seconds, String id) {
        for (int i = 0; i < seconds; i++) {
            append(id);
            time.pass(Duration.ofSeconds(1));
        }
    }

    Appended append(String id) {
        return appendTo(fanout, id);
    }

    static Appended appendTo(Fanout<MemoryTransaction> to, String id) {
        try {
            return to.inTransaction(tx -> to.append(tx, Append.to("asset", id).event("changed", null)));
        } catch (Exception impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    void requeue() {
        fanout.children().requeue("search");
    }

    List<ParkedEntity> parked() {
        return fanout.children().parked("search", 10_000);
    }

    static EntityRef entity(String id) {
        return EntityRef.of("asset", id);
    }

    long applied() {
        return status().applied();
    }

    Status.Child status() {
        return fanout.status().children().get(0);
    }

    boolean isDrained() {
        return fanout.status().isDrained();
    }

    /** Everything has been examined, and each record is accounted for. */
    void assertDrained() {
        Status.Child now = status();
        assertThat(fanout.status().isDrained()).isTrue();
        assertThat(now.applied()
                        + now.gated()
                        + now.skipped()
                        + now.filtered()
                        + now.parked()
                        + now.discarded()
                        + now.lost())
                .isEqualTo(now.head());
        assertThat(now.lost()).isZero();
        assertThat(now.parked())
                .isEqualTo(parked().stream().mapToLong(ParkedEntity::waiting).sum());
    }

    List<Long> versionsOf(String id) {
        return deliveries.versionsOf(id);
    }

    List<Long> lastVersionsOf(String id, int count) {
        List<Long> all = versionsOf(id);
        return all.subList(all.size() - count, all.size());
    }

    /** Each attempt was at the version behind the last one acknowledged. */
    void assertEachVersionAppliedInOrder() {
        Map<String, Long> last = new HashMap<>();
        for (Event event : new ArrayList<>(deliveries.all())) {
            long before = last.getOrDefault(event.entity().id(), 0L);
            assertThat(event.version()).isBetween(Math.max(1, before), before + 1);
            last.put(event.entity().id(), event.version());
        }
    }
}
