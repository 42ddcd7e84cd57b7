// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.fanout.Append;
import dev.fanout.FanoutInterceptor;
import dev.fanout.spring.boot.FanoutCustomizer;
import dev.fanout.spring.boot.transaction.WorkloadRunner.PerEvent;
import dev.fanout.spring.boot.transaction.WorkloadRunner.PlainSpring;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Shared;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.persistence.FlushModeType;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.transaction.annotation.Propagation;

/** Compares what JPA writes, and how its transactions fail, with plain Spring and with fanout. */
@FanoutTest
@Tag("long")
class FlushComparisonTest {

    /** Each transaction gets its own row. */
    private static final List<BiConsumer<Workload, Ledger>> SUCCEEDING = List.of(
            (app, ledger) -> ledger.amount++,
            (app, ledger) -> {},
            (app, ledger) -> ledger.converted.text = "changed in place",
            (app, ledger) -> {
                ledger.amount++;
                app.events.publishEvent(new FollowUps.Requested("after a change"));
            },
            (app, ledger) -> {
                ledger.amount++;
                app.events.publishEvent(new Workload.AfterCommit(() -> {}));
            },
            (app, ledger) -> {
                ledger.json.text = "changed in place";
                app.events.publishEvent(new Workload.BeforeCommit(() -> {}));
            },
            (app, ledger) -> ledger.afterUpdate = () -> app.write("updated " + ledger.id),
            (app, ledger) -> {
                app.entities.createQuery("from Ledger where id < 0").getResultList();
                app.entities.detach(ledger);
            });

    /** None of these publishes a stored event. */
    private static final List<BiConsumer<Workload, Ledger>> UNRELATED = List.of(
            (app, ledger) -> ledger.amount = -1,
            (app, ledger) -> app.entities.find(Ledger.Closed.class, ledger.id).amount++,
            (app, ledger) -> ledger.afterUpdate = FlushComparisonTest::reject,
            (app, ledger) -> ledger.afterUpdate = () -> ledger.amount++,
            (app, ledger) -> app.jdbc.update("update ledger set version = 9 where id = ?", ledger.id),
            (app, ledger) -> app.entities.persist(new Account("total", 0)),
            (app, ledger) -> app.events.publishEvent(new Workload.BeforeCommit(FlushComparisonTest::reject)),
            (app, ledger) -> app.events.publishEvent(new Workload.BeforeCommit(() -> ledger.amount++)),
            (app, ledger) -> assertThatThrownBy(() -> app.within(Propagation.REQUIRED, FlushComparisonTest::reject)),
            (app, ledger) -> assertThatThrownBy(() -> app.jdbc.execute("select 1 / 0")),
            (app, ledger) -> app.entities.setFlushMode(FlushModeType.COMMIT),
            (app, ledger) -> reject());

    private static TestDatabase database;
    private static WorkloadRunner runner;
    private static List<String> plainListeners;
    private static List<String> plainRequests;

    @BeforeAll
    static void open(TestDatabase given) {
        database = given;
        runner = new WorkloadRunner(database);
        plainListeners = handle(application(PlainSpring.class, SUCCEEDING), SUCCEEDING.size());
        plainRequests = request(application(PlainSpring.class, List.of()));
    }

    @AfterAll
    static void close() {
        runner.close();
    }

    @ParameterizedTest(name = "shared={0}, header={1}, {2}")
    @CsvSource({"true, true, immediate", "true, false, at-commit", "false, true, at-commit", "false, false, immediate"})
    void a_handler_writes_an_entity_as_often_as_a_plain_listener(boolean shared, boolean header, String publish) {
        ApplicationContextRunner application = application(shared ? Shared.class : PerEvent.class, SUCCEEDING)
                .withPropertyValues("fanout.publish=" + publish);

        assertThat(handle(header ? withHeader(application, () -> {}) : application, SUCCEEDING.size()))
                .isEqualTo(plainListeners);
    }

    @ParameterizedTest
    @ValueSource(strings = {"immediate", "at-commit"})
    void a_request_writes_and_fails_as_without_the_starter(String publish) {
        assertThat(request(application(Shared.class, List.of()).withPropertyValues("fanout.publish=" + publish)))
                .containsExactlyElementsOf(plainRequests)
                .anyMatch(outcome -> outcome.contains("TransactionSystemException"));
    }

    @Test
    void a_change_after_a_flush_of_fanout_is_written() {
        Map<Thread, Ledger> handled = new ConcurrentHashMap<>();
        BiConsumer<Workload, Ledger> handler = (app, ledger) -> {
            handled.put(Thread.currentThread(), ledger);
            app.events.publishEvent(new FollowUps.Requested("flushes"));
            app.events.publishEvent(new FollowUps.Requested("flushes again"));
            ledger.converted.text = "handler";
            app.events.publishEvent(new Workload.BeforeCommit(() -> ledger.json.text = "listener"));
        };
        Runnable afterCall = () -> {
            Ledger ledger = handled.remove(Thread.currentThread());
            if (ledger != null && ledger.id == 1) {
                ledger.details.embedded.text = "interceptor";
            }
        };

        handle(withHeader(application(Shared.class, List.of(handler, handler)), afterCall), 2);

        assertThat(
                        database.column(
                                "select concat_ws(' ', converted, embedded, json ->> 'text') from ledger where id < 2 order by id"))
                .containsExactly("handler  listener", "handler interceptor listener");
    }

    @Test
    void an_append_that_fails_at_the_commit_keeps_its_exception_and_rolls_back() {
        resetRows();
        application(Shared.class, List.of())
                .withPropertyValues("fanout.publish=at-commit")
                .run(context -> {
                    Workload app = context.getBean(Workload.class);
                    try (Connection blocker = database.connect()) {
                        blocker.setAutoCommit(false);
                        assertThatThrownBy(() -> app.within(Propagation.REQUIRED, () -> {
                                    app.entities.find(Ledger.class, 0).amount++;
                                    app.events.publishEvent(new FollowUps.Requested("blocked"));
                                    app.events.publishEvent(new Workload.AfterRollback(() -> app.rollbacks.add(0)));
                                    app.jdbc.execute("set local lock_timeout = 1");
                                    assertThat(catchThrowable(() -> blocker.createStatement()
                                                    .execute("lock fanout.event in share mode")))
                                            .isNull();
                                }))
                                .isInstanceOf(CannotAcquireLockException.class);
                        assertThat(app.rollbacks).containsExactly(0);
                    }
                });

        assertThat(database.number("select sum(amount) from ledger")).isZero();
    }

    private static void reject() {
        throw new Workload.Rejected();
    }

    private static ApplicationContextRunner application(Class<?> listener, List<BiConsumer<Workload, Ledger>> code) {
        return runner.application(listener, 1, true, (app, n) -> run(code, app, n))
                .withUserConfiguration(
                        listener == PlainSpring.class ? FollowUps.Listeners.class : FollowUps.Handlers.class);
    }

    private static void run(List<BiConsumer<Workload, Ledger>> code, Workload app, int n) {
        code.get(n).accept(app, app.entities.find(Ledger.class, n));
    }

    private static ApplicationContextRunner withHeader(ApplicationContextRunner application, Runnable afterCall) {
        FanoutInterceptor interceptor = new FanoutInterceptor() {
            @Override
            public Scope beforeAppend(List<Append> batch) {
                return new Scope() {
                    @Override
                    public Map<String, String> headers(Append append) {
                        return Map.of("user", "ann");
                    }

                    @Override
                    public void close() {}
                };
            }

            @Override
            public Scope beforeDelivery(Delivery delivery) {
                return afterCall::run;
            }
        };
        return application.withBean(FanoutCustomizer.class, () -> builder -> builder.interceptor(interceptor));
    }

    private static List<String> handle(ApplicationContextRunner application, int events) {
        resetRows();
        List<String> tables = runner.run(application, events).tables();
        return Stream.concat(tables.stream(), rows().stream()).toList();
    }

    /** Returns the classes of each transaction's exception and its causes, and then the rows. */
    private static List<String> request(ApplicationContextRunner application) {
        resetRows();
        List<BiConsumer<Workload, Ledger>> code = new ArrayList<>(SUCCEEDING);
        code.addAll(UNRELATED);
        List<String> outcomes = new ArrayList<>();
        application.run(context -> {
            Workload app = context.getBean(Workload.class);
            for (int i = 0; i < code.size(); i++) {
                int n = i;
                Throwable thrown = catchThrowable(() -> app.within(Propagation.REQUIRED, () -> run(code, app, n)));
                outcomes.add(n + " "
                        + Stream.iterate(thrown, cause -> cause != null, Throwable::getCause)
                                .map(cause -> cause.getClass().getSimpleName())
                                .toList());
            }
        });
        outcomes.addAll(rows());
        return outcomes;
    }

    private static void resetRows() {
        database.execute("delete from ledger; insert into ledger select generate_series(0, "
                + (SUCCEEDING.size() + UNRELATED.size() - 1) + ")");
    }

    private static List<String> rows() {
        return database.column("select ledger::text from ledger order by id");
    }
}
