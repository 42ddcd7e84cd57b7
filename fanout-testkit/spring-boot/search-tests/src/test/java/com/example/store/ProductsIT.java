// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;

/** The application's own tests, which {@link StoreTest} runs. */
@SpringBootTest(properties = "fanout.index-prefix=test-")
@AutoConfigureFanout
@DirtiesContext
class ProductsIT {

    @Autowired
    FanoutTester fanout;

    @Autowired
    JdbcTemplate jdbc;

    @Autowired
    Store.Products products;

    @BeforeEach
    void reset() {
        fanout.reset(() -> jdbc.execute("truncate product"));
    }

    @Test
    void finds_a_red_cup() {
        assertFoundAlone(new Store.Product(1L, "Red cup", "Acme", null));
    }

    @Test
    void finds_a_blue_cup() {
        assertFoundAlone(new Store.Product(7L, "Blue cup", "Acme", null));
    }

    private void assertFoundAlone(Store.Product product) {
        assertThat(products.findByName("cup")).isEmpty();
        jdbc.update("insert into product values (?, ?, ?)", product.id(), product.name(), product.brand());
        fanout.awaitCaughtUp();

        assertThat(products.findByName("cup")).containsExactly(product);
    }

    @SpringBootTest(properties = "fanout.index-prefix=test-${random.uuid}-")
    static class RandomPrefix extends ProductsIT {}

    @SpringBootTest(properties = "fanout.index-prefix=")
    static class WithoutPrefix extends ProductsIT {}
}
