// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import static com.example.support.Applications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.Queue;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs the webhook recipe with the table of its page. */
@FanoutTest
@Tag("long")
class EndpointTableTest {

    private SpringApplicationBuilder recipe;

    @BeforeEach
    void createTable(TestDatabase database) {
        database.reset();
        database.execute(Applications.block("recipes/send-webhooks.md", "sql"));
        recipe = Applications.of(database, OrderWebhooks.class, Webhooks.class, EndpointTable.class);
    }

    @Test
    void the_pages_beans_start_unchanged() {
        // No endpoint exists, so this client calls nothing.
        try (var application = recipe.sources(WebhookClient.class).run()) {
            assertThat(application.getBean(Webhooks.class).client()).isSameAs(application.getBean(WebhookClient.class));
        }
    }

    @Test
    void a_410_removes_only_that_endpoint_and_ends_its_calls(TestDatabase database) throws IOException {
        recipe.initializers(
                (GenericApplicationContext context) -> context.registerBean(WebhookClient.class, Loopback::client));
        try (Receiver receiver = new Receiver();
                var application = recipe.run()) {
            Fanout<?> fanout = application.getBean(Fanout.class);
            Queue webhooks = fanout.queue("webhooks");
            for (String name : List.of("old", "new")) {
                String url = receiver.url(name).toString();
                application
                        .getBean(JdbcTemplate.class)
                        .update("insert into endpoint values ('acme', ?, ?, ?)", name, url, receiver.secret(name));
                webhooks.register(InstanceSpec.of("acme", name));
            }
            receiver.answer("old", 410);

            Applications.publish(application, placed("1"), placed("1"), placed("2"));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(database.column("select instance from endpoint"))
                            .containsExactly("new"));
            Applications.publish(application, placed("3"));
            Drained.await(fanout, PATIENCE);

            // A drained queue has stored the item, which its consumer may not have sent yet.
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(receiver.accepted("new")).hasSize(4));
            assertThat(receiver.calls("old")).hasSize(1);
            assertThat(webhooks.status("acme", "old")).isEmpty();
            assertThat(webhooks.allDead(10)).isEmpty();
            assertThat(fanout.status().problems()).isEmpty();
        }
    }

    private static Placed placed(String id) {
        return new Placed(id, "acme", "ada@customer.test", 1);
    }
}
