// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Generations;
import dev.fanout.HistoryPolicy;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a rebuild after the policy {@code latest} is reported if it lacks data, and only then. */
@Tag("long")
class CompactedRebuildTest extends VirtualScene {

    private static final String STATE = "{\"name\": \"lamp\", \"price\": 3}";

    private final Map<Integer, Set<String>> stores = new HashMap<>();
    private Outcome onReminder = Outcome.skip("no state");

    private final Fanout<MemoryTransaction> node = Fanout.builder(connect())
            .settings(Settings.defaults().slabRecords(3))
            .stream("assets", s -> s.entities("asset").history(HistoryPolicy.latest()))
            .stream("saves", s -> s)
            .child("forward", c -> c.of("assets").filter(Filter.type("saved")).stream("saves"))
            .filter("saved", event -> event.type().equals("saved"))
            .filter("first", event -> event.entity().id().equals("0"))
            .build();

    private final ChildSpec<MemoryTransaction> named = ChildSpec.named("search");
    private final ChildSpec<MemoryTransaction> plain = named.of("assets").projection(new Index(0));

    @AfterEach
    void close() {
        node.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"skips", "ignores", "parks", "transactional", "type filter", "function", "child stream"})
    void a_displaced_state_is_reported(String how) {
        save(10, "saved", STATE);
        save(5, "reminded", how.equals("ignores") ? "{\"why\": 1}" : STATE);
        compact();
        onReminder = Map.of("ignores", Outcome.applied(), "parks", Outcome.park("no state"))
                .getOrDefault(how, onReminder);
        node.children()
                .attach(
                        switch (how) {
                            case "transactional" -> named.of("assets").transactional(new Index(0));
                            case "type filter" -> plain.filter(Filter.type("saved"));
                            case "function" -> plain.filter("saved");
                            case "child stream" -> named.of("saves").projection(new Index(0));
                            default -> plain;
                        });

        assertThat(rebuild().cause()).isPresent();
        assertThat(stores.get(0)).hasSize(5);
        assertThat(reported()).containsExactly("search");
    }

    @ParameterizedTest
    @ValueSource(strings = {"assets", "saves"})
    void events_of_one_type_are_missed_once_a_stream_no_longer_has_the_policy(String stream) {
        save(2, "saved", STATE);
        save(2, "saved", STATE);
        compact();
        node.children().attach(named.of(stream).projection(new Index(0)));
        assertThat(rebuild().cause()).isEmpty();
        assertThat(historyFrom("search")).isEmpty();

        node.rebuilds().setHistoryPolicy(stream, HistoryPolicy.all());

        assertThat(historyFrom("search")).isPresent();
        assertThat(historyFrom("forward").isPresent()).isEqualTo(stream.equals("assets"));
        assertThat(rebuild().cause().orElse("")).contains("'latest' has pruned events before");
        assertThat(reported()).containsExactly("search");
        rebuild(Option.BESIDE);
        assertThat(reported()).containsExactly("search@1");
    }

    @Test
    void a_window_misses_the_events_that_latest_on_a_child_stream_let_go() {
        node.rebuilds().setHistoryPolicy("assets", HistoryPolicy.window(Duration.ofHours(1)));
        node.rebuilds().setHistoryPolicy("saves", HistoryPolicy.latest());
        save(2, "saved", STATE);
        save(2, "saved", STATE);
        time.pass(Duration.ofMinutes(61));
        compact();
        node.children().attach(plain);

        assertThat(rebuild().cause()).isPresent();
        assertThat(node.status().historyFrom()).isPresent();
    }

    @Test
    void a_policy_that_pruned_nothing_leaves_no_trace() {
        node.children().attach(plain);
        save(2, "saved", STATE);
        expireLogs();
        node.rebuilds().setHistoryPolicy("assets", HistoryPolicy.all());
        save(2, "saved", STATE);
        expireLogs();

        assertThat(rebuild().cause()).isEmpty();
        assertThat(node.status().historyFrom()).isEmpty();
        assertThat(reported()).isEmpty();
    }

    @Test
    void the_report_lasts_as_long_as_the_incomplete_generation() {
        node.children().attach(plain);
        save(10, "saved", STATE);
        save(10, "reminded", "{}");
        compact();
        rebuild();

        assertThat(rebuild(Option.BESIDE).cause().orElse("")).contains("saved", "reminded");
        assertThat(reported()).containsExactly("search@1");

        save(10, "saved", STATE);
        assertThat(rebuild().cause()).isEmpty();
        assertThat(stores.get(1)).hasSize(10);
        assertThat(reported()).isEmpty();
    }

    @Test
    void a_full_state_of_another_type_and_a_skip_after_it_are_not_reported() {
        node.children().attach(plain);
        save(10, "created", STATE);
        save(5, "saved", STATE);
        compact();
        save(10, "reminded", "{}");
        time.pass(MINUTE);

        assertThat(rebuild().cause()).isEmpty();
        assertThat(stores.get(0)).hasSize(10);
    }

    @Test
    void a_filtered_stream_of_states_and_tombstones_is_not_reported() {
        save(10, "saved", STATE);
        commit(Append.to("asset", "1").deleted());
        save(10, "saved", STATE);
        commit(Append.to("asset", "2").deleted());
        compact();
        node.children().attach(plain.filter("first"));

        assertThat(rebuild().cause()).isEmpty();
        assertThat(stores.get(0)).containsExactly("0");
    }

    @Test
    void pruning_by_force_during_a_rebuild_is_reported() {
        node.rebuilds().setHistoryPolicy("assets", HistoryPolicy.all());
        node.children().attach(plain);
        save(2, "saved", STATE);
        save(2, "saved", STATE);
        expireLogs();
        node.rebuilds().start("search", Option.BESIDE);

        assertThat(node.rebuilds().pruneHistory(Duration.ZERO, true)).isPositive();
        time.pass(MINUTE);

        assertThat(reported()).containsExactly("search@1");
    }

    private void save(int entities, String type, String json) {
        for (int id = 0; id < entities; id++) {
            commit(Append.to("asset", Integer.toString(id)).eventJson(type, json));
        }
    }

    private void commit(Append append) {
        try (MemoryTransaction tx = database.begin()) {
            node.append(tx, append);
            tx.commit();
        }
    }

    private void expireLogs() {
        node.start();
        time.pass(MINUTE);
        Storage.of(connect())
                .leases()
                .survey()
                .heads()
                .keySet()
                .forEach(log -> database.ageRecords(log, Long.MAX_VALUE, Duration.ofDays(30)));
        time.pass(MINUTE.multipliedBy(3));
    }

    private void compact() {
        expireLogs();
        assertThat(node.history(EntityRef.of("asset", "0")).isPruned()).isTrue();
    }

    private Rebuild rebuild(Option... options) {
        node.rebuilds().start("search", options);
        time.pass(MINUTE);
        Rebuild rebuild = node.rebuilds().latest("search").orElseThrow();
        assertThat(rebuild.state()).isEqualTo(Rebuild.State.DONE);
        return rebuild;
    }

    private Optional<Instant> historyFrom(String child) {
        return node.children().list().stream()
                .filter(listed -> listed.name().equals(child))
                .findFirst()
                .orElseThrow()
                .historyFrom();
    }

    private List<String> reported() {
        return node.status().problems().stream()
                .filter(problem -> problem.kind().equals("rebuild_incomplete"))
                .map(Status.Problem::subject)
                .toList();
    }

    private final class Index implements Projection, TransactionalProjection<MemoryTransaction>, Generations<Index> {
        private final Set<String> ids;

        Index(int generation) {
            ids = stores.computeIfAbsent(generation, first -> new HashSet<>());
        }

        @Override
        public Outcome apply(Event event) {
            if (event.type().equals("reminded")) {
                return onReminder;
            }
            ids.add(event.entity().id());
            return Outcome.applied();
        }

        @Override
        public Outcome apply(Event event, MemoryTransaction tx) {
            return apply(event);
        }

        @Override
        public void reset() {
            ids.clear();
        }

        @Override
        public void reset(MemoryTransaction tx) {
            reset();
        }

        @Override
        public Index open(int generation) {
            return new Index(generation);
        }

        @Override
        public void drop(int generation) {
            stores.remove(generation);
        }
    }
}
