// SPDX-License-Identifier: Apache-2.0
package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.testkit.spring.AutoConfigureRecordingAppender;
import dev.fanout.testkit.spring.RecordingEventAppender;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.jdbc.Sql;

@Tag("long")
@Sql("schema.sql")
@DirtiesContext
// snippet: spring-recorder
@DataJpaTest // on H2
@Import(Orders.class)
@AutoConfigureRecordingAppender
class OrdersRecordingTest {
    @Test
    void records_appended_and_published_events(@Autowired Orders orders, @Autowired RecordingEventAppender events) {
        orders.place("1", "ada");
        orders.cancel("1");

        events.assertAppended(EntityRef.of("order", "1"), "order.placed", "order.cancelled");
        assertThat(events.payloads("order.placed", Orders.OrderPlaced.class))
                .containsExactly(new Orders.OrderPlaced("ada"));
    }
}
// end
