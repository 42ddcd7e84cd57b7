// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.LagLimits;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RebuildProgressTest {

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    private final List<Rebuild> told = new ArrayList<>();
    private final List<Status.State> lags = new ArrayList<>();
    private final Deliveries slow = new Deliveries();

    /** Has applied 3,000 events, and takes half a minute for them from now on. */
    private Fanout<MemoryTransaction> filled() {
        Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset"))
                .child("search", c -> c.of("assets").fromBeginning().projection(slow))
                .lagLimits(LagLimits.defaults().late(Duration.ofSeconds(3)).stuck(Duration.ofSeconds(20)))
                .listener(new FanoutListener() {
                    @Override
                    public void lagChanged(String resource, Status.Lag lag) {
                        if (resource.equals("child/search/0")) {
                            lags.add(lag.state());
                        }
                    }

                    @Override
                    public void rebuilding(Rebuild rebuild) {
                        told.add(rebuild);
                    }
                })
                .build();
        fanout.start();
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < 3_000; i++) {
                fanout.append(tx, Append.to("asset", "e" + i % 100).event("changed", null));
            }
            tx.commit();
        }
        time.pass(Duration.ofSeconds(30));
        slow.answer(event -> {
            time.pass(Duration.ofMillis(10));
            return Outcome.applied();
        });

        return fanout;
    }

    @Test
    void a_rebuild_that_gets_on_is_a_burst() {
        Fanout<MemoryTransaction> fanout = filled();
        fanout.rebuilds().start("search", Option.SIDE_EFFECTS);
        assertThat(fanout.status().isDrained()).isFalse();
        time.pass(Duration.ofMinutes(2));

        assertThat(lags).containsExactly(Status.State.BURST, Status.State.OK);
        assertThat(fanout.status().isDrained()).isTrue();
    }

    @Test
    void a_rebuild_that_stands_still_is_stuck_although_nothing_is_appended() {
        Fanout<MemoryTransaction> fanout = filled();
        fanout.rebuilds().start("search", Option.SIDE_EFFECTS);
        fanout.children().pause("search");
        time.pass(Duration.ofMinutes(1));

        assertThat(lags).containsExactly(Status.State.BURST, Status.State.STUCK);
        assertThat(fanout.status().isHealthy()).isFalse();
    }

    @Test
    void a_listener_hears_every_second_how_far_a_rebuild_is() {
        filled().rebuilds().start("search", Option.SIDE_EFFECTS);
        time.pass(Duration.ofMinutes(2));

        assertThat(told).hasSizeBetween(15, 60);
        assertThat(told).extracting(Rebuild::examined).isSorted().endsWith(3_000L);
        assertThat(told)
                .extracting(Rebuild::examined)
                .filteredOn(examined -> examined > 0 && examined < 3_000)
                .hasSizeGreaterThan(5);
    }
}
