// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.tenants;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.DeliveryContext;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The context of a tenant with a backlog cannot be opened, and ten healthy tenants share its partition. */
@FanoutTest
@Tag("long")
class BrokenTenantTest {

    private static final int BACKLOG = 6_000;
    private static final int HEALTHY_EVENTS = 45;
    private static final int CALLS_BEFORE_BACKOFF = 65;

    /** Even the first pause then outlasts the test, so an event that waits for the back-off is never applied. */
    private static final Duration BACKOFF = Duration.ofDays(100);

    private final AtomicInteger failures = new AtomicInteger();
    private final CountDownLatch backsOff = new CountDownLatch(CALLS_BEFORE_BACKOFF);

    private final DeliveryContext context = new DeliveryContext() {
        @Override
        public AutoCloseable open(String tenant) {
            if (tenant.equals("broken")) {
                failures.incrementAndGet();
                backsOff.countDown();
                throw new IllegalStateException("the tenant has no schema");
            }
            return () -> {};
        }

        @Override
        public AutoCloseable openForReset() {
            return () -> {};
        }
    };

    @Test
    void healthy_tenants_wait_for_neither_its_backlog_nor_its_backoff(TestDatabase database) throws Exception {
        database.reset();
        try (HikariDataSource pool = database.pool(6);
                Fanout<Connection> fanout = Engines.on(pool)
                        .settings(Settings.defaults().retryBackoffCap(BACKOFF).retryBackoff(BACKOFF))
                        .deliveryContext(context)
                        .child(
                                "told",
                                child -> child.of(Engines.STREAM).transactional((event, tx) -> Outcome.applied()))
                        .build()) {
            fanout.start();
            append(fanout, "broken", BACKLOG);
            assertThat(backsOff.await(Engines.PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();

            for (int i = 0; i < HEALTHY_EVENTS; i++) {
                Appended healthy = append(fanout, "healthy-" + i % 10, 1);
                assertThat(fanout.awaitApplied("told", healthy, Engines.PATIENCE))
                        .as("event %d, after %d failed calls", i, failures.get())
                        .isEqualTo(Applied.APPLIED);
            }
        }
    }

    private static Appended append(Fanout<Connection> fanout, String tenant, int events) throws Exception {
        List<Append> batch = IntStream.range(0, events)
                .mapToObj(i ->
                        Append.to(new EntityRef(tenant, "asset", "asset-" + i)).eventJson("asset.renamed", "{}"))
                .toList();
        return fanout.inTransaction(tx -> fanout.append(tx, batch)).get(0);
    }
}
