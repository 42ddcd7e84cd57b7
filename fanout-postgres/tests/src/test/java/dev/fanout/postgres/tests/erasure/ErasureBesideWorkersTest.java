// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests what an erasure does to running workers, and beside nodes of an earlier release. */
@FanoutTest
@Tag("long")
class ErasureBesideWorkersTest extends ErasureFixture {

    private static final Duration LONG = Duration.ofMinutes(10);

    ErasureBesideWorkersTest(TestDatabase database) {
        super(database);
    }

    @Test
    void an_erasure_ends_only_the_pause_and_the_backoff_that_its_entity_caused() throws Exception {
        Recorder pausing = new Recorder(event -> event.erased() ? Outcome.applied() : Outcome.retry(LONG));
        Recorder failing = new Recorder(
                event -> event.erased() ? Outcome.applied() : Outcome.failed(new IllegalStateException("poison")));
        Recorder witness = new Recorder(event -> event.erased() ? Outcome.applied() : Outcome.retry(LONG));
        Filter orders = Filter.type("order.*");
        Fanout<Connection> node =
                open(shop().settings(SETTINGS.retryBackoffCap(LONG).retryBackoff(LONG))
                        .child("pausing", c -> c.of("shop").filter(orders).projection(pausing))
                        .child("failing", c -> c.of("shop").filter(orders).projection(failing))
                        .child(
                                "witness",
                                c -> c.of("shop")
                                        .filter(Filter.type("customer.created"))
                                        .projection(witness)));
        node.start();
        create(node, customer("first"), "eu");
        eventually(() -> assertThat(witness.callsFor("first")).isOne());
        node.erase(customer("first"));
        awaitIdle(); // the node now listens, and has taken all its leases
        create(node, order("1"), "eu");
        eventually(() -> assertThat(List.of(pausing, failing)).allMatch(child -> child.callsFor("1") == 1));
        List<String> tokens = leaseTokens();

        for (String id : List.of("ada", "bob", "eve")) {
            create(node, customer(id), "eu");
            eventually(() -> assertThat(witness.callsFor(id)).isOne());
            node.erase(customer(id));
            eventually(() -> assertThat(witness.erased()).contains(id));
        }

        assertThat(pausing.callsFor("1")).isOne();
        assertThat(failing.callsFor("1")).isOne();
        assertThat(leaseTokens())
                .as("no worker was replaced, including retention")
                .containsAll(tokens);

        node.erase(order("1"));
        eventually(() -> assertThat(List.of(pausing, failing))
                .allMatch(child -> child.erased().contains("1")));
    }

    @Test
    void a_backfill_drops_the_erased_events_of_the_page_that_it_holds() throws Exception {
        AtomicBoolean rebuilding = new AtomicBoolean();
        Recorder child =
                new Recorder(event -> rebuilding.get() && !event.erased() ? Outcome.retry(LONG) : Outcome.applied());
        Fanout<Connection> node = start(shop().child(
                        "search",
                        c -> c.of("shop")
                                .filter(Filter.type("customer.created"))
                                .projection(child)));
        create(node, customer("ada"), "eu");
        awaitIdle();
        rebuilding.set(true);
        node.rebuilds().start("search");
        eventually(() -> assertThat(child.calls).anyMatch(Event::replayed));

        node.erase(customer("ada"));

        eventually(() -> assertThat(child.calls)
                .filteredOn(Event::erased)
                .extracting(Event::version)
                .containsExactly(1L, 2L));
    }

    @Test
    void an_erasure_that_an_old_node_may_have_dropped_is_repeated_once() throws Exception {
        Recorder child = new Recorder();
        Fanout<Connection> node = start(shop().child(
                        "search",
                        c -> c.of("shop")
                                .filter(Filter.type("customer.created"))
                                .projection(child)));
        create(node, customer("ada"), "eu");
        awaitIdle();
        node.erase(customer("ada"));
        awaitIdle();
        database.execute("update fanout.erasure set nodes_checked = default, types_recorded = default");

        node.erase(customer("ada"));
        node.erase(customer("ada"));
        awaitIdle();

        assertThat(child.calls).extracting(Event::version).containsExactly(1L, 2L, 3L);
    }

    private List<String> leaseTokens() {
        return database.column("select resource || ' ' || token from fanout.lease where node is not null");
    }
}
