// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.handler.CallGrouping;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import javax.sql.DataSource;

/**
 * A list handler reserves item 2 seven times and then item 1, while a request reserves the items 1 and 2. It runs on the engine that
 * this class was loaded with, and so takes and returns only types of the JDK.
 */
public record ListDeadlock(DataSource dataSource, int maxBatch) implements Callable<List<String>> {

    /** Returns the delivery's conflicts and failures. Throws if the request fails. */
    @Override
    public List<String> call() throws Exception {
        Queue<String> incidents = new ConcurrentLinkedQueue<>();
        try (Fanout<Connection> fanout = engine(incidents);
                Connection request = dataSource.getConnection()) {
            fanout.inTransaction(tx -> {
                for (int order = 1; order <= 8; order++) {
                    fanout.append(tx, Append.to("order", "o" + order).event("placed", order < 8 ? 2 : 1));
                }
                return null;
            });
            request.setAutoCommit(false);
            // The other sessions wait longer, so an unguarded deadlock always fails the request.
            execute(request, "set local deadlock_timeout = '3s'");
            reserve(request, 1);
            fanout.start();
            await().atMost(Engines.PATIENCE).pollInSameThread().until(() -> blocksAnotherSession(request));
            reserve(request, 2);
            request.commit();
            await().atMost(Engines.PATIENCE).until(() -> fanout.status().isDrained());
        }
        return List.copyOf(incidents);
    }

    private Fanout<Connection> engine(Queue<String> incidents) {
        return Fanout.builder(PostgresStore.of(dataSource))
                .listener(new FanoutListener() {
                    @Override
                    public void conflicted(String child, int partition) {
                        incidents.add("conflict");
                    }

                    @Override
                    public void failed(String child, int partition, int attempts, Throwable cause, Duration pause) {
                        incidents.add(cause.toString());
                    }
                })
                .stream("orders", s -> s.entities("order").partitions(1))
                .child("stock", c -> c.of("orders").fromBeginning().transactional(new Reservations(maxBatch)))
                .build();
    }

    private static boolean blocksAnotherSession(Connection request) throws SQLException {
        try (Statement statement = request.createStatement();
                ResultSet waiting = statement.executeQuery(
                        "select from pg_locks where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))")) {
            return waiting.next();
        }
    }

    private static void reserve(Connection tx, int item) throws SQLException {
        execute(tx, "update stock set reserved = reserved + 1 where item = " + item);
    }

    private static void execute(Connection tx, String sql) throws SQLException {
        try (Statement statement = tx.createStatement()) {
            statement.execute(sql);
        }
    }

    private record Reservations(int eventsPerTransaction) implements TransactionalProjection<Connection>, CallGrouping {

        @Override
        public boolean mayJoin(Event first, int size, Event next) {
            return size < eventsPerTransaction;
        }

        @Override
        public Outcome apply(Event event, Connection tx) throws SQLException {
            reserve(tx, event.payload().as(Integer.class));
            return Outcome.applied();
        }

        @Override
        public List<Outcome> apply(List<Event> list, Connection tx) throws SQLException {
            List<Outcome> outcomes = new ArrayList<>();
            for (Event event : list) {
                outcomes.add(apply(event, tx));
            }
            return outcomes;
        }
    }
}
