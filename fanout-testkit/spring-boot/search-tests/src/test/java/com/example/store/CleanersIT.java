// SPDX-License-Identifier: Apache-2.0
package com.example.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.testkit.spring.AutoConfigureFanout;
import dev.fanout.testkit.spring.FanoutTester;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.elasticsearch.core.ElasticsearchOperations;
import org.springframework.data.elasticsearch.core.mapping.IndexCoordinates;
import org.springframework.data.elasticsearch.core.query.IndexQueryBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.annotation.DirtiesContext;

/** Tests on the database of {@code spring.datasource}, which {@link StoreTest} runs. None of them cleans up after itself. */
@SpringBootTest(properties = "fanout.index-prefix=it-")
@DirtiesContext
class CleanersIT {

    @Autowired
    FanoutTester fanout;

    @Autowired
    Fanout<?> engine;

    @Autowired
    JdbcTemplate jdbc;

    @Autowired
    Store.Products products;

    @Test
    void finds_its_own_row_after_each_cleaner(@Autowired ElasticsearchOperations search) {
        Runnable truncate = () -> jdbc.execute("truncate product");
        Runnable truncateAll = () -> jdbc.execute(jdbc.queryForObject(
                "select 'truncate ' || string_agg(relid::regclass::text, ', ') from pg_stat_user_tables",
                String.class));
        List<Runnable> cleaners = List.of(
                () -> jdbc.execute("delete from product"),
                () -> fanout.reset(truncate::run),
                truncate,
                () -> fanout.reset(truncateAll::run),
                () -> fanout.reset(() -> jdbc.execute("drop schema public cascade; create schema public;"
                        + new ClassPathResource("schema.sql").getContentAsString(UTF_8))),
                () -> fanout.reset(() -> {
                    truncate.run();
                    search.indexOps(IndexCoordinates.of("it-products.g0")).delete();
                }),
                () -> {
                    engine.stop(
                            Duration.ofMinutes(1)); // a running engine can deadlock with the truncation of its tables
                    truncateAll.run();
                    engine.start();
                });
        long id = 0;
        for (Runnable cleaner : cleaners) {
            cleaner.run();
            fanout.awaitCaughtUp();
            assertThat(products.findByName("cup2go")).isEmpty();
            jdbc.update("insert into product values (?, 'Cup2go')", ++id);
            fanout.awaitCaughtUp();
            assertThat(products.findByName("cup2go")).map(Store.Product::id).containsExactly(id);
        }
    }

    @Test
    void finds_the_tables_rows_with_a_new_analyzer() {
        jdbc.update("insert into product values (100, 'Cup4two')");
        fanout.awaitCaughtUp();
        assertThat(products.findByName("cup"))
                .map(Store.Product::id)
                .containsExactlyInAnyOrderElementsOf(jdbc.queryForList("select id from product", Long.class));
    }

    @Test
    void keeps_a_fixture_that_it_has_indexed_itself(@Autowired ElasticsearchOperations search) {
        search.index(
                new IndexQueryBuilder()
                        .withId("50")
                        .withSource("{\"id\": 50, \"name\": \"Mug\"}")
                        .build(),
                IndexCoordinates.of("it-products"));
        jdbc.update("insert into product values (51, 'Mug')");
        fanout.awaitCaughtUp();
        assertThat(products.findByName("mug")).map(Store.Product::id).containsExactlyInAnyOrder(50L, 51L);
        assertThat(products.findByName("cup")).isEmpty();
    }

    @AutoConfigureFanout
    static class NewDatabase extends CleanersIT {}
}
