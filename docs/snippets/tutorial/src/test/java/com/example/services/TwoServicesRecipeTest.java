// SPDX-License-Identifier: Apache-2.0
package com.example.services;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.services.billing.Invoices;
import com.example.services.shop.OrderPlaced;
import com.example.services.shop.Shop;
import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

/** Runs two applications that share a database and no class. */
@FanoutTest
@Tag("long")
class TwoServicesRecipeTest {

    @Test
    void billing_receives_the_shops_events_also_those_that_were_published_while_it_was_down(TestDatabase database) {
        database.reset();
        database.execute("create table invoice (id text, cents bigint)");

        try (var shop = Applications.of(database, Shop.class).run("--spring.application.name=shop")) {
            try (var billing = startBilling(database)) {
                publish(shop, new OrderPlaced("7", "ada@example.com", 700));
                Drained.await(billing.getBean(Fanout.class), PATIENCE);
            }
            publish(shop, new OrderPlaced("8", "bob@example.com", 800));

            try (var billing = startBilling(database)) {
                Drained.await(billing.getBean(Fanout.class), PATIENCE);
                assertThat(database.column("select id || ':' || cents from invoice order by id"))
                        .containsExactly("7:700", "8:800");
            }
        }
    }

    private static ConfigurableApplicationContext startBilling(TestDatabase database) {
        return Applications.of(database, Invoices.class)
                .properties(Applications.properties("recipes/share-a-database.md"))
                .run();
    }
}
