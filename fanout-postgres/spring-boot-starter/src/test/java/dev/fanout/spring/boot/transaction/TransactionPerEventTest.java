// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Listener;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Numbered;
import dev.fanout.spring.boot.transaction.WorkloadRunner.PerEvent;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Result;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Checks how the proxy of a {@code REQUIRES_NEW} handler joins the delivery's transaction. */
@FanoutTest
@Tag("long")
class TransactionPerEventTest {

    private static WorkloadRunner runner;

    @BeforeAll
    static void open(TestDatabase database) {
        runner = new WorkloadRunner(database);
    }

    @AfterAll
    static void close() {
        runner.close();
    }

    @Retention(RetentionPolicy.RUNTIME)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    @interface OwnTransaction {}

    @OwnTransaction
    static class ComposedOnClass extends Listener {
        @FanoutHandler(value = "handler", noRetryOn = RuntimeException.class)
        void on(Numbered event) {
            assertThat(TransactionSynchronizationManager.getCurrentTransactionName())
                    .isEqualTo("fanout.delivery");
            run(event);
        }
    }

    static class Jakarta extends Listener {
        @FanoutHandler(value = "handler", noRetryOn = RuntimeException.class)
        @jakarta.transaction.Transactional(jakarta.transaction.Transactional.TxType.REQUIRES_NEW)
        void on(Numbered event) {
            assertThat(TransactionSynchronizationManager.getCurrentTransactionName())
                    .isEqualTo("fanout.delivery");
            run(event);
        }
    }

    static class Limited extends Listener {
        @FanoutHandler(value = "handler", noRetryOn = RuntimeException.class)
        @Transactional(propagation = Propagation.REQUIRES_NEW, timeoutString = "${limit:1}")
        void on(Numbered event) {
            assertThat(TransactionSynchronizationManager.getCurrentTransactionName())
                    .isEqualTo("fanout.delivery");
            run(event);
        }
    }

    static class OtherManager extends Listener {
        @FanoutHandler(value = "handler", noRetryOn = RuntimeException.class)
        @Transactional(propagation = Propagation.REQUIRES_NEW, transactionManager = "other")
        void on(Numbered event) {
            assertThat(TransactionSynchronizationManager.getCurrentTransactionName())
                    .isEqualTo("fanout.delivery");
            run(event);
        }
    }

    static class RetryAdvice {
        @Bean
        SmartInitializingSingleton retryOnce(PerEvent handler, Workload app) {
            MethodInterceptor retry = call -> {
                try {
                    return ((ProxyMethodInvocation) call).invocableClone().proceed();
                } catch (IllegalStateException failure) {
                    app.calls.add("retry");
                    return call.proceed();
                }
            };
            return () -> ((Advised) handler).addAdvice(0, retry);
        }
    }

    @Test
    void each_form_of_the_annotation_gives_every_event_its_own_delivery_transaction() {
        for (Class<?> form : List.of(ComposedOnClass.class, Jakarta.class)) {
            Result result = runner.run(
                    runner.application(form, 1, false, (app, n) -> app.observe("select txid_current()")), 10);

            assertThat(result.transactionState()).hasSize(10).doesNotHaveDuplicates();
        }
    }

    @Test
    void a_call_by_the_application_still_begins_a_new_transaction() {
        Result result = runner.run(
                runner.application(PerEvent.class, 1, false, (app, n) -> {
                            if (n == 0) {
                                app.events.getBean(PerEvent.class).on(new Numbered(1));
                                app.events.getBean(Services.class).requiresNew(() -> app.write("service"));
                                app.write("rolled back");
                                throw new Workload.Rejected();
                            }
                        })
                        .withUserConfiguration(Services.class),
                1);

        assertThat(result.tables()).containsExactly("handled 1", "service", "total = 0");
    }

    @Test
    void retry_advice_repeats_no_write() {
        AtomicInteger attempts = new AtomicInteger();
        Result result = runner.run(
                runner.application(PerEvent.class, 1, false, (app, n) -> {
                            app.add("total", 1);
                            if (attempts.incrementAndGet() == 1) {
                                throw new IllegalStateException("the first attempt fails");
                            }
                        })
                        .withUserConfiguration(RetryAdvice.class),
                1);

        assertThat(result.calls()).containsExactly("retry");
        assertThat(result.tables()).containsExactly("handled 0", "total = 1");
    }

    @Test
    void the_timeout_of_the_annotation_limits_jdbc_and_hibernate() {
        for (boolean jpa : List.of(false, true)) {
            Result result = runner.run(
                    runner.application(Limited.class, 1, jpa, (app, n) -> {
                        app.work(1100);
                        app.calls.add("before");
                        if (jpa) {
                            app.entities.find(Account.class, "total");
                        } else {
                            app.write("late");
                        }
                        app.calls.add("after");
                    }),
                    1);

            assertThat(result.calls()).containsOnly("before");
        }
    }

    @Test
    void another_transaction_manager_fails_the_start() {
        runner.application(OtherManager.class, 1, false, (app, n) -> {})
                .withBean(
                        "other",
                        JdbcTransactionManager.class,
                        () -> new JdbcTransactionManager(new SimpleDriverDataSource()))
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("name the manager of fanout's DataSource"));
    }
}
