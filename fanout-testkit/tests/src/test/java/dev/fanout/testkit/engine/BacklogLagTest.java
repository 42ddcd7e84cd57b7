// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Status;
import dev.fanout.Status.State;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Lag.Lane;
import dev.fanout.internal.store.Lag.OfHistory;
import dev.fanout.internal.store.Lag.Place;
import dev.fanout.internal.store.Lag.Reading;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/**
 * Classifies backlogs of millions of events on virtual time. Each test gives the counts as a function of the elapsed
 * seconds, and any backlog is late.
 */
class BacklogLagTest {

    private static final long BACKLOG = 5_000_000;

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    private Reading reading = new Reading(List.of(), List.of(), Optional.empty(), List.of(), List.of(), Map.of());

    @Test
    void a_child_that_is_slower_than_the_relay_is_not_stuck_while_a_backlog_drains() {
        assertThat(stuckWithin(600, 0, second -> {
                    long published = upToBacklog(25_000 * second);
                    return reading(
                            List.of(lane(0, BACKLOG - published)),
                            child("search", "assets", published, upToBacklog(10_000 * second)));
                }))
                .isEmpty();
    }

    @Test
    void a_child_that_stands_still_is_stuck_while_a_backlog_drains() {
        assertThat(stuckWithin(
                        90,
                        0,
                        second -> reading(
                                List.of(lane(0, BACKLOG - 25_000 * second)),
                                child("search", "assets", 25_000 * second, 7))))
                .containsExactly("search");
    }

    @Test
    void a_child_that_is_slower_than_the_appends_is_stuck_although_another_lane_drains() {
        assertThat(stuckWithin(
                        90,
                        1,
                        second -> reading(
                                List.of(lane(0, 0), lane(1, BACKLOG - 25_000 * second)),
                                child("search", "assets", 1_000 * second, 900 * second))))
                .containsExactly("search");
    }

    @Test
    void a_delayed_child_is_not_stuck_while_a_backlog_becomes_due() {
        assertThat(stuckWithin(600, 0, second -> {
                    long position = upToBacklog(10_000 * second);
                    long due = upToBacklog(25_000 * second) - position;
                    return reading(List.of(lane(0, 0)), child("search", "assets", BACKLOG, position, due));
                }))
                .isEmpty();
    }

    @Test
    void the_lane_and_the_children_of_a_child_stream_are_not_stuck_while_its_parent_catches_up() {
        assertThat(stuckWithin(600, 1, second -> {
                    long forwarded = upToBacklog(30_000 * second);
                    long published = upToBacklog(20_000 * second);
                    return reading(
                            List.of(lane(0, 0), lane(1, forwarded - published)),
                            child("forwarder", "assets", BACKLOG, forwarded),
                            child("table", "audit", published, upToBacklog(10_000 * second)));
                }))
                .isEmpty();
    }

    /** The outbox stays equally long until the relay reaches the forwarded rows. */
    @Test
    void a_lane_is_not_stuck_while_a_child_forwards_its_backlog_into_it_again() {
        assertThat(stuckWithin(600, 0, second -> {
                    long first = upToBacklog(25_000 * second);
                    long again = upToBacklog(25_000 * second - first);
                    return reading(
                            List.of(lane(0, BACKLOG - again)),
                            child("search", "assets", first, upToBacklog(10_000 * second)),
                            child("forwarder", "assets", first, first),
                            child("table", "audit", again, again));
                }))
                .isEmpty();
    }

    /** Of 1,000 appends a second, the relay publishes 800, and 700 forwarded rows. The forwarder manages 750. */
    @Test
    void a_lane_and_its_forwarding_child_are_stuck_if_both_fall_behind() {
        assertThat(stuckWithin(
                        90,
                        0,
                        second -> reading(
                                List.of(lane(0, 250 * second)),
                                child("forwarder", "assets", 800 * second, 750 * second),
                                child("table", "audit", 700 * second, 700 * second))))
                .containsExactly("forwarder", "lane/0");
    }

    /** Returns the lanes and children that any of the readings, ten seconds apart, reports as stuck. */
    private Set<String> stuckWithin(long seconds, int auditLane, LongFunction<Reading> readings) {
        Set<String> stuck = new TreeSet<>();
        try (Fanout<MemoryTransaction> fanout = fanout(auditLane)) {
            for (long second = 0; second <= seconds; second += 10) {
                reading = readings.apply(second);
                Status status = fanout.status();
                status.lanes().stream()
                        .filter(lane -> lane.lag().state() == State.STUCK)
                        .forEach(lane -> stuck.add("lane/" + lane.lane()));
                status.allChildren().stream()
                        .filter(child -> child.lag().state() == State.STUCK)
                        .forEach(child -> stuck.add(child.child()));
                time.pass(Duration.ofSeconds(10));
            }
        }
        return stuck;
    }

    private Fanout<MemoryTransaction> fanout(int auditLane) {
        return Fanout.builder(Intercepted.store(
                                Storage.of(database.connect(time)),
                                Lag.class,
                                call -> call.is("read") ? reading : call.proceed())
                        .asStore())
                .stream("assets", s -> s.entities("asset"))
                .stream("audit", s -> s.lane(auditLane))
                .child("search", c -> c.of("assets").projection(event -> Outcome.applied()))
                .child("forwarder", c -> c.of("assets").stream("audit"))
                .child("table", c -> c.of("audit").projection(event -> Outcome.applied()))
                .build();
    }

    private static long upToBacklog(long events) {
        return Math.min(events, BACKLOG);
    }

    private static Reading reading(List<Lane> lanes, Place... places) {
        return new Reading(lanes, List.of(places), Optional.empty(), List.of(), List.of(), Map.of());
    }

    private static Lane lane(int lane, long waiting) {
        return new Lane(lane, waiting, age(waiting), 1, Optional.of(Duration.ZERO), Duration.ZERO, Duration.ZERO);
    }

    private static Place child(String name, String stream, long head, long position) {
        return child(name, stream, head, position, Math.max(0, head - position));
    }

    private static Place child(String name, String stream, long head, long position, long due) {
        return new Place(
                name,
                stream,
                0,
                head,
                new Cursor(1, position, new Counts(position, 0, 0, 0, 0, 0, 0)),
                false,
                due,
                age(due),
                Duration.ZERO,
                Optional.empty(),
                Optional.empty(),
                new OfHistory(0, 0, 0));
    }

    private static Duration age(long backlog) {
        return backlog > 0 ? Duration.ofMinutes(5) : Duration.ZERO;
    }
}
