// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Rebuild;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class ReplayedEventSourceTest {

    @Test
    void a_replayed_event_appends_the_document_that_has_changed(TestDatabase database) throws Exception {
        Node.reset(database);
        Shop.create(database, 3);
        Documents definition = Shop.documents().events("prices", event -> {
            if (event.replayed()) {
                // No trigger sees this change, so the replay appends the document.
                database.execute("""
                        begin;
                        set local session_replication_role = replica;
                        update product set name = 'changed' where id = 1;
                        commit""");
            }
            return List.of(event.entity().id());
        });
        try (Node node =
                new Node(database.pool(6), definition, builder -> builder.stream("prices", s -> s.entities("price")))) {
            Append price = Append.to("price", "1").eventJson("price.set", "{}");
            String child = definition.name() + ".from.prices";
            Duration timeout = Duration.ofMinutes(1);
            node.applied();
            node.fanout.awaitApplied(child, node.fanout.inTransaction(tx -> node.fanout.append(tx, price)), timeout);

            node.fanout.rebuilds().start(child);

            assertThat(node.fanout.rebuilds().await(child, timeout, progress -> {}))
                    .map(Rebuild::state)
                    .contains(Rebuild.State.DONE);
            assertThat(database.column("select name from product")).contains("changed");
            assertThat(node.fanout.history(EntityRef.of(definition.name(), "1")).events())
                    .last()
                    .satisfies(saved -> assertThat(saved.payload().json()).contains("changed"));
        }
    }

    @Test
    void a_handler_can_wait_for_documents_during_a_replay(TestDatabase database) throws Exception {
        Node.reset(database);
        Shop.create(database, 3);
        AtomicReference<Node> self = new AtomicReference<>();
        class Waiting implements Projection {
            @Override
            public Outcome apply(Event event) throws Exception {
                self.get().applied();
                return Outcome.applied();
            }

            @Override
            public void reset() {}
        }
        try (Node node = new Node(
                database.pool(8),
                Shop.documents(),
                builder -> builder.stream("prices", s -> s.entities("price"))
                        .child("waiting", c -> c.of("prices").projection(new Waiting())))) {
            self.set(node);
            Append price = Append.to("price", "1").eventJson("price.set", "{}");
            Duration timeout = Duration.ofMinutes(1);
            node.fanout.awaitApplied(
                    "waiting", node.fanout.inTransaction(tx -> node.fanout.append(tx, price)), timeout);

            node.fanout.rebuilds().start("waiting");

            Rebuild report = node.fanout
                    .rebuilds()
                    .await("waiting", timeout, progress -> {})
                    .orElseThrow();
            assertThat(report.applied()).isOne();
            assertThat(report.ignoredAppends()).isZero();
        }
    }
}
