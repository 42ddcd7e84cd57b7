// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import static dev.fanout.postgres.tests.kit.Engines.CHILD;
import static dev.fanout.postgres.tests.kit.Engines.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds.Option;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Derived stores that were emptied, and new generations that lack entities. */
@Tag("long")
@FanoutTest
class IncompleteStoreTest {

    private final TestDatabase database;
    private final MapStore store = new MapStore();

    IncompleteStoreTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void resetDatabase() {
        database.reset();
    }

    @Test
    void a_store_that_is_emptied_while_idle_shows_until_it_is_rebuilt() {
        try (Fanout<Connection> fanout = filled()) {
            store.reset();
            awaitProblem(fanout, "store_emptied search");
            assertThat(fanout.status().isHealthy()).isFalse();
            assertThat(child(fanout).needsRebuild()).isTrue();

            fanout.rebuilds().start(CHILD);
            awaitDone(fanout);
            assertThat(store.versions).containsOnlyKeys("1", "2", "3");
            assertIntact(fanout);
        }
    }

    @Test
    void a_store_that_was_emptied_between_two_starts_shows_also_without_a_node_and_after_a_rename() {
        filled().close();
        store.reset();
        try (Fanout<Connection> fanout = node()) {
            awaitProblem(fanout, "store_emptied search");
        }
        try (Fanout<Connection> tool = Engines.on(database.dataSource(), 2).build()) {
            tool.children().rename(CHILD, "index");
            assertThat(problems(tool)).containsExactly("store_emptied index");
            tool.children().detach("index");
            assertThat(problems(tool)).isEmpty();
        }
    }

    @Test
    void a_restart_a_second_node_and_a_new_generation_raise_no_alarm() {
        filled().close();
        try (Fanout<Connection> first = node();
                Fanout<Connection> second = node()) {
            first.rebuilds().start(CHILD, Option.BESIDE);
            awaitDone(first);
            Engines.append(second, "4");
            Drained.await(second, PATIENCE);
            assertThat(store.open(1).versions).containsOnlyKeys("1", "2", "3", "4");
            assertIntact(first);
        }
        store.open(1).reset();
        try (Fanout<Connection> fanout = node()) {
            awaitProblem(fanout, "store_emptied search");
        }
    }

    @Test
    void a_failing_check_is_a_warning_and_does_not_stop_delivery() {
        store.unreadable = true;
        try (Fanout<Connection> fanout = filled()) {
            awaitProblem(fanout, "store_unchecked search");
        }
        store.unreadable = false;
        try (Fanout<Connection> fanout = node()) {
            await().atMost(PATIENCE).until(() -> problems(fanout).isEmpty());
        }
    }

    @Test
    void the_switch_waits_until_parked_entities_are_requeued() {
        try (Fanout<Connection> fanout = filled()) {
            store.open(1).rejected.addAll(List.of("1", "2", "3"));
            fanout.rebuilds().start(CHILD, Option.BESIDE);
            awaitProblem(fanout, "switch_blocked search");
            assertThat(cause(fanout)).contains("search@1 has parked", "unmapped field");
            assertThat(child(fanout).generation()).isZero();

            store.open(1).rejected.clear();
            fanout.children().requeue("search@1");
            assertThat(awaitDone(fanout).cause()).isEmpty();
            assertThat(store.open(1).versions).containsOnlyKeys("1", "2", "3");
            assertIntact(fanout);
        }
    }

    @Test
    void discarded_entities_block_the_switch_until_it_is_forced() {
        try (Fanout<Connection> fanout = filled()) {
            store.open(1).rejected.add("2");
            fanout.rebuilds().start(CHILD, Option.BESIDE);
            awaitProblem(fanout, "switch_blocked search");
            fanout.children().discard("search@1");
            await().atMost(PATIENCE)
                    .until(() -> fanout.children().parked("search@1").isEmpty()
                            && cause(fanout).contains("has discarded"));
            assertThat(store.dropped).isFalse();

            assertThat(fanout.rebuilds().forceSwitch(CHILD)).isTrue();
            awaitDone(fanout);
            assertThat(store.dropped).isTrue();
            assertThat(child(fanout).needsRebuild()).isTrue();
            assertThat(fanout.rebuilds().forceSwitch(CHILD)).isFalse();
        }
    }

    @Test
    void an_entity_that_both_generations_lack_does_not_block_the_switch() {
        store.rejected.add("2");
        store.open(1).rejected.add("2");
        try (Fanout<Connection> fanout = filled()) {
            fanout.rebuilds().start(CHILD, Option.BESIDE);
            assertThat(awaitDone(fanout).parked()).isOne();
        }
    }

    private Fanout<Connection> node() {
        Fanout<Connection> fanout = Engines.on(database.dataSource(), 2)
                .child(CHILD, child -> child.of(Engines.STREAM).selfGated(store))
                .build();
        fanout.start();
        return fanout;
    }

    private Fanout<Connection> filled() {
        Fanout<Connection> fanout = node();
        List.of("1", "2", "3").forEach(id -> Engines.append(fanout, id));
        Drained.await(fanout, PATIENCE);
        return fanout;
    }

    private static Rebuild awaitDone(Fanout<Connection> fanout) {
        Rebuild rebuild =
                fanout.rebuilds().await(CHILD, PATIENCE, progress -> {}).orElseThrow();
        assertThat(rebuild.state()).as("%s", rebuild).isEqualTo(Rebuild.State.DONE);
        return rebuild;
    }

    private static void awaitProblem(Fanout<Connection> fanout, String problem) {
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(problems(fanout)).containsExactly(problem));
    }

    private static void assertIntact(Fanout<Connection> fanout) {
        assertThat(problems(fanout)).isEmpty();
        assertThat(child(fanout).needsRebuild()).isFalse();
    }

    private static List<String> problems(Fanout<Connection> fanout) {
        return fanout.status().problems().stream()
                .map(problem -> problem.kind() + " " + problem.subject())
                .toList();
    }

    private static String cause(Fanout<Connection> fanout) {
        return fanout.rebuilds().latest(CHILD).flatMap(Rebuild::cause).orElse("");
    }

    private static Children.Child child(Fanout<Connection> fanout) {
        return fanout.children().list().stream()
                .filter(child -> child.name().equals(CHILD))
                .findFirst()
                .orElseThrow();
    }
}
