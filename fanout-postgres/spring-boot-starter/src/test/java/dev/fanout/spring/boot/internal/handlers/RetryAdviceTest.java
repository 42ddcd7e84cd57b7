// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.spring.boot.FanoutEvent;
import dev.fanout.spring.boot.FanoutHandler;
import dev.fanout.spring.boot.FanoutProjection;
import dev.fanout.spring.boot.OnEvent;
import dev.fanout.spring.boot.autoconfigure.FanoutTransactionAutoConfiguration;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import io.github.resilience4j.retry.annotation.Retry;
import java.sql.Connection;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Recover;
import org.springframework.retry.annotation.Retryable;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/** Checks the messages about retry advice, and about exceptions that are caught inside a delivery. */
@FanoutTest
@Tag("long")
@ExtendWith(OutputCaptureExtension.class)
class RetryAdviceTest {

    private TestDatabase database;

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    record Placed(String id) {}

    @EnableRetry
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Advice {}

    static class Recovers {
        @Autowired
        DataSource dataSource;

        @FanoutHandler(value = "recovers", noRetryOn = UnexpectedRollbackException.class)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @Retryable(backoff = @Backoff(1))
        void on(Placed order) {
            if (order.id().equals("sql")) {
                new JdbcTemplate(dataSource).execute("select 1 from no_such_table");
            }
            throw new IllegalStateException("out of stock");
        }

        @Recover
        void recover(RuntimeException failure, Placed order) {}
    }

    static class FailsOnce {
        private final AtomicInteger calls = new AtomicInteger();

        @FanoutHandler(value = "fails-once", noRetryOn = IllegalStateException.class)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        @Retryable(backoff = @Backoff(1))
        void on(Placed order, Connection tx) throws Exception {
            try (var insert = tx.prepareStatement("insert into written values (1)")) {
                insert.execute();
            }
            if (calls.incrementAndGet() == 1) {
                throw new IllegalStateException("first attempt");
            }
        }
    }

    @Retry(name = "orders")
    static class OnClass {
        @FanoutHandler("shared")
        @Transactional
        void shared(Placed order) {}

        @FanoutHandler("plain")
        void plain(Placed order) {}

        @FanoutHandler("read-only")
        @Transactional(readOnly = true)
        void readOnly(Placed order) {}
    }

    @FanoutProjection(name = "annotated", stream = "orders", transactional = true)
    static class Annotated {
        @OnEvent
        @Retry(name = "orders")
        void on(Placed order) {}

        @OnEvent("order.paid")
        void withoutAdvice(Event event) {}
    }

    @FanoutProjection(name = "at-least-once", stream = "orders")
    static class AtLeastOnce extends Annotated {}

    @FanoutProjection(name = "implements", stream = "orders", transactional = true)
    static class Implements implements TransactionalProjection<Connection> {
        @Override
        @Retryable
        public Outcome apply(Event event, Connection tx) {
            return Outcome.applied();
        }
    }

    static class Base {
        @FanoutHandler("inherited")
        @Transactional
        void on(Placed order) {}
    }

    @org.springframework.resilience.annotation.Retryable
    static class WithSpringAdvice extends Base {}

    @FanoutProjection(
            name = "catches",
            stream = "orders",
            transactional = true,
            noRetryOn = UnexpectedRollbackException.class)
    static class Catches {
        @Autowired
        Service service;

        @OnEvent
        void on(Placed order) {
            assertThatIllegalStateException().isThrownBy(() -> service.nested(() -> service.fail("harmless")));
            assertThatIllegalStateException().isThrownBy(() -> service.separate(() -> service.fail("harmless")));
            assertThatIllegalStateException().isThrownBy(() -> service.fail("refused " + order.id()));
            assertThatIllegalStateException().isThrownBy(() -> service.fail("later"));
        }
    }

    static class Service {
        @Transactional(propagation = Propagation.NESTED)
        void nested(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void separate(Runnable work) {
            work.run();
        }

        @Transactional
        void fail(String message) {
            throw new IllegalStateException(message);
        }
    }

    @BeforeEach
    void prepare(TestDatabase given) {
        database = given;
        database.reset();
    }

    @Test
    void the_start_warns_once_of_each_transactional_method_with_retry_advice(CapturedOutput output) {
        application(
                        Recovers.class,
                        OnClass.class,
                        Annotated.class,
                        AtLeastOnce.class,
                        Implements.class,
                        WithSpringAdvice.class)
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output.getAll().lines().filter(line -> line.contains(" retries inside")))
                .map(line -> line.substring(line.lastIndexOf('$') + 1, line.indexOf(" retries inside")))
                .containsExactlyInAnyOrder(
                        "Recovers), method on(Placed): @" + Retryable.class.getName(),
                        "OnClass), method shared(Placed): @" + Retry.class.getName(),
                        "Annotated), method on(Placed): @" + Retry.class.getName(),
                        "Implements), method apply(Event, Connection): @" + Retryable.class.getName(),
                        "WithSpringAdvice), method on(Placed): @org.springframework.resilience.annotation.Retryable");
    }

    @Test
    void the_failure_shows_the_exception_that_the_recovery_swallowed() {
        application(Recovers.class).run(context -> {
            assertThat(park(context, "recovers", "1"))
                    .contains("IllegalStateException: out of stock", "retry advice")
                    .doesNotContain("REQUIRES_NEW");
            assertThat(park(context, "recovers", "sql")).contains("no_such_table", "BadSqlGrammarException");
        });
    }

    @Test
    void the_failure_shows_the_first_exception_that_marked_its_own_transaction() {
        application(Recovers.class, Catches.class, Service.class).run(context -> {
            assertThat(park(context, "catches", "1")).contains("refused 1");
            assertThat(park(context, "catches", "2")).contains("refused 2");
        });
    }

    @Test
    void a_swallowed_exception_is_logged_but_does_not_match_noRetryOn(CapturedOutput output) {
        database.execute("create table written (n int)");
        application(FailsOnce.class).run(context -> {
            Applications.deliver(context, "order.placed", new Placed("1"));

            assertThat(database.column("select n from written")).hasSize(1);
        });

        assertThat(output.getAll()).contains("Suppressed: java.lang.IllegalStateException: first attempt");
    }

    @Test
    void without_retry_advice_the_attribute_source_stays_as_it_is() {
        application(Catches.class, Service.class)
                .run(context -> assertThat(
                                context.getBean(TransactionInterceptor.class).getTransactionAttributeSource())
                        .isInstanceOf(AnnotationTransactionAttributeSource.class));
    }

    private static String park(ApplicationContext context, String child, String id) throws Exception {
        Applications.append(context, Append.to("order", id).event("order.placed", new Placed(id)));
        return await().atMost(Applications.TIMEOUT)
                .until(
                        () -> Applications.engine(context).children().parked(child).stream()
                                .filter(parked -> parked.entity().id().equals(id))
                                .toList(),
                        parked -> !parked.isEmpty())
                .get(0)
                .cause();
    }

    private ApplicationContextRunner application(Class<?>... beans) {
        return Applications.runner(database.dataSource(), beans)
                .withConfiguration(AutoConfigurations.of(FanoutTransactionAutoConfiguration.class))
                .withUserConfiguration(Advice.class);
    }
}
