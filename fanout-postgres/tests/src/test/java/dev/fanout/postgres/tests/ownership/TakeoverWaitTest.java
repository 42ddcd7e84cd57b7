// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.ownership.ManagedStore;
import dev.fanout.internal.ownership.StoreOwnership;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.MarkedStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.PostgresServer;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A database that takes a store over writes only after the former owner has had the time to notice. */
@FanoutTest
@Tag("long")
class TakeoverWaitTest {

    private static final String FORMER_OWNER = "SOLE another database #1";

    private final AtomicReference<String> owners = new AtomicReference<>("");

    @Test
    void the_first_write_follows_the_takeover_by_a_whole_interval(PostgresServer server) {
        owners.set(FORMER_OWNER);
        AtomicLong writtenAt = new AtomicLong();
        try (TestDatabase database = server.createDatabase();
                Fanout<Connection> fanout = declare(database, _ -> {
                    writtenAt.set(System.nanoTime());
                    return Outcome.applied();
                })) {
            Engines.append(fanout, "pump");
            fanout.upgraded();
            long startedAt = System.nanoTime();
            fanout.start();
            Drained.await(fanout, Engines.PATIENCE);

            assertThat(Duration.ofNanos(writtenAt.get() - startedAt)).isGreaterThan(StoreOwnership.INTERVAL);
            assertThat(database.number("select count(takeover_by) from fanout.attachment"))
                    .isZero();
        }
    }

    /** A reset and a repair ask in this way. */
    @Test
    void every_node_waits_after_a_takeover_and_none_after_a_first_claim(PostgresServer server) throws Exception {
        try (TestDatabase database = server.createDatabase();
                Fanout<Connection> fanout = declare(database, _ -> Outcome.applied());
                Storage<Connection> store = Storage.of(PostgresStore.of(database.dataSource()))) {
            fanout.upgraded();
            assertThat(refusalOfNewNode(store)).as("a first claim").isEmpty();

            owners.set(FORMER_OWNER);
            fanout.upgraded();
            assertThat(refusalOfNewNode(store)).get().asString().contains("waits");
            assertThat(owners.get()).contains("FORMER another database");
            assertThat(refusalOfNewNode(store)).get().asString().contains("waits");
        }
    }

    private Optional<String> refusalOfNewNode(Storage<Connection> store) throws InterruptedException {
        return ManagedStore.refusal(MarkedStore.of(owners, _ -> Outcome.applied()), store, Engines.CHILD);
    }

    private Fanout<Connection> declare(TestDatabase database, Projection target) {
        return Engines.on(database.dataSource())
                .child(
                        Engines.CHILD,
                        child -> child.of(Engines.STREAM)
                                .projection(MarkedStore.of(owners, target))
                                .fromBeginning())
                .build();
    }
}
