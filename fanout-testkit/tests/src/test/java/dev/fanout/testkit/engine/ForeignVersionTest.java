// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Generations;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The engine distinguishes versions of another database from its own repeated deliveries. */
@Tag("long")
class ForeignVersionTest extends ThreadedScene {

    /** Holds one entity. Its content differs on every write, like a document with a timestamp. */
    private static final class Cache implements Projection, Generations<Projection> {
        final AtomicLong version = new AtomicLong();
        final Map<Integer, Cache> generations = new ConcurrentHashMap<>();

        @Override
        public Outcome apply(Event event) {
            long stored = version.getAndAccumulate(event.gateVersion(), Math::max);
            if (stored >= event.gateVersion()) {
                Fanout.versionConflict(event, stored);
            }
            return Outcome.applied();
        }

        @Override
        public void reset() {
            version.set(0);
        }

        @Override
        public Projection open(int generation) {
            return generations.computeIfAbsent(generation, number -> new Cache());
        }

        @Override
        public void drop(int generation) {
            generations.remove(generation);
        }
    }

    private final Cache cache = new Cache();

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, (1L << 48) + 1})
    void an_old_version_is_reported_even_if_the_database_has_overtaken_it(long stored) throws Exception {
        cache.version.set(stored);
        assertThat(reported(deliver(3, c -> c.selfGated(cache)))).containsExactly("cache");
    }

    @Test
    void an_old_version_is_reported_if_the_child_filters_the_event_that_overtakes_it() throws Exception {
        cache.version.set(2);
        assertThat(reported(deliver(3, c -> c.filter("first").selfGated(cache))))
                .containsExactly("cache");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_error_survives_a_restart_and_ends_with_a_rebuild(boolean blueGreen) throws Exception {
        cache.version.set(3);
        deliver(1, c -> c.selfGated(cache)).close();
        Fanout<MemoryTransaction> fanout = keep(builder()
                .settings(ShelfScene.BRISK)
                .child("cache", c -> c.of("assets").selfGated(cache))
                .build());
        fanout.start();
        assertThat(reported(fanout)).containsExactly("cache");
        assertThat(fanout.inspect().worstSeverity(fanout.status())).contains(Status.Severity.ERROR);
        assertThat(fanout.status().isHealthy()).isFalse();

        if (blueGreen) {
            fanout.rebuilds().start("cache", Rebuilds.Option.BESIDE);
        } else {
            fanout.rebuilds().start("cache");
        }
        assertThat(fanout.rebuilds().await("cache", LONG, progress -> {}).map(Rebuild::state))
                .contains(Rebuild.State.DONE);
        assertThat(reported(fanout)).isEmpty();
    }

    @Test
    void a_later_owner_reports_other_content_at_the_version_of_a_new_event() throws Exception {
        deliver(1, c -> c.selfGated(cache)).close();
        Fanout<MemoryTransaction> fanout = deliver(1, c -> c.selfGated(cache));
        // The worker knows its start only to within a query's latency.
        await().atMost(LONG).until(() -> {
            cache.version.incrementAndGet();
            change(fanout);
            awaitDrained(fanout);
            return !reported(fanout).isEmpty();
        });
    }

    @Test
    void a_retry_and_a_restore_raise_no_problem() throws Exception {
        AtomicBoolean failed = new AtomicBoolean();
        Fanout<MemoryTransaction> fanout = deliver(
                3,
                c -> c.selfGated(event -> {
                    Outcome outcome = cache.apply(event);
                    return failed.getAndSet(true) ? outcome : Outcome.retry(Duration.ZERO);
                }));
        fanout.restored();
        change(fanout);
        awaitDrained(fanout);
        assertThat(reported(fanout)).isEmpty();
    }

    @Test
    void a_child_that_is_reattached_after_its_leases_were_deleted_raises_no_problem() throws Exception {
        deliver(3, c -> c.selfGated(cache)).close();
        Fanout<MemoryTransaction> fanout = keep(builder()
                .child("cache", c -> c.of("assets").fromBeginning().selfGated(cache))
                .build());
        fanout.children().detach("cache");
        try (var store = database.connect()) {
            Storage.of(store).attachments().sweep(100);
        }
        fanout.children().attach("cache");
        fanout.start();
        awaitDrained(fanout);
        assertThat(reported(fanout)).isEmpty();
    }

    @Test
    void an_event_that_is_republished_into_a_new_partition_after_a_crash_raises_no_problem() throws Exception {
        VirtualPlatform time = VirtualPlatform.seeded(1);
        AtomicLong deliveries = new AtomicLong();
        Fanout<MemoryTransaction> fanout = Fanout.builder(database.connect(time)).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child(
                        "cache",
                        c -> c.of("assets").selfGated(event -> {
                            deliveries.incrementAndGet();
                            return cache.apply(event);
                        }))
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(5));
        change(fanout);
        time.passUntil(() -> deliveries.get() == 1, LONG);

        database.crash(database.unflushed());
        database.restart();
        fanout.repartition("assets", 2);
        // Another node passes the barrier before this one leases a new partition, so the cursor is its first owner.
        try (var store = database.connect(time.another())) {
            var attachment = Storage.of(store).attachments().all().get(0).attachment();
            assertThat(Storage.of(store).repartitioning().pass(attachment, 0)).isTrue();
        }
        time.pass(Duration.ofMinutes(1));

        assertThat(deliveries).hasValue(2);
        assertThat(reported(fanout)).isEmpty();
    }

    @Test
    void a_later_version_from_another_child_raises_no_problem() throws Exception {
        deliver(3, c -> c.selfGated(cache));
        Fanout<MemoryTransaction> second = keep(builder()
                .child(
                        "second",
                        c -> c.of("assets").fromBeginning().filter("first").selfGated(cache))
                .build());
        second.start();
        awaitDrained(second);
        assertThat(reported(second)).isEmpty();
    }

    @Test
    void versions_that_the_application_assigns_raise_no_problem() throws Exception {
        cache.version.set(500);
        Projection renumbering = event -> cache.apply(new Event(
                event.id(), event.entity(), 100, event.type(), event.payload(), Map.of(), event.occurredAt(), false));
        assertThat(reported(deliver(1, c -> c.selfGated(renumbering)))).isEmpty();
    }

    private FanoutBuilder<MemoryTransaction> builder() {
        return Fanout.builder(database.connect()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .filter("first", event -> event.version() == 1);
    }

    /** Appends all events before the node starts. */
    private Fanout<MemoryTransaction> deliver(int events, UnaryOperator<ChildSpec<MemoryTransaction>> child)
            throws Exception {
        Fanout<MemoryTransaction> fanout =
                keep(builder().child("cache", c -> child.apply(c.of("assets"))).build());
        for (int i = 0; i < events; i++) {
            change(fanout);
        }
        fanout.start();
        awaitDrained(fanout);
        return fanout;
    }

    private static void change(Fanout<MemoryTransaction> fanout) throws Exception {
        append(fanout, Append.to("asset", "pump").event("asset.changed", Map.of()));
    }

    private static List<String> reported(Fanout<?> fanout) {
        return fanout.status().problems().stream()
                .filter(problem -> problem.kind().equals("foreign_version"))
                .map(Status.Problem::subject)
                .toList();
    }
}
