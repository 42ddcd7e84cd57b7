// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import jakarta.persistence.EntityManager;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BiConsumer;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** The services that a handler's code uses during one run, and a record of what it did outside the database. */
final class Workload {

    record BeforeCommit(Runnable work) {}

    record AfterCommit(Runnable work) {}

    record AfterRollback(Runnable work) {}

    static final class Rejected extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    final Queue<String> calls = new ConcurrentLinkedQueue<>();
    final Queue<Integer> rollbacks = new ConcurrentLinkedQueue<>();
    final Queue<String> transactionState = new ConcurrentLinkedQueue<>();
    final JdbcTemplate jdbc;
    final EntityManager entities;
    final BiConsumer<Workload, Integer> code;
    private final PlatformTransactionManager manager;
    private final Map<Integer, CompletableFuture<Void>> requests = new ConcurrentHashMap<>();

    @Autowired
    ApplicationContext events;

    Workload(
            JdbcTemplate jdbc,
            EntityManager entities,
            PlatformTransactionManager manager,
            BiConsumer<Workload, Integer> code) {
        this.jdbc = jdbc;
        this.entities = entities;
        this.manager = manager;
        this.code = code;
    }

    void write(String what) {
        jdbc.update("insert into written values (?)", what);
    }

    void add(String row, int amount) {
        jdbc.update(
                "insert into account values (?, ?) on conflict (id) do update set balance = account.balance + ?",
                row,
                amount,
                amount);
    }

    /** Records a value that earlier events of a shared transaction may change. */
    void observe(String query) {
        transactionState.add(jdbc.queryForObject(query, String.class));
    }

    void within(Propagation propagation, Runnable work) {
        TransactionTemplate template = new TransactionTemplate(manager);
        template.setPropagationBehavior(propagation.value());
        template.executeWithoutResult(status -> work.run());
    }

    void work(long millis) {
        try {
            Thread.sleep(millis); // simulated work
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Starts one request for every four events, while the handler holds its locks. */
    void startRequest(int event, Runnable work) {
        var _ = requests.computeIfAbsent(
                event / 4,
                key -> CompletableFuture.runAsync(
                        () -> within(Propagation.REQUIRED, work), task -> new Thread(task).start()));
    }

    /** Throws if a request has failed. */
    void awaitRequests() {
        requests.values().forEach(CompletableFuture::join);
    }

    @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
    void on(BeforeCommit event) {
        event.work().run();
    }

    @TransactionalEventListener
    void on(AfterCommit event) {
        event.work().run();
    }

    @TransactionalEventListener(phase = TransactionPhase.AFTER_ROLLBACK)
    void on(AfterRollback event) {
        event.work().run();
    }
}
