// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import jakarta.persistence.LockModeType;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.annotation.Propagation;

/**
 * The catalogue of {@link SpringComparisonTest}. To extend it, add a constant whose result does not depend on the order of
 * events. A handler runs its habits in this order, and each uses its own rows, so no combination deadlocks in plain Spring.
 */
enum Habit {
    SLOW_WORK_FIRST((app, n) -> app.work(n % 10 == 3 ? 120 : 0)),
    MAIL((app, n) -> app.calls.add("mail " + n)),
    SLOW_STATEMENT((app, n) -> app.jdbc.execute("select pg_sleep(" + (n % 20 == 5 ? 0.25 : 0) + ")")),
    RECORDED_ATTEMPT(Sharing.MAY_REPEAT_CALLS, (app, n) -> {
        app.within(Propagation.REQUIRES_NEW, () -> app.add("attempt", 0));
        app.add("attempt", 1);
    }),
    JOINING_SERVICES((app, n) -> Stream.of(Propagation.REQUIRED, Propagation.MANDATORY, Propagation.SUPPORTS)
            .forEach(mode -> app.within(mode, () -> app.write(mode + " " + n)))),
    SUSPENDING_SERVICES((app, n) -> Stream.of(Propagation.REQUIRES_NEW, Propagation.NOT_SUPPORTED)
            .forEach(
                    mode -> app.within(mode, () -> app.jdbc.update("insert into outside values (?)", mode + " " + n)))),
    NESTED_SERVICE((app, n) -> {
        try {
            app.within(Propagation.NESTED, () -> {
                app.write("nested " + n);
                app.jdbc.execute("select 1 / " + n % 3);
            });
        } catch (DataAccessException expected) {
            app.write("fallback " + n);
        }
    }),
    SQL_SAVEPOINT((app, n) -> {
        app.jdbc.execute("savepoint mine");
        app.write("savepoint " + n);
        app.jdbc.execute(n % 2 == 0 ? "rollback to savepoint mine" : "release savepoint mine");
    }),
    BEFORE_COMMIT((app, n) -> app.events.publishEvent(new Workload.BeforeCommit(() -> app.write("before " + n)))),
    AFTER_COMMIT((app, n) -> {
        app.add("listener", 1);
        app.events.publishEvent(
                new Workload.AfterCommit(() -> app.within(Propagation.REQUIRES_NEW, () -> app.add("listener", 100))));
    }),
    AFTER_ROLLBACK((app, n) -> app.events.publishEvent(new Workload.AfterRollback(() -> app.rollbacks.add(n)))),
    EVENT_WITHOUT_ID((app, n) -> app.events.publishEvent(new FollowUps.Requested("joined " + n))),
    EVENT_WITHOUT_TRANSACTION((app, n) -> app.within(
            Propagation.NOT_SUPPORTED, () -> app.events.publishEvent(new FollowUps.Requested("alone " + n)))),
    APPLICATION_EVENT((app, n) -> app.events.publishEvent(new FollowUps.Legacy("translated " + n))),
    SET_LOCAL((app, n) -> {
        app.observe("select coalesce(current_setting('app.actor', true), '')");
        app.jdbc.execute("set local app.actor = 'actor " + n + "'");
        app.jdbc.update("insert into written values (current_setting('app.actor'))");
    }),
    NOW((app, n) -> {
        app.observe("select count(*) from started where at = now() and pid = pg_backend_pid()");
        app.jdbc.update("insert into started values (now(), pg_backend_pid())");
    }),
    SERVER_SETTINGS((app, n) -> Stream.of("lock_timeout", "search_path", "transaction_isolation")
            .forEach(name -> app.jdbc.update("insert into written values (current_setting(?))", name))),
    TEMPORARY_TABLE(Sharing.MAY_REPEAT_CALLS, (app, n) -> {
        app.jdbc.execute("create temporary table scratch on commit drop as select " + n + " as n");
        app.jdbc.update("insert into written select 'scratch ' || n from scratch");
    }),
    ADVISORY_LOCK((app, n) -> {
        app.jdbc.execute("select pg_advisory_xact_lock(42)");
        int count = app.jdbc.queryForObject("select count(*) from written where what like 'number %'", Integer.class);
        app.write("number " + count);
    }),
    JPA((app, n) -> {
        app.entities.persist(new Account("account " + n, n));
        app.entities
                .find(Account.class, "total", LockModeType.PESSIMISTIC_WRITE)
                .add(n);
    }),
    REQUESTS_ON_THE_SAME_ROWS(Sharing.MAY_REPEAT_CALLS, (app, n) -> {
        app.add("stock " + (3 - n % 4), 1);
        app.startRequest(n, () -> IntStream.range(0, 4).forEach(row -> app.add("stock " + row, 100)));
        app.work(5);
    }),
    SLOW_WORK_LAST((app, n) -> app.work(n % 10 == 6 ? 120 : 0)),
    FAILING_NEIGHBOUR(Sharing.MAY_REPEAT_CALLS, (app, n) -> {
        if (n == 7) {
            throw new Workload.Rejected();
        }
    });

    /** Whether the habit can cause a failure or a lock conflict, which rolls back a shared transaction. */
    enum Sharing {
        SAME_CALLS,
        MAY_REPEAT_CALLS
    }

    final Sharing sharing;

    @SuppressWarnings("ImmutableEnumChecker") // the lambdas have no state
    final BiConsumer<Workload, Integer> action;

    Habit(BiConsumer<Workload, Integer> action) {
        this(Sharing.SAME_CALLS, action);
    }

    Habit(Sharing sharing, BiConsumer<Workload, Integer> action) {
        this.sharing = sharing;
        this.action = action;
    }
}
