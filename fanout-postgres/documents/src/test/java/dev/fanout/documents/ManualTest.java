// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** Runs the examples of docs/reference/documents.md. */
@FanoutTest
class ManualTest {

    @Test
    void the_examples_work(TestDatabase database) {
        Shop.create(database, 3);
        DataSource dataSource = database.pool(4);
        Map<String, String> index = new ConcurrentHashMap<>();
        Projection sink = event -> {
            index.put(event.entity().id(), event.payload().json());
            return Outcome.applied();
        };
        // snippet: documents
        String query = """
                select p.id, jsonb_build_object('name', p.name, 'brand', b.name,
                           'tags', (select jsonb_agg(t.name order by t.name)
                                      from product_tag pt join tag t on t.id = pt.tag_id
                                     where pt.product_id = p.id)) as document
                  from product p left join brand b on b.id = p.brand_id
                """;
        Documents definition = Documents.of("product").query(query).installTriggers();

        FanoutBuilder<Connection> builder = Fanout.builder(PostgresStore.of(dataSource));
        DocumentStream products = definition.declare(builder);
        builder.child("search", c -> c.of("product").selfGated(sink).latestOnly());
        Fanout<Connection> fanout = builder.build();
        products.open(fanout); // checks the definition, and installs the triggers
        fanout.start();
        // end
        try (fanout) {
            Node.eventually(() -> assertThat(index).hasSize(3));
            database.execute("update brand set name = 'renamed'");
            // snippet: documents-await
            Applied all = products.awaitApplied("search", Duration.ofSeconds(30));
            Applied one = products.awaitApplied("search", 2, Duration.ofSeconds(30)); // only this document
            // end
            assertThat(List.of(all, one)).containsOnly(Applied.APPLIED);
            assertThat(index.values()).allMatch(json -> json.contains("renamed"));

            database.execute("update tag set name = 'retagged' || id");
            assertThat(products.awaitApplied("search", Duration.ofSeconds(30))).isEqualTo(Applied.APPLIED);
            assertThat(index.values()).anyMatch(json -> json.contains("retagged"));
        }
    }
}
