// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Children.DiscardResult;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Generations;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.memory.MemoryDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives up events that fail in a rebuild. The history is a1, a2 and b1, each named by its entity and version. */
@FanoutTest
@Tag("long")
class DiscardInRebuildTest {

    private enum Order {
        STRICT,
        APPEND,
        ENTITY
    }

    private static final String CHILD = "search";
    private static final String NEW_GENERATION = "search@1";
    private static final Outcome RETRIED = Outcome.failed(new OutageException("this event only", null));

    private final TestDatabase database;
    private final MemoryDatabase memory = MemoryDatabase.create();
    private final Map<String, Outcome> failures = new ConcurrentHashMap<>();
    private final List<Index> generations = List.of(new Index(), new Index());

    private final class Index implements Projection, Generations<Projection> {
        private final Set<String> applied = ConcurrentHashMap.newKeySet();

        @Override
        public Outcome apply(Event event) {
            String name = event.entity().id() + event.version();
            Outcome outcome = failures.getOrDefault(name, Outcome.applied());
            if (outcome.acknowledged()) {
                applied.add(name);
            }
            return outcome;
        }

        @Override
        public void reset() {
            applied.clear();
        }

        @Override
        public Projection open(int generation) {
            return generations.get(generation);
        }
    }

    DiscardInRebuildTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void reset() {
        database.reset();
    }

    @ParameterizedTest
    @CsvSource({
        "true, STRICT, false, false", "true, STRICT, true, true", "true, APPEND, true, false",
                "true, APPEND, false, true",
        "true, ENTITY, false, false", "true, ENTITY, true, true", "false, APPEND, true, true",
                "false, STRICT, true, false"
    })
    void the_rebuild_continues_without_the_event_also_after_a_restart(
            boolean postgres, Order order, boolean parks, boolean beside) throws Exception {
        String rebuilt = beside ? NEW_GENERATION : CHILD;
        try (Fanout<?> fanout = start(postgres, order)) {
            append(fanout);
            until(() -> fanout.status().isDrained());
            failures.put("a1", parks ? Outcome.park("invalid") : RETRIED);
            // Keeps the backfill on its page, which the next owner reads again.
            failures.put("b1", RETRIED);
            fanout.rebuilds().start(CHILD, beside ? new Option[] {Option.BESIDE} : new Option[0]);
            if (order == Order.STRICT) {
                Status.Problem held = awaitProblem(fanout, "rebuild_failing");
                assertThat(held.summary()).contains("asset/a version 1");
                assertThat(held.remedy()).contains("`fanout parked discard " + rebuilt + " asset a --event-version 1`");
            } else if (parks) {
                until(() -> !fanout.children().parked(rebuilt).isEmpty());
            }

            assertThat(discard(fanout, rebuilt, "a", 2)).isEqualTo(DiscardResult.NOT_FAILING);
            giveUp(fanout, rebuilt, "a");
        }
        failures.remove("a1");
        try (Fanout<?> fanout = start(postgres, order)) {
            giveUp(fanout, rebuilt, "b");
            until(() -> fanout.children().parked(rebuilt).isEmpty());
            if (beside) {
                assertThat(awaitProblem(fanout, "switch_blocked").cause()).contains("has discarded events");
                assertThat(discard(fanout, CHILD, "a", 1)).isEqualTo(DiscardResult.APPLIED);
                assertThat(generations.get(0).applied).containsExactlyInAnyOrder("a1", "a2", "b1");
                fanout.rebuilds().forceSwitch(CHILD);
            }
            awaitServing(fanout);

            assertThat(generations.get(beside ? 1 : 0).applied).containsExactly("a2");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void an_event_that_both_generations_gave_up_does_not_block_the_switch(boolean postgres) throws Exception {
        failures.put("a1", Outcome.park("invalid"));
        try (Fanout<?> fanout = start(postgres, Order.APPEND)) {
            append(fanout);
            giveUp(fanout, CHILD, "a");
            until(() -> fanout.status().isDrained()
                    && fanout.children().parked(CHILD).isEmpty());
            fanout.rebuilds().start(CHILD, Option.BESIDE);
            awaitProblem(fanout, "switch_blocked");

            assertThat(discard(fanout, NEW_GENERATION, "a", 1)).isEqualTo(DiscardResult.DISCARDED);
            awaitServing(fanout);

            assertThat(generations.get(1).applied).containsExactlyInAnyOrder("a2", "b1");
        }
    }

    private Fanout<?> start(boolean postgres, Order order) {
        return postgres
                ? start(Storage.of(PostgresStore.of(database.pool(6))), order)
                : start(Storage.of(memory.connect()), order);
    }

    private <T> Fanout<T> start(Storage<T> store, Order order) {
        Fanout<T> fanout =
                Fanout.builder(store.asStore()).settings(Engines.BRISK.leaseLength(Duration.ofSeconds(30))).stream(
                                "assets", stream -> stream.entities("asset").partitions(1))
                        .child(CHILD, child -> {
                            var spec = child.of("assets")
                                    .projection(generations.get(0))
                                    .concurrency(order == Order.ENTITY ? 2 : 1);
                            return order == Order.STRICT ? spec.strictOrder() : spec;
                        })
                        .build();
        fanout.start();
        return fanout;
    }

    private static <T> void append(Fanout<T> fanout) throws Exception {
        for (String id : List.of("a", "a", "b")) {
            fanout.inTransaction(tx -> fanout.append(tx, Append.to("asset", id).eventJson("asset.renamed", "{}")));
        }
    }

    /** An owner knows that an event fails only after it has called it. */
    private static void giveUp(Fanout<?> fanout, String child, String id) {
        assertThat(await().atMost(Engines.PATIENCE)
                        .until(() -> discard(fanout, child, id, 1), result -> result != DiscardResult.NOT_FAILING))
                .isEqualTo(DiscardResult.DISCARDED);
    }

    private static DiscardResult discard(Fanout<?> fanout, String child, String id, long version) {
        return fanout.children().discardEvent(child, EntityRef.of("asset", id), version, Engines.PATIENCE);
    }

    private static Status.Problem awaitProblem(Fanout<?> fanout, String kind) {
        return await().atMost(Engines.PATIENCE)
                .until(
                        () -> fanout.inspect().problems(fanout.status()).stream()
                                .filter(problem -> problem.kind().equals(kind))
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private static void awaitServing(Fanout<?> fanout) {
        until(() -> Set.of(Rebuild.State.DROPPING, Rebuild.State.DONE)
                .contains(fanout.rebuilds().latest(CHILD).orElseThrow().state()));
    }

    private static void until(Callable<Boolean> condition) {
        await().atMost(Engines.PATIENCE).until(condition);
    }
}
