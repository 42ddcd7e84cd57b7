// SPDX-License-Identifier: Apache-2.0
package com.example.totals;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the manual's list handler with {@link FanoutTester}. */
@Tag("long")
@SpringBootTest(
        classes = TotalsTest.Application.class,
        webEnvironment = SpringBootTest.WebEnvironment.NONE,
        properties = "spring.datasource.hikari.data-source-properties.reWriteBatchedInserts=true")
@AutoConfigureFanout
@DirtiesContext
@ExtendWith(OutputCaptureExtension.class)
class TotalsTest {

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Totals.class)
    static class Application {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "orderId")
    record OrderPlaced(int orderId, String customer, long cents) {}

    static class Totals {
        @Autowired
        JdbcTemplate jdbc;

        // snippet: spring-list-handler
        @FanoutHandler("totals")
        @Transactional
        public void add(List<OrderPlaced> orders) {
            Map<String, Long> sums = new TreeMap<>(); // one row per customer
            orders.forEach(order -> sums.merge(order.customer(), order.cents(), Long::sum));
            jdbc.batchUpdate(
                    "insert into total values (?, ?) on conflict (customer)"
                            + " do update set cents = total.cents + excluded.cents",
                    sums.entrySet().stream()
                            .map(sum -> new Object[] {sum.getKey(), sum.getValue()})
                            .toList());
        }
        // end
    }

    @Test
    void the_tester_waits_for_a_list_handler(
            @Autowired FanoutTester fanout,
            @Autowired JdbcTemplate jdbc,
            @Autowired TransactionTemplate transaction,
            @Autowired ApplicationEventPublisher publisher,
            CapturedOutput log) {
        jdbc.execute("create table total (customer text primary key, cents bigint)");
        transaction.executeWithoutResult(status -> IntStream.range(0, 300)
                .forEach(no -> publisher.publishEvent(new OrderPlaced(no, no % 3 == 0 ? "ada" : "ben", 10))));

        fanout.awaitCaughtUp();

        assertThat(jdbc.queryForList("select cents from total order by customer", Long.class))
                .containsExactly(1_000L, 2_000L);
        assertThat(log.getAll()).doesNotContain("a list of later events failed");
    }
}
