// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Books;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.Backend;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Guards against this failure: connections grew with tenants × nodes. The system property {@code fanout.tenants} says how many there are: 500 in the
 * full form.
 */
@FanoutTest
@Tag("long")
class ConnectionsTest {

    private static final int TENANTS = Integer.getInteger("fanout.tenants", 100);
    private static final int CHILDREN_OF_EACH = 5;
    /** A stream takes 108 children, so the tenants share 25. */
    private static final int TENANTS_PER_STREAM = 20;

    private static final int POOL = 10;
    /** The heartbeat's and the listener's. */
    private static final int BESIDE = 2;

    private final TestDatabase database;
    private final AtomicInteger told = new AtomicInteger();

    ConnectionsTest(TestDatabase database) {
        this.database = database;
    }

    @Test
    void one_tenant_and_hundreds_with_five_children_each_take_the_same_connections() throws Exception {
        assertThat(mostConnections(1)).isLessThanOrEqualTo(POOL + BESIDE);
        assertThat(mostConnections(TENANTS)).isLessThanOrEqualTo(POOL + BESIDE);
    }

    private int mostConnections(int tenants) throws Exception {
        database.reset();
        told.set(0);
        try (HikariDataSource pool = database.pool(POOL);
                Fanout<Connection> fanout = engine(pool, tenants)) {
            List<Append> batch = IntStream.range(0, tenants)
                    .mapToObj(tenant -> Append.to(new EntityRef("tenant-" + tenant, "asset", "one"))
                            .eventJson("asset.renamed", "{}")
                            .publish(streamOf(tenant)))
                    .toList();
            fanout.inTransaction(tx -> fanout.append(tx, batch));
            fanout.start();
            int expected = tenants * Math.min(tenants, TENANTS_PER_STREAM) * CHILDREN_OF_EACH;
            int most = 0;
            while (told.get() < expected) {
                int seen = told.get();
                Awaitility.await().atMost(Engines.PATIENCE).until(() -> told.get() > seen);
                most = Math.max(most, lasting());
            }
            new Books(database).awaitDrained();
            return Math.max(most, lasting());
        }
    }

    /** The test's own connections may still be on their way out, and are gone at a second look. */
    private int lasting() {
        Set<Integer> pids = database.backends().stream().map(Backend::pid).collect(Collectors.toSet());
        return (int) database.backends().stream()
                .filter(one -> pids.contains(one.pid()))
                .count();
    }

    private static String streamOf(int tenant) {
        return "stream-" + tenant / TENANTS_PER_STREAM;
    }

    private Fanout<Connection> engine(HikariDataSource pool, int tenants) {
        FanoutBuilder<Connection> builder =
                Fanout.builder(PostgresStore.of(pool)).settings(Engines.BRISK);
        for (int tenant = 0; tenant < tenants; tenant++) {
            if (tenant % TENANTS_PER_STREAM == 0) {
                builder.stream(streamOf(tenant), stream -> stream);
            }
            for (int i = 0; i < CHILDREN_OF_EACH; i++) {
                String stream = streamOf(tenant);
                builder.child(
                        "tenant-" + tenant + "-" + i,
                        child -> child.of(stream)
                                .projection(event -> {
                                    told.incrementAndGet();
                                    return Outcome.applied();
                                })
                                .fromBeginning());
            }
        }
        return builder.build();
    }
}
