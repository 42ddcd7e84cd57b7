// SPDX-License-Identifier: Apache-2.0
package com.example.observed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.call.FanoutThread;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.internal.tracing.BackgroundQueries;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import net.ttddyy.observation.tracing.DataSourceObservationListener;
import net.ttddyy.observation.tracing.QueryContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Runs a node on a data source that datasource-micrometer observes. */
@FanoutTest
@Tag("long")
class BackgroundQueriesTest {

    private static final AtomicInteger engineQueries = new AtomicInteger();
    private static final List<Observation.Context> observed = new CopyOnWriteArrayList<>();

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    private static boolean onEngineThread() {
        return Thread.currentThread().getName().startsWith("fanout-");
    }

    @EnableAutoConfiguration
    static class Application {
        @Bean
        DataSource dataSource(TestDatabase database, ObservationRegistry registry) {
            registry.observationConfig().observationHandler(new ObservationHandler<>() {
                @Override
                public boolean supportsContext(Observation.Context context) {
                    return onEngineThread();
                }

                @Override
                public void onStart(Observation.Context context) {
                    observed.add(context);
                }
            });
            DataSourceObservationListener listener = new DataSourceObservationListener(registry);
            return ProxyDataSourceBuilder.create("observed", database.dataSource())
                    .listener(listener)
                    .methodListener(listener)
                    .afterQuery((execution, queries) -> engineQueries.addAndGet(onEngineThread() ? 1 : 0))
                    .build();
        }
    }

    static class Handlers {
        private final JdbcTemplate jdbc;

        Handlers(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @FanoutHandler("plain")
        void plain(Placed order) {
            jdbc.execute("select 'plain'");
        }

        @FanoutHandler("transactional")
        @Transactional
        void transactional(Placed order) {
            jdbc.execute("select 'transactional'");
        }
    }

    @Test
    void the_name_of_a_thread_does_not_decide_whether_its_queries_are_observed() throws Exception {
        assertThat(isObservedOn(task -> new Thread(task, "fanout-of-the-application").start()))
                .isTrue();
        assertThat(isObservedOn(task -> new FanoutThread(task, "renamed").start()))
                .isFalse();
        assertThat(isObservedOn(task -> new CallThread(task, "renamed").start()))
                .isFalse();
    }

    private static boolean isObservedOn(Executor thread) throws Exception {
        return CompletableFuture.supplyAsync(
                        () -> new BackgroundQueries().test("jdbc.query", new Observation.Context()), thread)
                .get();
    }

    @Test
    void polls_start_no_observation_and_the_statements_of_handlers_are_observed(TestDatabase database) {
        database.reset();
        new ApplicationContextRunner()
                .withBean(TestDatabase.class, () -> database, definition -> definition.setDestroyMethodName(""))
                .withUserConfiguration(Application.class, Handlers.class)
                .run(context -> {
                    int before = engineQueries.get();
                    await().atMost(Duration.ofSeconds(60)).until(() -> engineQueries.get() > before + 20);
                    assertThat(observed).isEmpty();

                    context.getBean(TransactionTemplate.class)
                            .executeWithoutResult(status -> context.publishEvent(new Placed("1")));

                    await().atMost(Duration.ofSeconds(60))
                            .untilAsserted(() -> assertThat(observed.stream()
                                            .filter(QueryContext.class::isInstance)
                                            .flatMap(query -> ((QueryContext) query).getQueries().stream()))
                                    .contains("select 'plain'", "select 'transactional'"));
                });
    }
}
