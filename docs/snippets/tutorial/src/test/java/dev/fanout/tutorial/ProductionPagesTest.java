// SPDX-License-Identifier: Apache-2.0
package dev.fanout.tutorial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Fanout;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs what the manual says about workers, error reports, a first queue and removing fanout. */
@Tag("long")
@FanoutTest
@ExtendWith(OutputCaptureExtension.class)
class ProductionPagesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private TestDatabase database;

    @BeforeEach
    void prepare(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    @Test
    void a_worker_handles_what_a_web_instance_has_published() {
        try (var web = start(true, Mails.class, Invoices.class)) {
            publish(web, new Placed("1"));

            try (var worker = start(false, Mails.class, Invoices.class)) {
                await().atMost(TIMEOUT)
                        .untilAsserted(() ->
                                assertThat(worker.getBean(Mails.class).sent).containsExactly("1"));
                publish(web, new Placed("2"));
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(worker.getBean(Invoices.class).issued)
                                .contains("2"));
            }
            assertThat(web.getBean(Mails.class).sent).isEmpty();
            assertThat(web.getBean(Invoices.class).issued).isEmpty();
        }
    }

    @Test
    void the_listener_logs_an_event_that_gets_no_retry(CapturedOutput log) throws ClassNotFoundException {
        try (var shop = start(false, Mails.class, Class.forName("com.example.shop.ErrorReports"))) {
            publish(shop, new Placed("invalid"));

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(log.getOut())
                            .containsPattern("ERROR.*emails gave up on event \\S+\\s+\\S+Exception: no address"));
        }
    }

    @Test
    void the_removal_drops_the_triggers_of_its_schema_and_keeps_the_rows() throws IOException {
        database.execute("create table product (id int primary key, name text); insert into product values (1, 'Cup')");
        installTriggers("other");
        String triggers = "select tgname from pg_trigger where tgrelid = 'product'::regclass order by 1";
        List<String> others = database.column(triggers);
        installTriggers("fanout");
        assertThat(database.column(triggers)).hasSizeGreaterThan(others.size());

        List<Block> blocks = Block.of("../reference/upgrading.md");
        database.execute(blocks.get(blocks.size() - 1).text());

        assertThat(database.column(triggers)).isNotEmpty().isEqualTo(others);
        assertThat(database.column("select nspname from pg_namespace")).doesNotContain("fanout");
        assertThat(database.column("update product set name = name || 's' returning name"))
                .containsExactly("Cups");
    }

    private void installTriggers(String schema) {
        var builder = Fanout.builder(
                PostgresStore.builder(database.pool(4)).schema(schema).build());
        DocumentStream products = Documents.of("product")
                .query("select id, jsonb_build_object('name', name) as document from product")
                .schema(schema)
                .installTriggers()
                .declare(builder);
        try (var fanout = builder.build()) {
            products.open(fanout);
        }
    }

    private ConfigurableApplicationContext start(boolean appendOnly, Class<?>... beans) {
        return new SpringApplicationBuilder(Application.class)
                .sources(beans)
                .run(
                        "--spring.config.name=none",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password(),
                        "--fanout.append-only=" + appendOnly);
    }

    private static void publish(ConfigurableApplicationContext context, Placed order) {
        context.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> context.publishEvent(order));
    }

    @EnableAutoConfiguration
    static class Application {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    static class Mails {

        final List<String> sent = new CopyOnWriteArrayList<>();

        @FanoutHandler(value = "emails", noRetryOn = IllegalArgumentException.class)
        void confirm(Placed order) {
            if (order.id().equals("invalid")) {
                throw new IllegalArgumentException("no address");
            }
            sent.add(order.id());
        }
    }

    /** Has the annotation of choosing.md. */
    static class Invoices {

        final List<String> issued = new CopyOnWriteArrayList<>();

        @FanoutConsumer("invoices")
        void issue(Placed order) {
            issued.add(order.id());
        }
    }
}
