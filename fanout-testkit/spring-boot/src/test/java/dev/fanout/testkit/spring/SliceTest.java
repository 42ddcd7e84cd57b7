// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;

@Tag("long")
@DataJpaTest(properties = "fanout.streams.orders.entities=order")
@AutoConfigureFanout
@DirtiesContext
class SliceTest {

    @Configuration
    @AutoConfigurationPackage
    static class Application {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    @Test
    void aSliceAppendsToPostgres(@Autowired ApplicationContext context, @Autowired JdbcTemplate jdbc) {
        context.getBean(EventAppender.class).append(Append.to("order", "1").eventJson("order.placed", "{}"));
        context.publishEvent(new Paid("1"));

        assertThat(jdbc.queryForList("select type from fanout.event order by version", String.class))
                .containsExactly("order.placed", "order.paid");
    }
}
