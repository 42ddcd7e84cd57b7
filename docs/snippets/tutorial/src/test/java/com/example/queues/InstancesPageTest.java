// SPDX-License-Identifier: Apache-2.0
package com.example.queues;

import static com.example.support.Applications.PATIENCE;
import static com.example.support.Applications.publish;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.support.Applications;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** Runs the Spring examples of queue-instances.md. */
@FanoutTest
@Tag("long")
class InstancesPageTest {

    @FanoutEvent(type = "task.assigned", entity = "task", id = "id", tenant = "tenant")
    record TaskAssigned(String tenant, String id, String lang) {}

    static class Inboxes {
        final List<String> tasks = new CopyOnWriteArrayList<>();

        void add(String reviewer, String task) {
            tasks.add(reviewer + " " + task);
        }
    }

    // snippet: spring-instances
    @FanoutConsumer(value = "reviews", instance = FanoutConsumer.ALL_INSTANCES)
    record Reviews(Inboxes inboxes) {

        @OnEvent
        void deliver(TaskAssigned task, Queue.Item item) {
            inboxes.add(item.instance(), task.id());
        }
    }
    // end

    static class Functions {
        // snippet: spring-instance-filter
        @Bean
        FanoutCustomizer shorterThan() {
            return builder -> builder.instanceFilter("shorter-than", config -> {
                int maxLength = Objects.requireNonNull(config.as(Integer.class));
                return event -> event.payload().json().length() < maxLength;
            });
        }
        // end
    }

    private final Inboxes inboxes = new Inboxes();
    private TestDatabase database;

    @BeforeEach
    void emptyDatabase(TestDatabase database) {
        this.database = database;
        database.reset();
    }

    @Test
    void each_instance_receives_what_its_filter_accepts() {
        try (var application = start(Reviews.class, Functions.class)) {
            Fanout<?> fanout = application.getBean(Fanout.class);
            // snippet: spring-register-instance
            Queue reviews = fanout.queue("reviews");
            reviews.register(InstanceSpec.of("acme", "reviewer-7")
                    .filter(Filter.type("task.assigned").where("payload.lang").equalTo("typescript")));
            // end
            reviews.register(
                    InstanceSpec.of("acme", "skimmer").filter("shorter-than").config(400));

            publish(
                    application,
                    new TaskAssigned("acme", "1", "typescript"),
                    new TaskAssigned("acme", "2", "cobol"),
                    new TaskAssigned("acme", "3", "c".repeat(500)),
                    new TaskAssigned("globex", "4", "typescript"));
            Drained.await(fanout, PATIENCE);
            await().atMost(PATIENCE)
                    .until(() -> fanout.inspect().queues().getFirst().items() == 0);

            assertThat(inboxes.tasks).containsExactlyInAnyOrder("reviewer-7 1", "skimmer 1", "skimmer 2");
        }
    }

    @Test
    void a_full_instance_catches_up_with_every_event() {
        try (var application = start(Reviews.class)) {
            Queue reviews = application.getBean(Fanout.class).queue("reviews");
            // snippet: spring-depth-limit
            reviews.register(InstanceSpec.of("acme", "reviewer-8").depthLimit(100));
            // end
            reviews.pause("acme", "reviewer-8");
            publish(
                    application,
                    IntStream.range(0, 250)
                            .mapToObj(id -> new TaskAssigned("acme", "" + id, "go"))
                            .toArray());
            await().atMost(PATIENCE)
                    .until(() -> reviews.instances("acme", 1).getFirst().state() == Queue.State.SATURATED);

            reviews.resume("acme", "reviewer-8");

            await().atMost(PATIENCE).until(() -> inboxes.tasks.size() >= 250);
            assertThat(inboxes.tasks).doesNotHaveDuplicates();
        }
    }

    // snippet: spring-back-off
    @FanoutConsumer(value = "reviews", instance = FanoutConsumer.ALL_INSTANCES, backOffByInstance = true)
    // end
    record BackingOff(Inboxes inboxes) {
        @OnEvent
        Outcome deliver(TaskAssigned task, Queue.Item item) {
            inboxes.add(item.instance(), task.id());
            return item.instance().equals("away") ? Outcome.retry(Duration.ofHours(1)) : Outcome.applied();
        }
    }

    @Test
    void a_deferral_pauses_its_whole_instance_and_no_other() {
        try (var application = start(BackingOff.class)) {
            Queue reviews = application.getBean(Fanout.class).queue("reviews");
            reviews.register(List.of(InstanceSpec.of("acme", "away"), InstanceSpec.of("acme", "present")));
            publish(application, new TaskAssigned("acme", "1", "go"));
            await().atMost(PATIENCE)
                    .until(() -> reviews.status("acme", "away").orElseThrow().retrying() == 1);

            publish(application, new TaskAssigned("acme", "2", "go"), new TaskAssigned("acme", "3", "go"));

            await().atMost(PATIENCE).until(() -> inboxes.tasks.containsAll(List.of("present 2", "present 3")));
            assertThat(inboxes.tasks).containsExactlyInAnyOrder("away 1", "present 1", "present 2", "present 3");
        }
    }

    private ConfigurableApplicationContext start(Class<?>... beans) {
        return Applications.of(database, beans)
                .initializers(starting -> starting.getBeanFactory().registerSingleton("inboxes", inboxes))
                .run();
    }
}
