// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Queue;
import dev.fanout.Settings;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * How long a quiet tenant's events take from their commit to their effect, alone and then beside a noisy one in the same partition, and
 * what that costs the noisy one. Time is virtual: it passes in the projection, for each call and for each event of it, and in the
 * database ({@link DistantStore}).
 */
@Tag("long")
class TenantLatencyTest {

    private static final int SLAB = 2_048;
    private static final int TIMES = 41;
    /** A relay that has just published very much takes its time for a while. */
    private static final Duration CALM = Duration.ofMillis(300);

    private static final String DEFAULT = EntityRef.DEFAULT_TENANT;

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final Deliveries deliveries = new Deliveries();
    private final Map<Long, Long> committed = new HashMap<>();
    private final List<Long> took = new ArrayList<>();
    private int expected;
    private int before;
    private Duration trip = Duration.ZERO;

    /** Takes its time for each call, and for each event in it. What is left when the last quiet event has come takes none. */
    private final class Slow implements Projection {

        private final Duration call;
        private final Duration each;

        Slow(int callMicros, int eachMicros) {
            this.call = micros(callMicros);
            this.each = micros(eachMicros);
        }

        @Override
        public Outcome apply(Event event) {
            work(each);
            if (event.entity().id().equals("quiet")) {
                took.add(time.nanoTime() - committed.get(event.version()));
            } else if (took.size() < expected) {
                before++;
            }
            return deliveries.apply(event);
        }

        @Override
        public List<Outcome> apply(List<Event> events) {
            work(call);
            return events.stream().map(this::apply).toList();
        }

        private void work(Duration length) {
            if (took.size() < expected) {
                time.pass(length);
            }
        }

        /** So long that what comes next meets an idle child. */
        private Duration pause(int events) {
            return micros(3_000)
                    .plus(trip.multipliedBy(4))
                    .plus(call.multipliedBy(2))
                    .plus(each.multipliedBy(events));
        }
    }

    @ParameterizedTest(name = "{0} at once, {1} + {2} us each, {3} us to the database, beside {4}")
    @CsvSource({
        "1, 0, 10000, 0, 1000",
        "1, 0, 10000, 0, 5000",
        "10, 0, 10000, 0, 5000",
        "20, 0, 2000, 0, 5000",
        "1, 0, 5000, 500, 5000",
        "1, 0, 1000, 500, 5000",
        "1, 0, 200, 500, 5000",
        "1, 0, 50, 500, 20000",
        "10, 0, 200, 500, 5000",
        "1, 10000, 50, 500, 30000",
        "1, 0, 1000, 5000, 5000"
    })
    void a_noisy_tenant_does_not_double_what_anothers_events_take(int atOnce, int call, int each, int trip, int noise) {
        Slow projection = new Slow(call, each);
        try (Fanout<MemoryTransaction> fanout = start(projection, trip)) {
            long alone = median(fanout, "a", atOnce, projection.pause(atOnce));

            append(fanout, "b", "noisy", noise);
            long beside = median(fanout, "a", atOnce, projection.pause(atOnce));

            assertThat(before).as("noise that was delivered meanwhile").isBetween(TIMES, noise - TIMES);
            assertThat(beside).as("nanoseconds, %d alone", alone).isLessThanOrEqualTo(2 * alone);
            deliveries.assertDenseAndOnce();
        }
    }

    /** The database takes no time: on one thread, a cursor that waited for it would wait for all that is handled meanwhile. */
    @ParameterizedTest(name = "{2}, beside {0} instances with {1} in flight")
    @CsvSource({"1, 1, FIFO", "1, 1000, FIFO", "10, 100, FIFO", "10, 100, LIFO", "1000, 1, FIFO"})
    void nor_what_anothers_items_take_until_a_consumer_has_handled_them(int instances, int inFlight, Policy policy) {
        Slow handler = new Slow(0, 10_000);
        int noise = 2_000;
        try (Fanout<MemoryTransaction> fanout = start(0, child -> child.queue())) {
            Queue queue = fanout.queue("search");
            IntStream.range(0, instances)
                    .forEach(i -> queue.register(InstanceSpec.of("b", "i" + i).inFlight(inFlight)));
            queue.register(InstanceSpec.of("a", "only").policy(policy));
            queue.consume(ConsumerSpec.of(item -> handler.apply(item.event())));
            long alone = median(fanout, "a", 1, handler.pause(2));

            append(fanout, "b", "noisy", noise / instances);
            long beside = median(fanout, "a", 1, handler.pause(2));

            assertThat(before).as("noise that was handled meanwhile").isBetween(TIMES, noise - TIMES);
            assertThat(beside).as("nanoseconds, %d alone", alone).isLessThanOrEqualTo(2 * alone);
        }
    }

    /** The same without tenants, and without others, is what it is compared with. */
    @ParameterizedTest(name = "{0} + {1} us each, {2} us to the database, others every {3} us: {4} times as long")
    @CsvSource({
        "0, 1000, 500, 0, 1.1",
        "0, 50, 500, 0, 1.1",
        "0, 50, 15000, 0, 2",
        "20000, 100, 500, 0, 2.5",
        "0, 100, 500, 1000, 3",
        "10000, 50, 500, 5000, 4"
    })
    void what_the_noisy_tenant_pays_for_it_is_bounded(int call, int each, int trip, int others, double most) {
        int noise = 3_000;
        long plain = new TenantLatencyTest().backlog(call, each, trip, DEFAULT, noise, 0);
        long shared = new TenantLatencyTest().backlog(call, each, trip, "b", noise, others);

        assertThat(shared).as("nanoseconds, %d without tenants", plain).isLessThanOrEqualTo((long) (most * plain));
    }

    private static Duration micros(int micros) {
        return Duration.ofNanos(1_000L * micros);
    }

    private Fanout<MemoryTransaction> start(Projection projection, int tripMicros) {
        return start(tripMicros, child -> child.projection(projection));
    }

    private Fanout<MemoryTransaction> start(int tripMicros, UnaryOperator<ChildSpec<MemoryTransaction>> kind) {
        trip = micros(tripMicros);
        Fanout<MemoryTransaction> fanout = Fanout.builder(
                        DistantStore.connect(database, time, trip).asStore())
                .stream("assets", stream -> stream.entities("asset"))
                .child("search", child -> kind.apply(child.of("assets")))
                .settings(Settings.defaults().slabRecords(SLAB))
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(5));
        return fanout;
    }

    /** Of what a tenant appends now and then, so many events at once. */
    private long median(Fanout<MemoryTransaction> fanout, String tenant, int atOnce, Duration pause) {
        took.clear();
        before = 0;
        expected = TIMES * atOnce;
        for (int i = 1; i <= TIMES; i++) {
            // at any moment of what the child is doing
            Duration more =
                    pause.multipliedBy(Math.floorMod(time.random(), 100)).dividedBy(100);
            time.schedule(
                    CALM.plus(pause.multipliedBy(2L * i)).plus(more), () -> append(fanout, tenant, "quiet", atOnce));
        }
        time.pass(CALM.plus(pause.multipliedBy(3 * TIMES)));
        assertThat(took).hasSize(expected);
        return took.stream().sorted().toList().get(took.size() / 2);
    }

    /** How long a backlog takes that comes when the child was idle. */
    private long backlog(int call, int each, int trip, String tenant, int noise, int others) {
        Slow projection = new Slow(call, each);
        try (Fanout<MemoryTransaction> fanout = start(projection, trip)) {
            median(fanout, tenant.equals(DEFAULT) ? DEFAULT : "a", 1, projection.pause(1));
            expected = Integer.MAX_VALUE;
            append(fanout, tenant, "noisy", noise);
            if (others > 0) {
                come(fanout, micros(others), noise);
            }
            return time.passUntil(() -> before == noise, Duration.ofHours(1)).toNanos();
        }
    }

    private void come(Fanout<MemoryTransaction> fanout, Duration pause, int noise) {
        if (before < noise) {
            append(fanout, "a", "quiet", 1);
            time.schedule(pause, () -> come(fanout, pause, noise));
        }
    }

    /** A relay works beside the cursors, and takes two round trips: so the commit was that much earlier. */
    private void append(Fanout<MemoryTransaction> fanout, String tenant, String id, int events) {
        long publication = trip.multipliedBy(2).toNanos();
        try (MemoryTransaction tx = database.begin()) {
            for (int i = 0; i < events; i++) {
                long version = fanout.append(
                                tx,
                                Append.to(new EntityRef(tenant, "asset", id)).eventJson("changed", "{}"))
                        .version();
                if (id.equals("quiet")) {
                    committed.put(version, time.nanoTime() - publication);
                }
            }
            tx.commit();
        }
    }
}
