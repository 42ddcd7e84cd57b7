// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.annotation.ReflectiveRuntimeHintsRegistrar;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Checks the refusals, the warning and the AOT hints that belong to {@code maxAttempts} and {@code fallback}. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class FallbackDeclarationTest {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @FanoutEvent(type = "order.paid", entity = "order", id = "id")
    record Paid(String id) {}

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    static class Missing {
        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "${limit:3}", fallback = "failed", joins = "${joins:}")
        public void charge(Placed order) {}
    }

    static class Valid extends Missing {
        public void failed(Placed order, String cause) {}
    }

    static class TakesException extends Missing {
        public void failed(Placed order, Exception cause) {}
    }

    static class ReturnsValue extends Missing {
        public boolean failed(Placed order, String cause) {
            return true;
        }
    }

    static class Static extends Missing {
        public static void failed(Placed order, String cause) {}
    }

    static class Final extends Missing {
        public final void failed(Placed order, String cause) {}
    }

    static class Asynchronous extends Missing {
        @Async
        public void failed(Placed order, String cause) {}
    }

    static class Suspending extends Missing {
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void failed(Placed order, String cause) {}
    }

    static class Isolated extends Missing {
        @Transactional(isolation = Isolation.SERIALIZABLE)
        public void failed(Placed order, String cause) {}
    }

    static class OneOfTwo extends Valid {
        @Transactional
        @FanoutHandler("charge")
        public void paid(Paid order) {}
    }

    static class TwoLimits extends Valid {
        @Transactional
        @FanoutHandler(value = "charge", maxAttempts = "4", fallback = "failed")
        public void paid(Paid order) {}

        public void failed(Paid order, String cause) {}
    }

    static class Strict {
        @FanoutHandler(value = "charge", maxAttempts = "3", strictOrder = true)
        void charge(Placed order) {}
    }

    static class Mails {
        @FanoutHandler(value = "confirmation", maxAttempts = "${mails:}")
        void confirm(Placed order) {}

        @FanoutHandler(value = "receipt", maxAttempts = "${mails:}")
        void receipt(Paid order) {}
    }

    static class Hinted {
        @FanoutHandler(value = "charge", maxAttempts = "3", fallback = "failed")
        void charge(Placed order) {}

        void failed(Placed order, String cause) {}
    }

    private final HikariDataSource pool;

    FallbackDeclarationTest(TestDatabase database) {
        database.reset();
        pool = database.pool(8);
    }

    @AfterEach
    void close() {
        pool.close();
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                Arguments.of(Missing.class, "", "void failed(Placed, String), which Missing lacks; add it"),
                Arguments.of(TakesException.class, "", "the exception itself is not stored"),
                Arguments.of(ReturnsValue.class, "", "lacks; return void"),
                Arguments.of(Static.class, "", "failed(Placed, String): a Spring proxy cannot intercept"),
                Arguments.of(Final.class, "", "failed(Placed, String): the bean's proxy cannot override"),
                Arguments.of(Asynchronous.class, "", "failed(Placed, String): with @Async"),
                Arguments.of(Suspending.class, "", "which NOT_SUPPORTED and NEVER exclude"),
                Arguments.of(Isolated.class, "", "failed(Placed, String): a transactional handler runs at READ"),
                Arguments.of(OneOfTwo.class, "", "only one of them has a fallback"),
                Arguments.of(TwoLimits.class, "", "they differ in maxAttempts"),
                Arguments.of(Valid.class, "limit=", "add maxAttempts"),
                Arguments.of(Valid.class, "limit=0", "1 to 50; correct the attribute maxAttempts"),
                Arguments.of(Valid.class, "limit=51", "1 to 50; correct the attribute maxAttempts"),
                Arguments.of(Valid.class, "joins=true", "maxAttempts and joins(true)"),
                Arguments.of(Strict.class, "", "maxAttempts and strictOrder()"));
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void a_declaration_that_cannot_hold_fails_the_start(Class<?> bean, String property, String message) {
        application(bean)
                .withPropertyValues(property)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining(message));
    }

    @Test
    void the_removed_retry_property_fails_the_start_also_as_an_environment_variable() {
        var variables = new SystemEnvironmentPropertySource(
                "systemEnvironment", Map.of("FANOUT_RETRYTRANSIENTFAILURES", "false"));
        for (var runner : List.of(
                application(Mails.class).withPropertyValues("fanout.retry-transient-failures=false"),
                application(Mails.class)
                        .withInitializer(context ->
                                context.getEnvironment().getPropertySources().addFirst(variables)))) {
            runner.run(context ->
                    assertThat(context).getFailure().hasStackTraceContaining("set maxAttempts or noRetryOn"));
        }
    }

    @Test
    void aot_processing_registers_the_fallback() {
        RuntimeHints hints = new RuntimeHints();
        new ReflectiveRuntimeHintsRegistrar().registerRuntimeHints(hints, Hinted.class);

        assertThat(Objects.requireNonNull(hints.reflection().getTypeHint(Hinted.class))
                        .methods())
                .anyMatch(method -> method.getName().equals("failed"));
    }

    private ApplicationContextRunner application(Class<?> bean) {
        return Applications.runner(pool, Transactions.class, bean)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class));
    }
}
