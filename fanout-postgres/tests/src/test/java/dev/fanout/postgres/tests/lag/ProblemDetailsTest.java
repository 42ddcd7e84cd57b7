// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Status.Problem;
import dev.fanout.Store;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A problem's details decide, unless release 0.12 wrote its row last. The updates leave such rows. */
@FanoutTest
class ProblemDetailsTest {

    private final TestDatabase database;

    ProblemDetailsTest(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    @Test
    void a_remedy_follows_a_rename_in_any_wording_and_after_an_overwrite() {
        try (Fanout<Connection> before = shop(PostgresStore.of(database.dataSource()))
                .child("old", child -> child.of("shop").projection(event -> Outcome.applied()))
                .build()) {
            before.start();
            before.report(
                    ProblemKind.ORDER_BROKEN.problem("old", "a cause", "Empty " + RemedyTemplate.CHILD + "."),
                    ProblemKind.UNTIL_RESOLVED);
            assertThat(remedies(before)).containsExactly("Empty old.");
        }
        try (Fanout<Connection> after = shop(PostgresStore.of(database.dataSource()))
                .child("view", child -> child.of("shop").renamedFrom("old").projection(event -> Outcome.applied()))
                .build()) {
            after.start();
            assertThat(remedies(after)).containsExactly("Empty view.");

            database.execute("update fanout.problem set remedy = 'Run `fanout rebuild old`.'");
            assertThat(remedies(after)).containsExactly("Run `fanout rebuild view`.");
        }
    }

    @Test
    void resolving_accepts_the_types_in_an_overwritten_cause_instead_of_the_outdated_details() {
        Store<Connection> store = PostgresStore.of(database.dataSource());
        try (Fanout<Connection> fanout = shop(store)
                .child("view", child -> child.of("shop").projection(event -> Outcome.applied()))
                .build()) {
            fanout.start();
            Lag losses = Storage.of(store).lag();
            Problem problem =
                    ProblemKind.EVENTS_NOT_ROUTED.problem("shop", "lacks the entity type 'order'", "Resolve it.");
            losses.reportUnrouted(problem, Set.of("order"));

            database.execute("update fanout.problem set cause = 'lacks the entity type ''customer'''");
            assertThat(losses.reportUnrouted(problem, Set.of("order"))).containsExactly("customer");
            fanout.resolve("events_not_routed", "shop");

            int stream = Storage.of(store).leases().survey().layout().stream("shop")
                    .orElseThrow()
                    .no();
            assertThat(List.of("customer", "order"))
                    .filteredOn(type -> losses.acceptsUnrouted(stream, type))
                    .containsExactly("customer");
        }
    }

    private static FanoutBuilder<Connection> shop(Store<Connection> store) {
        return Fanout.builder(store).settings(Engines.BRISK).stream(
                "shop", stream -> stream.entities("customer", "order"));
    }

    private static List<String> remedies(Fanout<Connection> fanout) {
        return fanout.status().problems().stream()
                .filter(ProblemKind.ORDER_BROKEN::is)
                .map(Problem::remedy)
                .toList();
    }
}
