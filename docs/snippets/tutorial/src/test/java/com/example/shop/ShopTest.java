// SPDX-License-Identifier: Apache-2.0
// snippet: shop-ShopTest
package com.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.verify;

import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mail.SimpleMailMessage;
import org.springframework.mail.javamail.JavaMailSender;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

@SpringBootTest(properties = "fanout.index-prefix=test-")
@AutoConfigureFanout
class ShopTest {
    @Autowired
    Orders orders;

    @Autowired
    FanoutTester fanout;

    @MockitoBean
    JavaMailSender sender;

    @AfterEach
    void clean(@Autowired JdbcTemplate jdbc) {
        fanout.reset(() -> jdbc.execute("truncate orders, customer_total, brand, product, product_index"));
    }

    @Test
    void an_order_is_counted_and_confirmed(@Autowired CustomerTotals totals) {
        orders.place(new Orders.Placed("1", "ada@example.com", "teapot", 2500));

        fanout.awaitCaughtUp();
        assertThat(totals.totals()).contains(Map.of("email", "ada@example.com", "cents", 2500L));
        verify(sender).send(any(SimpleMailMessage.class));
    }
}
// end
