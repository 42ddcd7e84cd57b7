// SPDX-License-Identifier: Apache-2.0
package com.example.modulith;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.Externalized;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs an application that has followed both recipes to their end. */
@FanoutTest
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ModulithRecipesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String RECIPE = "docs/recipes/externalize-modulith-events.md";
    private static final List<Object> received = new CopyOnWriteArrayList<>();

    @Externalized("order-events::#{#this.orderId()}")
    public record OrderChanged(String orderId) {}

    @Externalized("audit-events::checkout")
    public record CheckedOut(String orderId) {}

    @FanoutEvent(type = "order.completed", entity = "order", id = "orderId")
    record OrderCompleted(String orderId) {}

    record Mailed(String orderId) {}

    record Invoiced(String orderId) {}

    @EnableAutoConfiguration
    static class Application {
        private final ApplicationEventPublisher publisher;

        Application(ApplicationEventPublisher publisher) {
            this.publisher = publisher;
        }

        @FanoutHandler("mail")
        void mail(OrderCompleted order) {
            publisher.publishEvent(new Mailed(order.orderId()));
            received.add(order);
        }

        @FanoutHandler("invoice")
        @Transactional
        void invoice(OrderCompleted order) {
            publisher.publishEvent(new Invoiced(order.orderId()));
        }
    }

    static class RemainingListeners {
        @ApplicationModuleListener
        void skipped(Mailed event) {
            received.add(event);
        }

        @TransactionalEventListener(fallbackExecution = true)
        void withFallback(Mailed event) {}

        @ApplicationModuleListener
        void called(Invoiced event) {
            received.add(event);
        }
    }

    private ConfigurableApplicationContext context;

    @BeforeAll
    void start(TestDatabase database) throws IOException {
        String[] properties = Pattern.compile("```properties\n(.*?)```", Pattern.DOTALL)
                .matcher(read(RECIPE))
                .results()
                .flatMap(block -> block.group(1).lines())
                .toArray(String[]::new);
        context = new SpringApplicationBuilder(Application.class, Externalization.class, RemainingListeners.class)
                .properties(properties)
                .run(
                        "--test.modulith=true",
                        "--spring.main.web-application-type=none",
                        "--spring.datasource.url=" + database.jdbcUrl(),
                        "--spring.datasource.username=" + database.user(),
                        "--spring.datasource.password=" + database.password());
    }

    @AfterAll
    void stop() {
        context.close();
    }

    private void publish(Object event) {
        context.getBean(TransactionTemplate.class).executeWithoutResult(status -> context.publishEvent(event));
    }

    @Test
    void a_constant_routing_key_makes_no_transaction_wait_for_another(TestDatabase database) {
        context.getBean(TransactionTemplate.class).executeWithoutResult(open -> {
            context.publishEvent(new CheckedOut("1"));
            CompletableFuture.runAsync(() -> publish(new CheckedOut("2")), task -> new Thread(task).start())
                    .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        });

        assertThat(database.column("select id from fanout.entity where type = 'audit-events'"))
                .hasSize(2)
                .allSatisfy(id -> assertThat(id).asString().startsWith("checkout@"));
    }

    @Test
    void events_with_a_computed_key_belong_to_one_entity(TestDatabase database) {
        publish(new OrderChanged("7"));
        publish(new OrderChanged("7"));

        assertThat(database.column("select id || ' ' || version from fanout.entity where type = 'order-events'"))
                .containsExactly("7 2");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void a_listener_that_misses_a_handlers_event_for_lack_of_a_transaction_is_reported_once(CapturedOutput output) {
        publish(new OrderCompleted("1"));
        publish(new OrderCompleted("2"));

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(received)
                        .containsExactlyInAnyOrder(
                                new OrderCompleted("1"),
                                new OrderCompleted("2"),
                                new Invoiced("1"),
                                new Invoiced("2")));
        assertThat(output.getOut())
                .containsOnlyOnce("is not called")
                .contains("method skipped(Mailed) is not called", "Add @Transactional to that handler");
    }

    @Test
    void the_class_under_test_is_that_of_the_recipe() throws IOException {
        String source =
                read("fanout-postgres/spring-boot-starter/src/test/java/com/example/modulith/Externalization.java");

        assertThat(read(RECIPE)).contains(source.substring(source.indexOf("@Component")));
    }

    private static String read(String path) throws IOException {
        return Files.readString(Path.of("../..", path));
    }
}
