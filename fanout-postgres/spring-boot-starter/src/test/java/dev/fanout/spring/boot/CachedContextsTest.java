// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.spring.boot.autoconfigure.FanoutAutoConfiguration;
import dev.fanout.spring.boot.autoconfigure.FanoutHandlersAutoConfiguration;
import dev.fanout.spring.boot.internal.FanoutLifecycle;
import dev.fanout.spring.boot.internal.handlers.lifecycle.SubscriberBeans;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.ContextHierarchy;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.TestExecutionListeners;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.support.DependencyInjectionTestExecutionListener;

/** Drives Spring's test framework as JUnit would, in an application that has no test starter. */
@Tag("long")
@FanoutTest
class CachedContextsTest {

    private static final int EVENTS = 16;
    private static final List<TestContextManager> MANAGERS = new ArrayList<>();
    private static TestDatabase shared;
    private static TestDatabase other;

    @ImportAutoConfiguration({FanoutAutoConfiguration.class, FanoutHandlersAutoConfiguration.class})
    @Import({View.class, Mail.class, Cache.class})
    static class Application {
        @Bean
        DataSource dataSource(@Value("${other-database:false}") boolean useOther) {
            return (useOther ? other : shared).pool(3);
        }
    }

    static class Child {}

    @FanoutProjection(name = "view", stream = "orders")
    static class View {
        final List<String> received = new CopyOnWriteArrayList<>();

        @OnEvent("placed")
        void placed(String id) {
            received.add(id);
        }
    }

    @FanoutConsumer(queue = "mail", stream = "orders")
    static class Mail {
        final List<String> received = new CopyOnWriteArrayList<>();

        @OnEvent("placed")
        void placed(String id) {
            received.add(id);
        }
    }

    static class Cache {
        final List<String> received = new CopyOnWriteArrayList<>();

        @FanoutSubscriber(stream = "orders", onGap = "gap")
        void placed(Event event) {
            received.add(event.entity().id());
        }

        void gap() {}
    }

    @TestPropertySource(properties = {"fanout.streams.orders.entities=order", "fanout.streams.orders.partitions=8"})
    static class Properties {}

    @ContextConfiguration(classes = Application.class)
    static class First extends Properties {
        @TestPropertySource(properties = "variant=second")
        @SuppressWarnings("ClassCanBeStatic") // as a @Nested class
        class Inner {}
    }

    @TestPropertySource(properties = "variant=second")
    static class Second extends First {}

    @DirtiesContext(classMode = DirtiesContext.ClassMode.BEFORE_EACH_TEST_METHOD)
    static class Dirty extends Second {}

    static class Outer extends First {
        @TestPropertySource(properties = "other-database=true")
        @SuppressWarnings("ClassCanBeStatic") // as a @Nested class
        class Elsewhere {}
    }

    @TestExecutionListeners(DependencyInjectionTestExecutionListener.class)
    static class OwnListeners extends First {}

    @ContextHierarchy({@ContextConfiguration(classes = Application.class), @ContextConfiguration(classes = Child.class)
    })
    static class Hierarchy extends Properties {}

    @BeforeAll
    static void databases(TestDatabase database) {
        shared = database;
        other = database.server().createDatabase();
    }

    @AfterAll
    static void closeContexts() {
        MANAGERS.forEach(manager -> manager.getTestContext().markApplicationContextDirty(HierarchyMode.EXHAUSTIVE));
        other.close();
    }

    @Test
    void each_class_receives_all_its_events_and_items() throws Exception {
        for (Object instance : List.of(
                new First(), new Second(), new First(), new Dirty(), new Hierarchy(), new Second(), new Hierarchy())) {
            Running test = new Running(instance);
            test.receivesEverything();
            test.end();
        }
    }

    @Test
    void a_nested_class_takes_over_from_its_outer_class_and_hands_back() throws Exception {
        First instance = new First();
        Running outer = new Running(instance);
        outer.receivesEverything();
        ApplicationContext outerContext = outer.context();

        Running inner = new Running(instance.new Inner());
        inner.receivesEverything();
        assertThat(delivers(outerContext)).isFalse();
        inner.end();

        assertThat(delivers(outerContext)).isTrue();
        outer.receivesEverything();
        outer.end();
    }

    @Test
    void a_nested_class_can_use_the_subscriber_of_its_outer_class() throws Exception {
        First instance = new First();
        Running outer = new Running(instance);
        Cache cache = outer.context().getBean(Cache.class);
        Fanout<?> fanout = outer.context().getBean(Fanout.class);
        SubscriberBeans subscribers = outer.context().getBean(SubscriberBeans.class);

        Running inner = new Running(instance.new Inner());
        inner.method(() -> {
            Running.append(fanout, List.of("nested"));
            await().atMost(Duration.ofSeconds(30)).until(() -> cache.received.contains("nested"));
        });
        inner.end();
        outer.end();

        Running next = new Running(new Second());
        next.method(() -> assertThat(subscribers.isRunning()).isFalse());
        next.end();
    }

    @Test
    void classes_that_run_in_parallel_are_not_paused() throws Exception {
        Running first = new Running(new First());
        ApplicationContext firstContext = first.context();
        Running second = new Running(new Second());
        ApplicationContext secondContext = second.context();
        second.method(() -> assertThat(delivers(firstContext)).isTrue());
        first.method(() -> assertThat(delivers(secondContext)).isTrue());

        second.end();
        first.receivesEverything();
        first.end();
    }

    @Test
    void a_context_on_another_database_is_left_alone() throws Exception {
        Outer instance = new Outer();
        Running outer = new Running(instance);
        ApplicationContext outerContext = outer.context();
        Running inner = new Running(instance.new Elsewhere());
        inner.receivesEverything();
        assertThat(delivers(outerContext)).isTrue();
        inner.end();
        outer.end();
    }

    @Test
    void a_class_that_replaces_the_listeners_gets_a_running_context() throws Exception {
        for (Object instance : List.of(new First(), new Second())) {
            Running test = new Running(instance);
            test.receivesEverything();
            test.end();
        }
        Running test = new Running(new OwnListeners());
        assertThat(delivers(test.context())).isTrue();
        test.end();
    }

    private static boolean delivers(ApplicationContext context) {
        return context.getBean(FanoutLifecycle.class).isRunning();
    }

    private interface Body {
        void run() throws Exception;
    }

    /** A test class between its first and last callback. */
    private static final class Running {
        private final Object instance;
        private final TestContextManager manager;

        Running(Object instance) throws Exception {
            this.instance = instance;
            this.manager = new TestContextManager(instance.getClass());
            MANAGERS.add(manager);
            manager.beforeTestClass();
            manager.prepareTestInstance(instance);
        }

        ApplicationContext context() {
            return manager.getTestContext().getApplicationContext();
        }

        void method(Body body) throws Exception {
            Method method = Object.class.getMethod("toString");
            manager.beforeTestMethod(instance, method);
            try {
                body.run();
            } finally {
                manager.afterTestMethod(instance, method, null);
            }
        }

        void receivesEverything() throws Exception {
            method(() -> {
                Fanout<?> fanout = context().getBean(Fanout.class);
                List<String> ids = IntStream.range(0, EVENTS)
                        .mapToObj(_ -> UUID.randomUUID().toString())
                        .toList();
                append(fanout, ids);
                await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
                    assertThat(context().getBean(View.class).received).containsAll(ids);
                    assertThat(context().getBean(Mail.class).received).containsAll(ids);
                });
                // A node joins in the background, at the latest before its first delivery.
                assertThat(fanout.inspect().topology().nodes()).hasSize(1);
            });
        }

        private static <T> void append(Fanout<T> fanout, List<String> ids) throws Exception {
            for (String id : ids) {
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("order", id).event("placed", id)));
            }
        }

        void end() throws Exception {
            manager.afterTestClass();
        }
    }
}
