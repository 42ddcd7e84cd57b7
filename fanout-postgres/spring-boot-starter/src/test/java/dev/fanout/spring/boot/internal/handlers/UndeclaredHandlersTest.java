// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;

@FanoutTest
@Tag("long")
class UndeclaredHandlersTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    interface Service {}

    static class Mailer implements Service {
        final List<String> sent = new CopyOnWriteArrayList<>();

        @FanoutHandler("mail")
        void on(Placed order) {
            sent.add(order.id());
        }
    }

    @FanoutProjection(name = "view", stream = "orders")
    static class View implements Service {
        @OnEvent
        void on(Placed order) {}
    }

    @FanoutConsumer(queue = "work", stream = "orders")
    static class Worker implements Service {
        @OnEvent
        void on(Placed order) {}
    }

    static class Cache implements Service {
        @FanoutSubscriber(stream = "orders", onGap = "clear")
        void on(Placed order) {}

        void clear() {}
    }

    static class Hidden {
        @Bean
        Service mailer() {
            return new Mailer();
        }

        @Bean
        Service proxied() {
            return (Service) new ProxyFactory(new Mailer()).getProxy();
        }

        @Bean
        @Scope("prototype")
        Service prototype() {
            return new Mailer();
        }

        @Bean
        Service view() {
            return new View();
        }

        @Bean
        Service worker() {
            return new Worker();
        }

        @Bean
        Service cache() {
            return new Cache();
        }
    }

    static class CreatedAfterTheEngine {
        @Bean
        Service view(Fanout<?> builtFirst) {
            return new View();
        }
    }

    static class Visible {
        @Bean
        Mailer mailer() {
            return new Mailer() {};
        }

        @Bean
        Service secondName(Mailer mailer) {
            return mailer;
        }
    }

    static class Misplaced {
        @FanoutConsumer(queue = "invoices", stream = "orders")
        void render(Placed order) {}
    }

    static class Factories {
        @Bean
        @FanoutConsumer(queue = "jobs", stream = "orders")
        ConsumerSpec.Handler jobs() {
            return item -> Outcome.applied();
        }

        @FanoutConsumer(queue = "exports", stream = "orders")
        ConsumerSpec.Handler exports() {
            return item -> Outcome.applied();
        }
    }

    private final TestDatabase database;

    UndeclaredHandlersTest(TestDatabase database) {
        this.database = database;
    }

    @BeforeEach
    void emptyDatabase() {
        database.reset();
    }

    @Test
    void aLazyBeanBehindAnInterfaceIsRefusedWheneverItIsCreated() {
        lazy(Hidden.class).run(context -> {
            Map.of(
                            "mailer",
                            "Handler",
                            "proxied",
                            "Handler",
                            "prototype",
                            "Handler",
                            "view",
                            "Projection",
                            "worker",
                            "Consumer",
                            "cache",
                            "Subscriber")
                    .forEach((name, kind) -> {
                        for (int attempt = 0; attempt < 2; attempt++) {
                            assertThatThrownBy(() -> context.getBean(name))
                                    .rootCause()
                                    .hasMessageContainingAll(
                                            "bean '" + name + "' (",
                                            "@Fanout" + kind,
                                            "never call it",
                                            "return type of the @Bean method");
                        }
                    });
        });
    }

    @Test
    void anEagerProjectionBehindAnInterfaceRefusesTheStart() {
        Applications.runner(database.dataSource(), CreatedAfterTheEngine.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll("lacks @FanoutProjection", "declare View as the return type"));
    }

    @Test
    void aLazyBeanThatDeclaresItsClassIsCalled() {
        lazy(Visible.class, View.class, Worker.class, Cache.class).run(context -> {
            Applications.deliver(context, "order.placed", new Placed("1"));

            assertThat(context.getBean("secondName", Mailer.class).sent).containsExactly("1");
        });
    }

    @Test
    void aConsumerAnnotationOnAMethodThatReturnsNoBeanRefusesTheStart() {
        ApplicationContextRunner runner = Applications.runner(database.dataSource(), Misplaced.class);

        runner.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContainingAll("method render(Placed)", "move the annotation to the class"));
        runner.withPropertyValues("fanout.enabled=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aConsumerAnnotationOnAFactoryMethodStarts() {
        // XML's factory-bean and factory-method register such a definition.
        var exports = BeanDefinitionBuilder.genericBeanDefinition().setFactoryMethodOnBean("exports", "factories");
        Applications.runner(database.dataSource())
                .withBean("factories", Factories.class)
                .withInitializer(context -> ((BeanDefinitionRegistry) context)
                        .registerBeanDefinition("exports", exports.getBeanDefinition()))
                .run(context -> assertThat(context).hasNotFailed());
    }

    private ApplicationContextRunner lazy(Class<?>... beans) {
        return Applications.runner(database.dataSource(), beans)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()));
    }
}
