// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static dev.fanout.spring.boot.internal.handlers.Applications.engine;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Status.Problem;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutAppenderAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Pauses the readers of a shop for eight days. Only those that declare {@code dropBehind} lose events. */
@FanoutTest
@Tag("long")
class DropBehindTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> MAILS = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    @FanoutEvent(type = "page.clicked", entity = "page", id = "id")
    record Clicked(String id) {}

    static class Handlers {
        @FanoutHandler("mail")
        void on(Placed order) {
            MAILS.add(order.id());
        }

        @FanoutHandler(value = "clicks", dropBehind = true)
        void on(Clicked click) {}
    }

    @FanoutProjection(name = "heatmap", stream = "page", dropBehind = true)
    static class Heatmap {
        @OnEvent
        void on(Clicked click) {}
    }

    @FanoutConsumer(queue = "previews", stream = "page", dropBehind = true)
    static class Previews {
        @OnEvent
        void on(Clicked click) {}
    }

    static class Disagreeing {
        @FanoutHandler(value = "mail", dropBehind = true)
        void on(Paid order) {}
    }

    @FanoutConsumer(queue = "elsewhere", dropBehind = true)
    static class OfAnotherQueue {
        @OnEvent
        void on(Clicked click) {}
    }

    private final TestDatabase database;
    private final HikariDataSource pool;

    DropBehindTest(TestDatabase database) {
        MAILS.clear();
        database.reset();
        this.database = database;
        this.pool = database.pool(12);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    @Test
    void a_paused_mail_handler_sends_all_twenty_mails() {
        List<String> readers = List.of("mail", "clicks", "heatmap", "previews");
        shop(Heatmap.class, Previews.class)
                .run(context -> readers.forEach(engine(context).children()::pause));
        shop(Heatmap.class, Previews.class).run(context -> {
            for (int i = 0; i < 20; i++) {
                String id = "n" + i;
                new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
                        .executeWithoutResult(status -> {
                            context.publishEvent(new Placed(id));
                            context.publishEvent(new Clicked(id));
                        });
            }
            awaitRecords(40);
        });
        database.execute("update fanout.log set committed_at = committed_at - interval '8 days'");

        shop(Heatmap.class, Previews.class).run(context -> {
            awaitRecords(21);
            assertThat(engine(context).inspect().problems(engine(context).status()))
                    .filteredOn(problem -> problem.kind().equals("log_held"))
                    .extracting(Problem::subject)
                    .containsExactly("mail");

            readers.forEach(engine(context).children()::resume);
            Drained.await(engine(context), TIMEOUT);

            assertThat(MAILS).hasSize(20).doesNotHaveDuplicates();
            assertThat(engine(context).status().allChildren())
                    .extracting(child -> child.child() + " " + child.lost())
                    .containsExactlyInAnyOrder("mail 0", "clicks 19", "heatmap 19", "previews 19");
        });
    }

    @Test
    void one_method_cannot_drop_the_events_of_another() {
        shop(Disagreeing.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("they differ in dropBehind"));
    }

    @Test
    void a_consumer_cannot_drop_the_events_of_a_queue_that_it_does_not_declare() {
        shop(OfAnotherQueue.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("dropBehind belongs to the queue's declaration"));
    }

    private void awaitRecords(long records) {
        await().atMost(TIMEOUT).until(() -> database.number("select count(*) from fanout.log") == records);
    }

    private ApplicationContextRunner shop(Class<?>... beans) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        FanoutAutoConfiguration.class,
                        FanoutAppenderAutoConfiguration.class,
                        FanoutHandlersAutoConfiguration.class))
                .withBean(DataSource.class, () -> pool, definition -> definition.setDestroyMethodName(""))
                .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(pool))
                .withPropertyValues("fanout.reconcile-interval=20ms") // a retention pass follows 60 of these
                .withUserConfiguration(Handlers.class)
                .withUserConfiguration(beans);
    }
}
