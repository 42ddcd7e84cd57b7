// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tenants that overtake each other's backlogs at a slow store, while that refuses events and the server crashes: an entity never gets an
 * event before the one below it, and gets each at last.
 */
@Tag("long")
class OvertakingTest {

    private static final List<String> TENANTS = List.of("huge", "huge", "huge", "huge", "big", "small", "tiny");
    private static final int ENTITIES = 5;
    private static final int ROUNDS = 60;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final Map<EntityRef, Long> appended = new HashMap<>();
    private final Map<EntityRef, Long> applied = new HashMap<>();
    private final List<String> early = new ArrayList<>();
    private int overtaken;
    private boolean down;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void no_event_of_an_entity_is_missed_or_comes_before_the_one_below_it(long seed) {
        Random random = new Random(seed);
        VirtualPlatform time = VirtualPlatform.seeded(seed);
        VirtualPlatform world = time.another();
        try (Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", stream -> stream.entities("asset"))
                .child(
                        "search",
                        child -> child.of("assets").projection(event -> {
                            time.pass(Duration.ofMillis(1 + random.nextInt(4)));
                            return apply(event, random);
                        }))
                .settings(Settings.defaults().slabRecords(64).attempts(1_000).retryBackoff(Duration.ofMillis(20)))
                .build()) {
            fanout.start();
            for (int round = 1; round <= ROUNDS; round++) {
                world.schedule(Duration.ofMillis(40L * round), () -> append(fanout, random));
            }
            for (int crash = 1; crash <= 3; crash++) {
                Duration at = Duration.ofMillis(700L * crash + random.nextInt(300));
                world.schedule(at, () -> {
                    down = true;
                    database.crash(random.nextInt(database.unflushed() + 1));
                });
                world.schedule(at.plusMillis(30), () -> {
                    down = false;
                    database.restart();
                });
            }
            time.pass(Duration.ofMinutes(5));

            assertThat(early).isEmpty();
            assertThat(applied).isEqualTo(appended);
            assertThat(overtaken).isPositive();
            Status.Child child = fanout.status().children().get(0);
            assertThat(child.position()).isEqualTo(child.head());
            assertThat(child.applied() + child.gated()).isEqualTo(child.head());
        }
    }

    private Outcome apply(Event event, Random random) {
        long before = applied.getOrDefault(event.entity(), 0L);
        if (event.version() > before + 1) {
            early.add(event.entity() + " " + event.version() + " after " + before);
        }
        if (random.nextInt(40) == 0) {
            return Outcome.failed(new IllegalStateException("not now"));
        }
        applied.put(event.entity(), Math.max(before, event.version()));
        if (event.entity().tenant().equals("tiny") && isBehind("huge")) {
            overtaken++;
        }
        return Outcome.applied();
    }

    private boolean isBehind(String tenant) {
        return appended.entrySet().stream()
                .anyMatch(one -> one.getKey().tenant().equals(tenant)
                        && one.getValue() > applied.getOrDefault(one.getKey(), 0L) + 20);
    }

    private void append(Fanout<MemoryTransaction> fanout, Random random) {
        if (down) {
            return;
        }
        String tenant = TENANTS.get(random.nextInt(TENANTS.size()));
        int events = tenant.equals("huge") ? 60 : tenant.equals("big") ? 25 : 3;
        try (MemoryTransaction tx = database.begin()) {
            Map<EntityRef, Long> versions = new HashMap<>();
            for (int i = 0; i < events; i++) {
                EntityRef entity = new EntityRef(tenant, "asset", "e" + random.nextInt(ENTITIES));
                versions.put(
                        entity,
                        fanout.append(tx, Append.to(entity).eventJson("changed", "{}"))
                                .version());
            }
            tx.commit();
            appended.putAll(versions);
        }
    }
}
