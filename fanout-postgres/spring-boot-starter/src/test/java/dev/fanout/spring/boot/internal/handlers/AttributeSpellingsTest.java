// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.ChildSpec;
import dev.fanout.Outcome;
import dev.fanout.StartRefusedException;
import dev.fanout.spring.boot.FanoutConsumer;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.FanoutSubscriber;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.OnReset;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.handlers.bean.DeclaredBean;
import dev.fanout.spring.boot.internal.handlers.handler.HandlerDefinition;
import dev.fanout.spring.boot.internal.handlers.job.ConsumerDefinition;
import dev.fanout.spring.boot.internal.handlers.projection.ProjectionDefinition;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.transaction.annotation.Transactional;

/** Each spelling of an annotation attribute gives the same result as the usual one, or a message that names the attribute. */
class AttributeSpellingsTest {

    /** Names and expressions, which have one spelling. */
    private static final Set<String> TEXT = Set.of(
            "auditBean",
            "entity",
            "fallback",
            "filter",
            "filterFunction",
            "id",
            "instance",
            "name",
            "onGap",
            "key",
            "queue",
            "renamedFrom",
            "stream",
            "tenant",
            "type",
            "value");

    @FanoutEvent(type = "placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutProjection(
            name = "view",
            stream = "orders",
            delay = "${delay:0}",
            retrySchedule = "${retrySchedule:}",
            rate = "${rate:}",
            timeout = "${timeout:}",
            rebuildRate = "${rebuildRate:}",
            joins = "${joins:}",
            maxAttempts = "${maxAttempts:}",
            concurrency = "${concurrency:1}")
    static class View {
        @OnEvent
        void on(Placed event) {}
    }

    @FanoutConsumer(
            queue = "jobs",
            stream = "orders",
            delay = "${delay:0}",
            retrySchedule = "${retrySchedule:}",
            rate = "${rate:}",
            concurrency = "${concurrency:1}",
            inFlight = "${inFlight:}",
            maxAttempts = "${maxAttempts:}",
            timeout = "${timeout:}",
            lease = "${lease:30s}")
    static class Jobs {
        @OnEvent
        void on(Placed event) {}
    }

    static class Mail {
        @FanoutHandler(
                value = "mail",
                delay = "${delay:0}",
                retrySchedule = "${retrySchedule:}",
                concurrency = "${concurrency:}",
                joins = "${joins:}",
                maxAttempts = "${maxAttempts:}",
                timeout = "${timeout:}")
        void on(Placed event) {}
    }

    static class Totals {
        @FanoutHandler(value = "totals", maxBatch = "${maxBatch:}")
        void on(List<Placed> events) {}
    }

    static class Sales {
        @FanoutHandler(value = "sales", tables = "${tables:}")
        @Transactional
        public void on(Placed event) {}
    }

    static Stream<Method> parsedAttributes() {
        return Stream.of(
                        FanoutConsumer.class,
                        FanoutEvent.class,
                        FanoutHandler.class,
                        FanoutProjection.class,
                        FanoutSubscriber.class,
                        OnEvent.class,
                        OnReset.class)
                .flatMap(annotation -> Arrays.stream(annotation.getDeclaredMethods()))
                .filter(attribute -> attribute.getReturnType() == String.class && !TEXT.contains(attribute.getName()));
    }

    @ParameterizedTest
    @MethodSource("parsedAttributes")
    void spellings_declare_the_same_or_name_the_attribute(Method attribute) {
        String named = "attribute " + attribute.getName();
        switch (attribute.getName()) {
            case "delay", "lease", "retrySchedule", "timeout" -> {
                assertAlike(attribute, "2m", "120S", " 2m ", "PT2M", "pt2m", "+120000ms");
                assertThatThrownBy(() -> declare(attribute, "120000"))
                        .isInstanceOf(StartRefusedException.class)
                        .hasMessageContaining(named + ": 120000 has no unit; write 120000s");
                assertThatThrownBy(() -> declare(attribute, "2 minutes")).hasMessageContaining(named);
            }
            case "concurrency", "inFlight", "maxAttempts", "maxBatch" -> {
                assertAlike(attribute, "16", "16 ", "+16");
                assertThatThrownBy(() -> declare(attribute, "0x10")).hasMessageContaining(named);
            }
            case "rate", "rebuildRate" -> {
                assertAlike(attribute, "5/min", "5/min ", "5/60s");
                assertThatThrownBy(() -> declare(attribute, "5")).hasMessageContaining(named);
            }
            case "tables" -> {
                assertAlike(attribute, "sale,revenue", " sale, revenue ", "revenue,sale");
                assertThatThrownBy(() -> declare(attribute, "sale revenue")).hasMessageContaining(named);
            }
            case "joins" -> {
                assertAlike(attribute, "false", "FALSE", " false ");
                assertThatThrownBy(() -> declare(attribute, "no")).hasMessageContaining(named);
            }
            default -> throw new AssertionError("add the spellings of " + attribute);
        }
    }

    @Test
    void the_refusal_of_a_missing_unit_names_the_handler_and_spares_zero() {
        assertThatThrownBy(() -> declare(FanoutHandler.class, new MockEnvironment().withProperty("delay", "30")))
                .hasMessageContaining("handler 'mail', attribute delay: 30 has no unit");

        assertThat(declare(FanoutHandler.class, new MockEnvironment().withProperty("delay", "0")))
                .isEqualTo(declare(FanoutHandler.class, new MockEnvironment()));
    }

    private static void assertAlike(Method attribute, String usual, String... others) {
        List<Object> expected = declare(attribute, usual);
        assertThat(expected).isNotEqualTo(declare(attribute.getDeclaringClass(), new MockEnvironment()));
        for (String other : others) {
            assertThat(declare(attribute, other)).as("'%s'", other).isEqualTo(expected);
        }
    }

    private static List<Object> declare(Method attribute, String value) {
        return declare(attribute.getDeclaringClass(), new MockEnvironment().withProperty(attribute.getName(), value));
    }

    private static List<Object> declare(Class<?> annotation, MockEnvironment environment) {
        FanoutProperties properties = Binder.get(environment).bindOrCreate("fanout", FanoutProperties.class);
        if (annotation == FanoutConsumer.class) {
            var jobs = ConsumerDefinition.of(
                    bean(Jobs.class, environment), Jobs.class.getAnnotation(FanoutConsumer.class), List.of());
            var queue = new RateDefinitions(properties, List.of(jobs)).queue(jobs.queue());
            return List.of(
                    settings(queue),
                    jobs.concurrency(),
                    jobs.lease(),
                    String.valueOf(jobs.withOptions(_ -> Outcome.applied()).timeout()),
                    jobs.instance().inFlight());
        }
        if (annotation == FanoutProjection.class) {
            var view = ProjectionDefinition.of(
                    bean(View.class, environment), View.class.getAnnotation(FanoutProjection.class));
            return settings(new RateDefinitions(properties, List.of()).projection(view.bean(), view.child()));
        }
        return List.of(
                settings(handler(Mail.class, environment).child()),
                handler(Sales.class, environment).tables(),
                handler(Totals.class, environment).methods().get(0).maxBatch());
    }

    private static HandlerDefinition handler(Class<?> type, MockEnvironment environment) {
        return HandlerDefinition.all(List.of(bean(type, environment)), new DefaultResourceLoader())
                .get(0);
    }

    private static List<Object> settings(ChildSpec<?> child) {
        return Arrays.asList(
                child.delay(),
                child.timeout(),
                child.retryIntervals(),
                child.concurrency(),
                child.maxAttempts(),
                child.rates(),
                child.declaredJoins());
    }

    private static DeclaredBean bean(Class<?> type, MockEnvironment environment) {
        DefaultListableBeanFactory factory = new DefaultListableBeanFactory();
        factory.registerBeanDefinition("example", new RootBeanDefinition(type));
        return DeclaredBean.all(factory, environment).get(0);
    }
}
