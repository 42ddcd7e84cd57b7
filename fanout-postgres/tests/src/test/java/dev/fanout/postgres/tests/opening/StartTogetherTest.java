// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.opening;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Shop;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.contract.StoreRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Guards against this failure: eight replicas started on an empty schema, and all but one failed. */
@FanoutTest
@Tag("long")
class StartTogetherTest {

    private static final int STORES = 8;

    @Test
    void eight_stores_that_open_at_once_on_an_empty_database_find_the_same(TestDatabase database) throws Exception {
        database.execute("drop schema fanout cascade");
        List<Layout> layouts = startTogether(database, "fanout");

        assertThat(layouts).hasSize(STORES).containsOnly(layouts.get(0));
        assertThat(database.number("select count(*) - count(distinct script) from fanout.flyway_schema_history"))
                .as("migrations run once")
                .isZero();
        assertThat(database.number("select count(*) from fanout.cursor"))
                .as("one cursor for each partition of the child's stream")
                .isEqualTo(4);
    }

    @Test
    void two_services_share_a_database_in_schemas_of_their_own(TestDatabase database) throws Exception {
        List<Layout> orders = startTogether(database, "order"); // a reserved word is as good as any
        List<Layout> stock = startTogether(database, "stock");

        assertThat(orders).containsOnly(orders.get(0));
        assertThat(stock).containsOnly(stock.get(0));
        assertThat(database.number("select count(*) from \"order\".stream")).isEqualTo(2);
        assertThat(database.number("select count(*) from stock.stream")).isEqualTo(2);
    }

    private static List<Layout> startTogether(TestDatabase database, String schema) throws Exception {
        CyclicBarrier start = new CyclicBarrier(STORES);
        ExecutorService threads = Executors.newFixedThreadPool(STORES);
        try {
            List<Callable<Layout>> all = new ArrayList<>();
            for (int i = 0; i < STORES; i++) {
                Declaration declaration = declaration("epoch-" + i);
                all.add(() -> {
                    try (PostgresStore store = PostgresStore.builder(database.pool(2))
                            .schema(schema)
                            .build()) {
                        start.await();
                        return Storage.of(store).lifecycle().open(declaration);
                    }
                });
            }
            List<Layout> layouts = new ArrayList<>();
            for (Future<Layout> each : threads.invokeAll(all)) {
                layouts.add(each.get());
            }
            return layouts;
        } finally {
            threads.shutdownNow();
        }
    }

    private static Declaration declaration(String epoch) {
        return new Declaration(
                List.of(Shop.ASSETS, StreamSpec.named("audit")),
                List.of(StoreRecords.child("asset-search", "assets", "PLAIN", false, epoch)),
                Shop.CODEC,
                Settings.defaults());
    }
}
