// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.HistoryPage;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Pruning;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests {@code Settings.historyRetention} on virtual time. */
@Tag("long")
class HistoryRetentionTest {

    private static final Duration RETENTION = Duration.ofMinutes(10);
    private static final Duration PAST_RETENTION = Duration.ofMinutes(13);
    private static final Settings OFF =
            Settings.defaults().retentionFloor(Duration.ofMinutes(1)).streamRetention(Duration.ofMinutes(2));
    private static final Settings ON = OFF.historyRetention(RETENTION);

    private final VirtualPlatform time = VirtualPlatform.seeded(42);
    private final SteppingClock clock = SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z"));
    private final MemoryDatabase database = MemoryDatabase.create(clock);

    /** The position at which each batch started. */
    private final List<Long> batches = new ArrayList<>();

    private boolean pruningFails;

    @Test
    void nothing_is_pruned_by_default() {
        try (var fanout = start(node(OFF))) {
            append(fanout, "asset", "1", 3);
            time.pass(PAST_RETENTION);

            assertThat(page(fanout, "asset", "1").isPruned()).isFalse();
            assertThat(batches).isEmpty();
        }
    }

    @Test
    void one_of_two_nodes_prunes_once_a_minute_and_the_other_takes_over() {
        try (var first = start(node(ON));
                var second = start(node(ON))) {
            append(first, "asset", "1", 3);
            time.pass(RETENTION.minusMinutes(1));
            assertThat(page(first, "asset", "1").events()).hasSize(3);
            time.pass(Duration.ofMinutes(3));
            assertThat(page(first, "asset", "1").oldestVersion()).isEqualTo(3);
            assertThat(batches).hasSizeBetween(10, 12);
            assertThat(first.status().historyFrom()).isPresent();

            for (var stopped : List.of(first, second)) {
                stopped.stop(Duration.ofSeconds(30));
                append(first, "asset", "1", 2);
                time.pass(PAST_RETENTION);
                assertThat(page(first, "asset", "1").events()).hasSize(1);
                stopped.start();
            }
        }
    }

    @Test
    void a_stopped_node_does_not_prune() {
        try (var fanout = start(node(ON))) {
            time.pass(Duration.ofMinutes(2));
            fanout.stop(Duration.ofSeconds(30));
            batches.clear();
            time.pass(PAST_RETENTION);

            assertThat(batches).isEmpty();
        }
    }

    @Test
    void a_projection_keeps_the_history_of_its_root_stream_until_it_is_detached() {
        try (var fanout = start(node(ON).stream("copies", s -> s)
                .child("copier", c -> c.of("assets").stream("copies"))
                .child("search", c -> c.of("copies").projection(event -> Outcome.applied())))) {
            append(fanout, "asset", "1", 3);
            append(fanout, "job", "1", 3);
            time.pass(PAST_RETENTION);
            assertThat(page(fanout, "asset", "1").isPruned()).isFalse();
            assertThat(page(fanout, "job", "1").oldestVersion()).isEqualTo(3);

            fanout.children().detach("search");
            time.pass(Duration.ofMinutes(2));
            assertThat(page(fanout, "asset", "1").oldestVersion()).isEqualTo(3);
        }
    }

    @Test
    void queued_events_are_kept() {
        try (var fanout = start(node(ON).child("work", c -> c.of("jobs").queue()))) {
            append(fanout, "job", "1", 1);
            time.pass(Duration.ofSeconds(3));
            fanout.queue("work").register(InstanceSpec.of("worker"));
            append(fanout, "job", "1", 3);
            time.pass(PAST_RETENTION);

            assertThat(page(fanout, "job", "1").oldestVersion()).isEqualTo(2);
        }
    }

    @Test
    void a_large_history_is_rescanned_rarely_and_the_rescan_prunes_what_was_kept() {
        try (var fanout = start(node(ON))) {
            try (MemoryTransaction tx = database.begin()) {
                for (int i = 0; i < 10_001; i++) {
                    fanout.append(
                            tx, Append.to("note", "n" + i).event("noted", null).historyOnly());
                }
                tx.commit();
            }
            time.pass(RETENTION.plusSeconds(90));
            batches.clear();
            try (MemoryTransaction tx = database.begin()) {
                fanout.append(tx, Append.to("note", "n0").event("noted", null).historyOnly());
                tx.commit();
            }
            time.pass(Duration.ofMinutes(7));
            assertThat(batches).isNotEmpty().allMatch(position -> position > 10_000);

            time.pass(Duration.ofMinutes(5));
            assertThat(page(fanout, "note", "n0").oldestVersion()).isEqualTo(2);
        }
    }

    @Test
    void a_jump_of_the_database_clock_prunes_nothing() {
        try (var fanout = start(node(ON))) {
            try (MemoryTransaction tx = database.begin()) {
                fanout.append(
                        tx,
                        Append.to("note", "1").event("a", null).event("b", null).historyOnly());
                tx.commit();
            }
            time.pass(Duration.ofMinutes(2));
            clock.step(Duration.ofDays(400));
            time.pass(Duration.ofMinutes(5));

            assertThat(page(fanout, "note", "1").isPruned()).isFalse();
        }
    }

    @Test
    void log_retention_continues_while_pruning_fails() {
        pruningFails = true;
        try (var fanout = start(node(ON))) {
            append(fanout, "asset", "1", 3);
            time.pass(Duration.ofMinutes(5));

            assertThat(batches).isNotEmpty();
            assertThat(fanout.rebuilds().pruneHistory(Duration.ZERO, false)).isEqualTo(2);
        }
    }

    @Test
    void a_retention_out_of_range_is_refused() {
        assertThat(OFF.historyRetention(Duration.ofDays(7 * 365)).historyRetention())
                .hasDays(7 * 365);
        for (Duration invalid : List.of(Duration.ofSeconds(-1), Duration.ofDays(36_501))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> OFF.historyRetention(invalid))
                    .withMessageContaining("at most 36500 days, or zero");
        }
        assertThatThrownBy(node(OFF.historyRetention(Duration.ofMillis(365)))::build)
                .isInstanceOf(StartRefusedException.class)
                .hasMessageContainingAll("historyRetention", "retentionFloor", "time unit");
    }

    private FanoutBuilder<MemoryTransaction> node(Settings settings) {
        return Fanout.builder(Intercepted.store(Storage.of(database.connect(time.another())), Pruning.class, call -> {
                            if (call.is("expire")) {
                                batches.add((Long) call.arguments()[3]);
                                if (pruningFails) {
                                    throw new StoreUnavailableException("the statement timed out", null);
                                }
                            }
                            return call.proceed();
                        })
                        .asStore())
                .settings(settings)
                .stream("assets", s -> s.entities("asset"))
                .stream("jobs", s -> s.entities("job"));
    }

    private Fanout<MemoryTransaction> start(FanoutBuilder<MemoryTransaction> builder) {
        Fanout<MemoryTransaction> fanout = builder.build();
        fanout.start();
        time.pass(Duration.ofSeconds(3));
        return fanout;
    }

    private void append(Fanout<MemoryTransaction> fanout, String type, String id, int events) {
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                fanout.append(tx, Append.to(type, id).event("changed", null));
            }
            tx.commit();
        }
    }

    private static HistoryPage page(Fanout<MemoryTransaction> fanout, String type, String id) {
        return fanout.history(EntityRef.of(type, id));
    }
}
