// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.net.URL;
import java.net.URLClassLoader;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

@FanoutTest
@Tag("long")
class FanoutLifecycleTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final TestDatabase database;
    private final List<String> delivered = new CopyOnWriteArrayList<>();
    private volatile Runnable onDelivery = () -> {};

    FanoutLifecycleTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void resetDatabase() {
        database.reset();
    }

    private ApplicationContextRunner runner() {
        Projection projection = event -> {
            onDelivery.run();
            delivered.add(event.entity().id());
            return Outcome.applied();
        };
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(FanoutAutoConfiguration.class))
                .withBean("dataSource", DataSource.class, () -> database.pool(4))
                .withPropertyValues("fanout.streams.orders.entities=order")
                .withBean(
                        FanoutCustomizer.class,
                        () -> builder -> builder.child(
                                "view", child -> child.of("orders").projection(projection)));
    }

    @Test
    void a_stopped_context_holds_no_lease_and_delivers_again_after_a_start() {
        runner().run(context -> {
            appendAndDrain(context, "0");
            for (String id : List.of("1", "2")) {
                context.stop();
                assertThat(database.number("SELECT count(*) FROM fanout.node")).isZero();
                assertThat(database.number("SELECT count(*) FROM fanout.lease WHERE node IS NOT NULL"))
                        .isZero();
                append(context, id);
                assertThat(fanout(context).status().waiting()).isOne();

                context.start();
                Drained.await(fanout(context), PATIENCE);
            }
            assertThat(delivered).containsExactly("0", "1", "2");
        });
    }

    @Test
    void a_paused_context_delivers_again_after_a_restart() {
        runner().run(context -> {
            // Spring pauses and restarts cached test contexts.
            ConfigurableApplicationContext source = context.getSourceApplicationContext();
            source.pause();
            assertThat(database.number("SELECT count(*) FROM fanout.node")).isZero();

            source.restart();

            appendAndDrain(context, "1");
            assertThat(delivered).containsExactly("1");
        });
    }

    @Test
    void a_start_during_a_stop_takes_effect_after_the_running_delivery() {
        Semaphore finish = new Semaphore(0);
        onDelivery = finish::acquireUninterruptibly;
        runner().run(context -> {
            append(context, "1");
            await().atMost(PATIENCE).until(finish::hasQueuedThreads);
            CompletableFuture<Boolean> stopped = new CompletableFuture<>();
            new Thread(() -> stopped.complete(fanout(context).stop(PATIENCE))).start();
            await().atMost(PATIENCE)
                    .until(() -> database.number("SELECT count(*) FROM fanout.node WHERE children = '{}'") == 1);

            fanout(context).start();
            finish.release(2);

            assertThat(stopped).succeedsWithin(PATIENCE).isEqualTo(true);
            appendAndDrain(context, "2");
            assertThat(delivered).containsExactly("1", "2");
        });
    }

    @Test
    void lazy_initialization_delivers_and_a_listener_bean_can_inject_the_engine() {
        runner().withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .withUserConfiguration(Listeners.class)
                .run(context -> {
                    await().atMost(PATIENCE).until(() -> database.number("SELECT count(*) FROM fanout.node") == 1);
                    appendAndDrain(context, "1");
                    await().atMost(PATIENCE)
                            .until(() ->
                                    context.getBean(Listeners.class).applied.get() == 1);
                });
    }

    static class Listeners {

        final AtomicLong applied = new AtomicLong();

        @Bean
        FanoutListener counting(Fanout<Connection> fanout) {
            return new FanoutListener() {
                @Override
                public void delivered(
                        String child, int partition, long count, long gated, long skipped, long filtered) {
                    applied.addAndGet(count);
                }
            };
        }
    }

    @Test
    void handlers_run_with_the_class_loader_of_the_context() throws Exception {
        List<ClassLoader> seen = new CopyOnWriteArrayList<>();
        onDelivery = () -> seen.add(Thread.currentThread().getContextClassLoader());
        ClassLoader original = getClass().getClassLoader();
        try (URLClassLoader restartLoader = new URLClassLoader(new URL[0], original)) {
            runner().withInitializer(context -> context.setClassLoader(restartLoader))
                    .run(context -> appendAndDrain(context, "1"));

            assertThat(seen).containsExactly(restartLoader);
        }
    }

    @Test
    void closing_interrupts_a_slow_handler_before_beans_are_destroyed() {
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch interrupted = new CountDownLatch(1);
        List<Boolean> interruptedAtDestruction = new CopyOnWriteArrayList<>();
        onDelivery = () -> {
            entered.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                interrupted.countDown();
            }
        };
        DisposableBean dependent = () -> interruptedAtDestruction.add(interrupted.await(10, TimeUnit.SECONDS));
        runner().withPropertyValues("fanout.shutdown-timeout=100ms")
                .withBean(DisposableBean.class, () -> dependent, definition -> definition.setDependsOn("fanout"))
                .run(context -> {
                    append(context, "1");
                    assertThat(entered.await(30, TimeUnit.SECONDS)).isTrue();
                });

        assertThat(interruptedAtDestruction).containsExactly(true);
    }

    @Test
    void the_engine_is_built_after_the_applications_migrations() {
        runner().withPropertyValues("fanout.schema=events", "fanout.migration=validate")
                .withBean("needsEngine", String.class, () -> "", definition -> definition.setDependsOn("fanout"))
                .withBean(DataSourceScriptDatabaseInitializer.class, InstallSchema::new)
                .run(context -> appendAndDrain(context, "1"));

        assertThat(database.number("SELECT count(*) FROM events.event")).isOne();
    }

    private final class InstallSchema extends DataSourceScriptDatabaseInitializer {

        InstallSchema() {
            super(database.dataSource(), new DatabaseInitializationSettings());
        }

        @Override
        public boolean initializeDatabase() {
            Fanout.builder(PostgresStore.builder(database.dataSource())
                            .schema("events")
                            .build())
                    .build()
                    .close();
            return true;
        }
    }

    @Test
    void an_append_only_process_joins_no_cluster() {
        runner().withPropertyValues("fanout.append-only=true").run(context -> {
            append(context, "1");
            await().during(Duration.ofMillis(300))
                    .until(() -> database.number("SELECT count(*) FROM fanout.node") == 0);
            assertThat(fanout(context).status().waiting()).isOne();
        });
    }

    @Test
    void the_applications_own_engine_replaces_the_default_and_is_started() {
        runner().withBean(
                        "own",
                        Fanout.class,
                        () -> Fanout.builder(PostgresStore.of(database.dataSource()))
                                .nodeName("own")
                                .build())
                .run(context -> {
                    assertThat(context).hasSingleBean(Fanout.class).doesNotHaveBean("fanout");
                    await().atMost(PATIENCE)
                            .until(() -> database.column("SELECT name FROM fanout.node")
                                    .contains("own"));
                });
    }

    @Test
    void several_data_sources_need_a_primary_one() {
        runner().withBean("second", DataSource.class, database::dataSource)
                .run(context ->
                        assertThat(context).getFailure().hasRootCauseInstanceOf(NoUniqueBeanDefinitionException.class));
        runner().withBean("second", DataSource.class, database::dataSource, definition -> definition.setPrimary(true))
                .run(context -> assertThat(context).hasSingleBean(Fanout.class));
    }

    @Test
    void nothing_is_configured_when_disabled() {
        runner().withPropertyValues("fanout.enabled=false")
                .run(context ->
                        assertThat(context).doesNotHaveBean(Fanout.class).doesNotHaveBean(FanoutLifecycle.class));
    }

    private static void appendAndDrain(ApplicationContext context, String id) throws Exception {
        append(context, id);
        Drained.await(fanout(context), PATIENCE);
    }

    private static void append(ApplicationContext context, String id) throws Exception {
        Fanout<Connection> fanout = fanout(context);
        fanout.inTransaction(tx -> fanout.append(tx, Append.to("order", id).event("order.placed", Map.of())));
    }

    @SuppressWarnings("unchecked")
    private static Fanout<Connection> fanout(ApplicationContext context) {
        return context.getBean(Fanout.class);
    }
}
