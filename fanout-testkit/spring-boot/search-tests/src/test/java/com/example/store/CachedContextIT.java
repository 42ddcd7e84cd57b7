// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.data.elasticsearch.core.ElasticsearchOperations;
import org.springframework.data.elasticsearch.core.mapping.IndexCoordinates;
import org.springframework.data.elasticsearch.core.query.IndexQueryBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;

/** {@link StoreTest} runs these in one cached context, and between them a test with another database and the same index. */
@SpringBootTest(properties = {"fanout.index-prefix=test-", "spring.application.name=cached"})
@AutoConfigureFanout
class CachedContextIT {

    @Autowired
    FanoutTester fanout;

    @Autowired
    Store.Products products;

    @Test
    void finds_a_new_row(@Autowired JdbcTemplate jdbc) {
        jdbc.update("insert into product values (20, 'Green cup')");
        fanout.awaitCaughtUp();
        assertThat(products.findByName("cup")).map(Store.Product::id).containsExactly(20L);
    }

    @Test
    @DirtiesContext
    void finds_the_earlier_row_and_keeps_a_fixture(@Autowired ElasticsearchOperations search) {
        assertThat(products.findByName("cup")).map(Store.Product::id).containsExactly(20L);
        search.index(
                new IndexQueryBuilder()
                        .withId("21")
                        .withSource("{\"id\": 21, \"name\": \"Cup\"}")
                        .build(),
                IndexCoordinates.of("test-products"));
        fanout.awaitCaughtUp();
        assertThat(products.findByName("cup")).map(Store.Product::id).containsExactlyInAnyOrder(20L, 21L);
    }
}
