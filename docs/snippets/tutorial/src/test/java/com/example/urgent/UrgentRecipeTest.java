// SPDX-License-Identifier: Apache-2.0
package com.example.urgent;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.EventAppender;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs the recipe for urgent events, each time beside an event that lacks the recipe's remedy. */
@FanoutTest
@Tag("long")
class UrgentRecipeTest {

    private static final String[] LANE = Applications.properties("recipes/let-urgent-events-pass.md");

    @FanoutEvent(type = "subscriber.welcomed", entity = "subscriber", id = "email")
    record Welcomed(String email) {}

    @FanoutEvent(type = "alert.raised", entity = "alert", id = "email")
    record Alerted(String email) {}

    static class OtherMails {
        private final Mails.Mailer mailer;

        OtherMails(Mails.Mailer mailer) {
            this.mailer = mailer;
        }

        @FanoutHandler("bulk-mail")
        void withTheBulkHandlersName(Welcomed event) {
            mailer.send("welcome", event.email());
        }

        @FanoutHandler("alerts")
        void inTheBulkLane(Alerted event) {
            mailer.send("alert", event.email());
        }
    }

    private final CompletableFuture<Void> newslettersMayGo = new CompletableFuture<>();
    private final List<String> sent = new CopyOnWriteArrayList<>();
    private TestDatabase database;

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    @Test
    void only_a_handler_with_its_own_name_passes_a_backlog() {
        try (var application = application().run()) {
            try {
                publish(
                        application,
                        IntStream.range(0, 200)
                                .mapToObj(i -> new Mails.NewsletterDue("reader-" + i))
                                .toArray());
                publish(application, new Welcomed("ada"));
                publish(application, new Mails.ResetRequested("ada"));

                await().atMost(PATIENCE).until(() -> sent.contains("reset"));
                assertThat(sent).containsExactly("reset");
            } finally {
                newslettersMayGo.complete(null);
            }
            await().atMost(PATIENCE).until(() -> sent.contains("welcome"));
        }
    }

    @Test
    void only_a_stream_with_its_own_lane_passes_a_huge_commit() {
        try (var application = application().properties(LANE).run("--fanout.streams.imports.entities=row")) {
            publish(application, new Alerted("warm-up"), new Mails.ResetRequested("warm-up"));
            Drained.await(application.getBean(Fanout.class), PATIENCE);
            sent.clear();

            List<Append> rows = IntStream.range(0, 100_000)
                    .mapToObj(i -> Append.to("row", "r" + i).event("row.imported", i))
                    .toList();
            application.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
                application.getBean(EventAppender.class).append(rows);
                application.publishEvent(new Alerted("ada"));
                application.publishEvent(new Mails.ResetRequested("ada"));
            });

            await().atMost(PATIENCE).until(() -> sent.size() == 2);
            assertThat(sent).containsExactly("reset", "alert");
        }
    }

    @Test
    void a_stored_streams_lane_cannot_change() {
        application().run().close();

        assertThatThrownBy(() -> application().properties(LANE).run().close())
                .hasStackTraceContaining("lane=1, but stored with");
    }

    private SpringApplicationBuilder application() {
        Mails.Mailer mailer = (template, email) -> {
            if (template.equals("newsletter")) {
                newslettersMayGo.join();
            } else {
                sent.add(template);
            }
        };
        return Applications.of(database, Mails.class, OtherMails.class)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("mailer", mailer));
    }
}
