// SPDX-License-Identifier: Apache-2.0
package com.example.orders;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.spring.boot.CommittedAppends;
import dev.fanout.testkit.spring.AutoConfigureRecordingAppender;
import dev.fanout.testkit.spring.RecordingEventAppender;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.jdbc.Sql;
import org.springframework.test.context.transaction.TestTransaction;

@Tag("long")
@Sql("schema.sql")
@DataJpaTest(properties = "spring.application.name=commits") // a database of its own
@Import(Orders.class)
@AutoConfigureRecordingAppender
@DirtiesContext
class RecordedAppendsTest {
    @Test
    void recorded_events_are_not_collected(@Autowired Orders orders, @Autowired RecordingEventAppender events) {
        try (var committed = CommittedAppends.collect()) {
            orders.place("collected", "ada");
            orders.cancel("collected");
            TestTransaction.flagForCommit();
            TestTransaction.end();

            events.assertAppended(EntityRef.of("order", "collected"), "order.placed", "order.cancelled");
            assertThat(committed.list()).isEmpty();
        }
    }
}
