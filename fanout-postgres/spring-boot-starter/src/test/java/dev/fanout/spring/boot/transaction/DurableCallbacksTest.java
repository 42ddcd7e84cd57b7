// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.spring.boot.transaction.WorkloadRunner.Numbered;
import dev.fanout.spring.boot.transaction.WorkloadRunner.PerEvent;
import dev.fanout.spring.boot.transaction.WorkloadRunner.Shared;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import jakarta.transaction.Synchronization;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.engine.spi.TransactionCompletionCallbacks.AfterCompletionCallback;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A delivery commits synchronously if, and only if, a callback of the application can act on its commit. */
@FanoutTest
@Tag("long")
class DurableCallbacksTest {

    private record Case(String name, String level, Consumer<Workload> handler) {}

    private static final List<Case> SPRING = List.of(
            new Case("no callback", "off", app -> {}),
            new Case("after-commit listener", "on", DurableCallbacksTest::listen),
            new Case("joining service", "off", app -> app.within(Propagation.REQUIRED, () -> {})),
            new Case("listener of each phase", "on", app -> app.events.publishEvent(new Services.Phases(phase -> {}))),
            new Case(
                    "synchronization",
                    "on",
                    app -> register(new TransactionSynchronization() {
                        @Override
                        public void afterCompletion(int status) {}
                    })),
            new Case(
                    "registered in beforeCommit",
                    "on",
                    app -> register(new TransactionSynchronization() {
                        @Override
                        public void beforeCommit(boolean readOnly) {
                            listen(app);
                        }
                    })),
            new Case("other transaction's", "off", app -> app.within(Propagation.REQUIRES_NEW, () -> listen(app))));

    private static final List<Case> HIBERNATE = List.of(
            new Case(
                    "changed entity",
                    "off",
                    app -> app.entities.find(Account.class, "total").add(1)),
            new Case(
                    "bulk update",
                    "off",
                    app -> app.entities
                            .createQuery("update Account set balance = 0")
                            .executeUpdate()),
            new Case(
                    "native update",
                    "off",
                    app -> app.entities
                            .createNativeQuery("update account set balance = 0")
                            .executeUpdate()),
            new Case("registered in a flush", "on", app -> {
                Ledger ledger = app.entities.find(Ledger.class, 0);
                ledger.afterUpdate = () -> listen(app);
            }),
            new Case("after-completion action", "on", DurableCallbacksTest::registerAction),
            new Case(
                    "Hibernate's synchronization",
                    "on",
                    app -> app.entities
                            .unwrap(SessionImplementor.class)
                            .getTransactionCoordinator()
                            .getLocalSynchronizations()
                            .registerSynchronization(stub(Synchronization.class))));

    /** These listeners stay with the manager, so they come last. */
    private static final List<Case> MANAGER = List.of(
            new Case(
                    "manager's begin listener",
                    "off",
                    app -> manager(app).addListener(new TransactionExecutionListener() {
                        @Override
                        public void beforeBegin(TransactionExecution transaction) {}
                    })),
            new Case(
                    "manager's commit listener",
                    "on",
                    app -> manager(app).addListener(new TransactionExecutionListener() {
                        @Override
                        public void afterCommit(TransactionExecution transaction, Throwable failure) {}
                    })));

    private static TestDatabase database;
    private static WorkloadRunner runner;

    @BeforeAll
    static void open(TestDatabase given) {
        database = given;
        runner = new WorkloadRunner(database);
        database.execute("insert into account values ('total', 0); insert into ledger values (0)");
        database.execute("""
                create table durability (name text, level text);
                create function record_level() returns trigger language plpgsql as $$ begin
                  update durability set level = current_setting('synchronous_commit') where level is null;
                  return null;
                end $$""");
    }

    @AfterAll
    static void close() {
        runner.close();
    }

    @ParameterizedTest(name = "shared={0}, jpa={1}, {2}")
    @CsvSource({"true, false, at-commit", "false, false, immediate", "true, true, immediate", "false, true, at-commit"})
    void only_callbacks_of_the_application_make_the_commit_synchronous(boolean shared, boolean jpa, String publish) {
        List<Case> cases = new ArrayList<>(SPRING);
        cases.addAll(jpa ? HIBERNATE : List.of());
        cases.addAll(MANAGER);
        database.execute("delete from durability");

        runner.application(shared ? Shared.class : PerEvent.class, 1, jpa, (app, n) -> {
                    app.jdbc.update(
                            "insert into durability values (?)", cases.get(n).name());
                    cases.get(n).handler().accept(app);
                })
                .withUserConfiguration(Services.class)
                .withPropertyValues("fanout.publish=" + publish)
                .run(context -> {
                    // The gate is the last write before the commit.
                    database.execute("drop trigger if exists at_checkpoint on fanout.gate; create trigger"
                            + " at_checkpoint after insert on fanout.gate execute function record_level()");
                    for (int n = 0; n < cases.size(); n++) {
                        WorkloadRunner.deliver(context, List.of(new Numbered(n)));
                    }
                });

        assertThat(database.column("select name || ': ' || level from durability"))
                .containsExactlyInAnyOrderElementsOf(cases.stream()
                        .map(each -> each.name() + ": " + each.level())
                        .toList());
    }

    private static void listen(Workload app) {
        app.events.publishEvent(new Workload.AfterCommit(() -> {}));
    }

    private static void register(TransactionSynchronization callback) {
        TransactionSynchronizationManager.registerSynchronization(callback);
    }

    private static ConfigurableTransactionManager manager(Workload app) {
        return app.events.getBean(ConfigurableTransactionManager.class);
    }

    private static void registerAction(Workload app) {
        AfterCompletionCallback callback = (_, _) -> {};
        app.entities
                .unwrap(SessionImplementor.class)
                .getTransactionCompletionCallbacks()
                .registerCallback(callback);
    }

    private static <T> T stub(Class<T> type) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(),
                new Class<?>[] {type},
                (proxy, method, arguments) ->
                        method.getDeclaringClass() == Object.class ? method.invoke(type, arguments) : null));
    }
}
