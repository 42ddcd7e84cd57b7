// SPDX-License-Identifier: Apache-2.0
package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.TestDatabase;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;

/** Runs the examples of handlers.md. */
@TestPropertySource(
        properties = {
            "fanout.streams.orders.entities=order",
            "spring.sql.init.mode=always",
            "spring.sql.init.schema-locations=classpath:com/example/orders/schema.sql"
        })
@SpringBootTest
@AutoConfigureFanout
@DirtiesContext
class OrderViewTest {
    @Autowired
    Orders orders;

    @Autowired
    Mailer mailer;

    @Autowired
    FanoutTester fanout;

    @Test
    void orders_reach_the_view_and_the_mailer(@Autowired TestDatabase database) {
        orders.place("1", "ada");
        orders.place("2", "ben");
        orders.cancel("1");

        fanout.awaitCaughtUp(); // up to 30 s
        fanout.awaitQueueEmpty("emails", Duration.ofSeconds(30));

        assertThat(database.column("select id from order_view")).containsExactly("2");
        assertThat(mailer.recipients).containsExactlyInAnyOrder("ada", "ben");
    }
}
