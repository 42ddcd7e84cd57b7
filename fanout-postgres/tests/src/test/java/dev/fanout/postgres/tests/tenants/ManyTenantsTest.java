// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** 500 tenants with five children, each told of every tenant, in a pool of 10. */
@FanoutTest
@Tag("long")
class ManyTenantsTest {

    private static final int TENANTS = 500;
    private static final int EVENTS_OF_EACH = 4;
    private static final int POOL = 10;
    /** The heartbeat's and the listener's, and the one that the test itself looks through. */
    private static final int BESIDE = 3;

    private final TestDatabase database;
    private final Map<String, List<Long>> told = new ConcurrentHashMap<>();

    ManyTenantsTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void every_child_gets_the_events_of_every_tenant_in_their_order_through_a_pool_of_ten() throws Exception {
        try (HikariDataSource pool = database.pool(POOL);
                Fanout<Connection> fanout = engine(pool)) {
            fanout.start();
            for (int i = 0; i < EVENTS_OF_EACH; i++) {
                fanout.inTransaction(tx -> fanout.append(tx, oneOfEach()));
                assertThat(database.backends().size()).isLessThanOrEqualTo(POOL + BESIDE);
            }
            new Books(database).awaitDrained();
            assertThat(database.backends().size()).isLessThanOrEqualTo(POOL + BESIDE);

            List<Long> all = LongStream.rangeClosed(1, EVENTS_OF_EACH).boxed().toList();
            assertThat(told)
                    .hasSize(5 * TENANTS)
                    .allSatisfy((who, numbers) -> assertThat(numbers).as(who).isEqualTo(all));
            assertThat(fanout.readTenant("orders", "tenant-7", 1))
                    .extracting(Event::tenantSequence)
                    .isEqualTo(all.subList(1, EVENTS_OF_EACH));
        }
    }

    private static List<Append> oneOfEach() {
        return IntStream.range(0, TENANTS)
                .mapToObj(tenant -> Append.to(new EntityRef("tenant-" + tenant, "order", "1"))
                        .eventJson("order.changed", "{}"))
                .toList();
    }

    private Fanout<Connection> engine(HikariDataSource pool) {
        return Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK).stream(
                        "orders",
                        stream -> stream.entities("order").partitions(4).partitioner(Partitioner.TENANT))
                .stream("archive", stream -> stream.partitions(2).partitioner(Partitioner.TENANT))
                .child("mail", child -> of(child).projection(event -> tell("mail", event)))
                .child("search", child -> of(child).selfGated(event -> tell("search", event)))
                .child("totals", child -> of(child).transactional((event, tx) -> tell("totals", event)))
                .child("graph", child -> of(child).concurrency(4).projection(event -> tell("graph", event)))
                .child("to-archive", child -> of(child).stream("archive"))
                .child("archive", child -> child.of("archive").projection(event -> tell("archive", event)))
                .build();
    }

    private static ChildSpec<Connection> of(ChildSpec<Connection> child) {
        return child.of("orders");
    }

    private Outcome tell(String child, Event event) {
        told.computeIfAbsent(child + " of " + event.entity().tenant(), who -> new CopyOnWriteArrayList<>())
                .add(event.tenantSequence());
        return Outcome.applied();
    }
}
