// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.TIMEOUT;
import static dev.fanout.spring.boot.internal.handlers.Applications.append;
import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.Status;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.internal.handlers.lifecycle.QueueConsumers;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** The tenants that a consumer serves if it names none. {@code tenant=default} stands for release 0.12. */
@FanoutTest
@Tag("long")
class ConsumerTenantsTest {

    private static final List<String> JOBS = new CopyOnWriteArrayList<>();

    private final TestDatabase database;

    ConsumerTenantsTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
        JOBS.clear();
    }

    @FanoutConsumer(queue = "jobs", stream = "${stream:orders}", tenant = "${tenant:}")
    static class Mail {
        @OnEvent("order.placed")
        Outcome on(Event event) {
            if (event.entity().id().equals("bad")) {
                return Outcome.park("no address");
            }
            JOBS.add("mail " + event.entity().tenant() + "/" + event.entity().id());
            return Outcome.applied();
        }
    }

    @FanoutConsumer(queue = "jobs", stream = "orders", tenant = "${tenant:}", fromBeginning = true)
    static class MailFromBeginning extends Mail {}

    @FanoutConsumer(queue = "jobs", instance = "print")
    static class Print {
        @OnEvent("order.placed")
        void on(Event event) {
            JOBS.add("print " + event.entity().tenant() + "/" + event.entity().id());
        }
    }

    @Test
    void a_consumer_without_a_tenant_runs_the_jobs_of_every_tenant() {
        runner(Mail.class)
                .run(one -> runner(Mail.class).run(replica -> {
                    place(one, "default/1", "acme/1", "beta/1");

                    awaitJobs("mail default/1", "mail acme/1", "mail beta/1");
                    assertThat(problems(one)).isEmpty();
                }));
    }

    @Test
    void a_new_consumer_from_the_beginning_runs_the_earlier_jobs_of_every_tenant() {
        runner().run(context -> place(context, "default/1", "acme/1"));

        runner(MailFromBeginning.class).run(context -> awaitJobs("mail default/1", "mail acme/1"));
    }

    @Test
    void an_upgrade_keeps_waiting_and_dead_items_and_runs_no_event_that_the_queue_has_passed() {
        runner(MailFromBeginning.class).withPropertyValues("tenant=default").run(old -> {
            place(old, "acme/old", "default/bad");
            await().atMost(TIMEOUT).until(() -> depth(old, "default", "default").dead() == 1);
            old.getBean(QueueConsumers.class).stop();
            place(old, "default/waiting");
        });

        runner(MailFromBeginning.class).run(context -> {
            place(context, "acme/new");

            awaitJobs("mail default/waiting", "mail acme/new");
            assertThat(depth(context, "default", "default").dead()).isEqualTo(1);
        });
    }

    @Test
    void after_a_rollback_the_jobs_of_known_tenants_wait_for_the_next_deploy() {
        runner(Mail.class).run(context -> {
            place(context, "acme/1");
            awaitJobs("mail acme/1");
        });
        runner(Mail.class).withPropertyValues("tenant=default").run(old -> {
            place(old, "acme/2", "default/2");
            awaitJobs("mail acme/1", "mail default/2");
        });

        runner(Mail.class).run(context -> awaitJobs("mail acme/1", "mail default/2", "mail acme/2"));
    }

    @Test
    void the_instance_of_another_application_keeps_its_items() {
        runner(Mail.class).run(mail -> {
            runner(Print.class).run(print -> assertThat(print).hasNotFailed());
            place(mail, "default/1", "acme/1");
            awaitJobs("mail default/1", "mail acme/1");
            assertThat(depth(mail, "default", "print").items()).isEqualTo(1);

            runner(Print.class).run(print -> awaitJobs("mail default/1", "mail acme/1", "print default/1"));
        });
    }

    @FanoutConsumer(queue = "jobs", tenant = "acme", inFlight = "7")
    static class Acme extends Print {}

    @Test
    void the_instance_that_another_application_has_declared_for_a_tenant_keeps_its_items_and_options() {
        runner(Mail.class).run(mail -> {
            runner(Acme.class).run(acme -> assertThat(acme).hasNotFailed());
            place(mail, "acme/1", "beta/1", "default/1");
            awaitJobs("mail beta/1", "mail default/1");
            assertThat(engine(mail)
                            .queue("jobs")
                            .instances("acme", 1)
                            .get(0)
                            .spec()
                            .inFlight())
                    .isEqualTo(7);

            runner(Acme.class).run(acme -> awaitJobs("mail beta/1", "mail default/1", "print acme/1"));
        });
    }

    @Test
    void the_copies_of_the_previous_release_are_reported_until_one_deploy_takes_them_over() {
        runner(Mail.class)
                .withPropertyValues("tenant=" + FanoutConsumer.ALL_TENANTS)
                .run(old -> {
                    old.getBean(QueueConsumers.class).stop();
                    place(old, "acme/1");
                });
        database.execute("update fanout.queue_instance set all_tenants = default");

        runner(Mail.class)
                .run(context ->
                        await().atMost(TIMEOUT).until(() -> problems(context).contains("ignored_tenant")));
        assertThat(JOBS).isEmpty();
        runner(Mail.class)
                .withPropertyValues("tenant=" + FanoutConsumer.ALL_TENANTS)
                .run(context -> awaitJobs("mail acme/1"));

        runner(Mail.class).run(context -> {
            place(context, "acme/2");
            awaitJobs("mail acme/1", "mail acme/2");
            assertThat(problems(context)).isEmpty();
        });
    }

    @FanoutConsumer(queue = "jobs", stream = "orders", rate = "1/h")
    static class SlowMail extends Mail {}

    @Test
    void the_rate_of_a_bean_does_not_limit_the_instance_of_another_application() {
        runner(SlowMail.class)
                .run(mail -> runner(Print.class).run(print -> {
                    place(mail, "default/1", "acme/1");
                    awaitJobs("mail default/1", "mail acme/1", "print default/1");
                    place(mail, "acme/2", "default/2");

                    awaitJobs("mail default/1", "mail acme/1", "print default/1", "print default/2");
                }));
    }

    @Test
    void two_beans_on_one_queue_serve_the_default_tenant_and_report_the_others() {
        runner(Mail.class, Print.class).run(context -> {
            place(context, "acme/1", "default/1");

            awaitJobs("mail default/1", "print default/1");
            awaitIgnoredTenants(context, 2);
        });
    }

    @Test
    void a_consumer_of_a_queue_that_is_declared_elsewhere_reports_other_tenants_until_it_declares_the_queue() {
        runner(Mail.class)
                .withPropertyValues("stream=")
                .withBean(
                        FanoutCustomizer.class,
                        () -> builder -> builder.child(
                                "jobs", child -> child.of("orders").queue()))
                .run(context -> {
                    place(context, "acme/1", "default/1");

                    awaitJobs("mail default/1");
                    awaitIgnoredTenants(context, 1);
                });

        runner(Mail.class).run(context -> assertThat(problems(context)).isEmpty());
    }

    private ApplicationContextRunner runner(Class<?>... beans) {
        return Applications.runner(database.pool(6), beans);
    }

    /** Appends to orders that are written as tenant/id, and waits until the queue has passed them. */
    private static void place(ApplicationContext context, String... orders) throws Exception {
        for (String order : orders) {
            String[] parts = order.split("/", -1);
            Append placed =
                    Append.to(new EntityRef(parts[0], "order", parts[1])).event("order.placed", 1);
            engine(context).awaitApplied(append(context, placed), TIMEOUT);
        }
    }

    private static Queue.Depth depth(ApplicationContext context, String tenant, String instance) {
        return engine(context).queue("jobs").depths(tenant, 10).stream()
                .filter(depth -> depth.instance().equals(instance))
                .findFirst()
                .orElseThrow();
    }

    private static List<String> problems(ApplicationContext context) {
        return engine(context).status().problems().stream()
                .map(Status.Problem::kind)
                .toList();
    }

    private static void awaitJobs(String... jobs) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(JOBS).containsExactlyInAnyOrder(jobs));
    }

    private static void awaitIgnoredTenants(ApplicationContext context, int beans) {
        await().atMost(TIMEOUT)
                .untilAsserted(
                        () -> assertThat(problems(context)).hasSize(beans).containsOnly("ignored_tenant"));
        assertThat(engine(context).queue("jobs").instances("acme", 10)).isEmpty();
    }
}
