// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Services.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Baseline;
import dev.fanout.Rebuild;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.handlers.Services.Confirm;
import dev.fanout.spring.boot.internal.handlers.Services.Customer;
import dev.fanout.spring.boot.internal.handlers.Services.Greet;
import dev.fanout.spring.boot.internal.handlers.Services.Order;
import dev.fanout.spring.boot.internal.handlers.Services.Service;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the rebuild of a new handler whose two entity types had separate streams, and that reads a declared stream for both. */
@FanoutTest
@Tag("long")
class AddedHandlerRebuildTest {

    @FanoutEvent(type = "order.imported", entity = "order", id = "id")
    record ImportedOrder(String id) {}

    static class Report extends Services.Audit {
        @FanoutHandler(value = "audit", fromBeginning = true)
        void onImport(ImportedOrder event) {
            received.add(new Order(event.id()));
        }

        @OnReset("audit")
        void reset() {
            received.clear();
        }
    }

    @Test
    void the_rebuild_is_reported_until_the_added_type_is_imported(TestDatabase database) throws Exception {
        try (Services services = new Services(database)) {
            Service old =
                    services.start("shop", List.of(Greet.class, Confirm.class), "fanout.streams.customer.history=all");
            old.publish(List.of(new Customer("c"), new Order("o")));
            eventually().until(() -> old.fanout().status().isDrained());
            services.stop(old);
            Service shop = services.start(
                    "shop",
                    List.of(Greet.class, Confirm.class, Report.class),
                    "fanout.streams.customer.entities=customer,order");

            assertThat(rebuild(shop).cause().orElse("")).contains("[order.changed]");
            eventually()
                    .untilAsserted(() -> assertThat(shop.problems())
                            .extracting(Problem::kind)
                            .contains("rebuild_incomplete"));

            Baseline.Row row =
                    new Baseline.Row("o", Append.to("order", "o").event("order.imported", new ImportedOrder("o")));
            shop.fanout()
                    .rebuilds()
                    .importBaseline(
                            "orders", (tx, after, limit) -> after == null ? List.of(row) : List.of(), progress -> {});

            assertThat(rebuild(shop).cause()).isEmpty();
            eventually().untilAsserted(() -> {
                assertThat(shop.received(Report.class)).containsOnly(new Customer("c"), new Order("o"));
                assertThat(shop.problems()).extracting(Problem::kind).doesNotContain("rebuild_incomplete");
            });
        }
    }

    private static Rebuild rebuild(Service shop) {
        shop.fanout().rebuilds().start("audit");
        Rebuild result = shop.fanout()
                .rebuilds()
                .await("audit", Applications.TIMEOUT, progress -> {})
                .orElseThrow();
        assertThat(result.state()).isEqualTo(Rebuild.State.DONE);
        return result;
    }
}
