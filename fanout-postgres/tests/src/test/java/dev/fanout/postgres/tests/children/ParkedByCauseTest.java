// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.ParkedEntity;
import dev.fanout.Projection;
import dev.fanout.UnknownChildException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedPage;
import dev.fanout.internal.store.ParkedCause;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Pages, groups and bulk requests from an engine without declarations. */
@FanoutTest
@Tag("long")
class ParkedByCauseTest {

    private static final String CHILD = Engines.CHILD;

    @Test
    void status_codes_also_split_the_entities_that_were_parked_before_the_upgrade(TestDatabase database) {
        database.reset();
        Projection projection = event -> Outcome.park(event.entity().id().startsWith("gone") ? "HTTP 404" : "HTTP 503");
        try (Yard yard = Yard.with(database, child -> child.projection(projection));
                Fanout<Connection> tool =
                        Fanout.builder(PostgresStore.of(database.dataSource())).build()) {
            yard.appendToEach("gone-", 3);
            yard.appendToEach("down-", 2);
            yard.awaitParked(ids -> ids.size() == 5);
            database.execute("update fanout.parked_entity set code_key = null where entity_no % 2 = 0");

            List<ParkedCause> causes = EngineAccess.of(tool.children()).parkedCauses(CHILD, 10);
            assertThat(causes).extracting(ParkedCause::entities).containsExactly(3L, 2L);
            assertThat(discardGroup(tool.children(), causes.get(0).key())).isEqualTo(3);
            yard.awaitParked(List.of("down-0", "down-1")::equals);
        }
    }

    @Test
    void an_operator_pages_through_parked_entities_and_resolves_them_by_cause(TestDatabase database) {
        database.reset();
        AtomicBoolean fixed = new AtomicBoolean();
        Projection projection = event -> fixed.get()
                ? Outcome.applied()
                : Outcome.park(event.entity().id().replace('-', ' ') + " was rejected");
        try (Yard yard = Yard.with(database, child -> child.projection(projection));
                Fanout<Connection> tool =
                        Fanout.builder(PostgresStore.of(database.dataSource())).build()) {
            yard.appendToEach("small-", 2);
            yard.appendToEach("large-", 6);
            yard.appendToEach("other-", 1);
            yard.awaitParked(ids -> ids.size() == 9);
            Children<Connection> children = tool.children();

            List<ParkedCause> causes = EngineAccess.of(children).parkedCauses(CHILD, 10);
            assertThat(causes).extracting(ParkedCause::entities).containsExactly(6L, 2L, 1L);
            ParkedPage first =
                    EngineAccess.of(children).parkedPage(CHILD, causes.get(0).key(), "", 3);
            ParkedPage last = EngineAccess.of(children)
                    .parkedPage(CHILD, causes.get(0).key(), first.next().orElseThrow(), 3);
            assertThat(last.next()).isEmpty();
            List<ParkedEntity> all = EngineAccess.of(children)
                    .parkedPage(CHILD, null, "", Integer.MAX_VALUE)
                    .entities();
            assertThat(all).hasSize(9);
            assertThat(first.entities()).isEqualTo(all.subList(2, 5));
            assertThat(last.entities()).isEqualTo(all.subList(5, 8));
            assertThat(children.parked(CHILD, all.get(0).entity())).contains(all.get(0));

            assertThatThrownBy(() -> EngineAccess.of(children).parkedPage(CHILD, null, "1-2", 1))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> EngineAccess.of(children).parkedCauses(CHILD, 0))
                    .isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> discardGroup(children, "")).isInstanceOf(IllegalArgumentException.class);
            assertThatThrownBy(() -> children.discard("missing")).isInstanceOf(UnknownChildException.class);

            fixed.set(true);
            assertThat(EngineAccess.of(children)
                            .requeueByCause(CHILD, causes.get(0).key()))
                    .isEqualTo(6);
            assertThat(discardGroup(children, causes.get(1).key())).isEqualTo(2);
            yard.awaitParked(List.of("other-0")::equals);
            assertThat(children.discard(CHILD)).isEqualTo(1);
            yard.awaitParked(List::isEmpty);
            assertThat(database.number("select sum(discarded) from fanout.audit"))
                    .isEqualTo(3);
        }
    }

    private static long discardGroup(Children<Connection> children, String key) {
        var operations = EngineAccess.of(children);
        String token = operations.reviewParked(CHILD, key, null).token();
        return operations.discardReviewed(CHILD, key, null, token).orElseThrow();
    }
}
