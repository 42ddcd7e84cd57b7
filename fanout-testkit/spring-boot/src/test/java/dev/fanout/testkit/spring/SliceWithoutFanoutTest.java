// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutEvent;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.autoconfigure.json.JsonTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.event.ApplicationEvents;
import org.springframework.test.context.event.RecordApplicationEvents;

@JsonTest
@RecordApplicationEvents
class SliceWithoutFanoutTest {

    @Configuration
    static class Application {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    @Test
    void a_slice_without_a_data_source_may_publish(
            @Autowired ApplicationContext context, @Autowired ApplicationEvents events) {
        context.publishEvent(new Paid("1"));

        assertThat(events.stream(Paid.class)).containsExactly(new Paid("1"));
    }
}
