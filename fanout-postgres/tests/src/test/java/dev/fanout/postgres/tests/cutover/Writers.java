// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.cutover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Engines;
import java.sql.Connection;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;

/** A thread for each tenant that appends to new and existing orders, and records each event in the table written. */
final class Writers implements AutoCloseable {

    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> attempts = new ConcurrentHashMap<>();
    private final Map<String, Integer> commits = new ConcurrentHashMap<>();
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private final Fanout<Connection> fanout;
    private volatile boolean stopped;

    Writers(DataSource pool) {
        fanout = OrderService.streams(pool).build();
    }

    void start() {
        stopped = false;
        for (String tenant : OrderService.TENANTS) {
            threads.add(CompletableFuture.runAsync(
                    () -> {
                        while (!stopped) {
                            int attempt = attempts.merge(tenant, 1, Integer::sum);
                            tryAppend(
                                    tenant,
                                    attempt % 2 == 0 ? "new-" + attempt : "old-" + attempt % 5,
                                    attempt % 3 == 0);
                        }
                    },
                    Engines.ASIDE));
        }
    }

    /** Returns whether the commit was acknowledged. An append may fail during a move, but must not be lost. */
    boolean tryAppend(String tenant, String id, boolean bySql) {
        String note = UUID.randomUUID().toString();
        try {
            fanout.inTransaction(tx -> {
                if (bySql) {
                    OrderService.execute(
                            tx,
                            "insert into written select t, i, fanout.emit('order', i, 'order.noted', to_jsonb(n), t), n"
                                    + " from (values (?, ?, ?)) v (t, i, n)",
                            tenant,
                            id,
                            note);
                } else {
                    long version = fanout.append(tx, noted(tenant, id, note)).version();
                    OrderService.execute(tx, "insert into written values (?, ?, ?, ?)", tenant, id, version, note);
                }
                OrderService.execute(
                        tx,
                        "insert into product values (?, ?, ?) on conflict (id) do update set note = excluded.note",
                        tenant + "-" + id,
                        tenant,
                        note);
                OrderService.execute(tx, "select pg_sleep(0.15)"); // simulated work
                return null;
            });
        } catch (Exception failed) {
            return false;
        }
        acknowledged.add(note);
        commits.merge(tenant, 1, Integer::sum);
        return true;
    }

    void scheduleDueTimer(String tenant) throws Exception {
        fanout.inTransaction(tx -> {
            fanout.schedule(tx, "reminder", Instant.now(), noted(tenant, "reminded", "timer"));
            OrderService.execute(tx, "insert into written values (?, 'reminded', 1, 'timer')", tenant);
            return null;
        });
    }

    void awaitAttempts() {
        awaitMore(attempts);
    }

    void awaitCommits() {
        awaitMore(commits);
    }

    Set<String> acknowledged() {
        return acknowledged;
    }

    void stop() {
        stopped = true;
        threads.forEach(CompletableFuture::join);
    }

    @Override
    public void close() {
        stop();
        fanout.close();
    }

    private static void awaitMore(Map<String, Integer> counts) {
        Map<String, Integer> before = Map.copyOf(counts);
        OrderService.eventually(() -> assertThat(OrderService.TENANTS)
                .allMatch(tenant -> counts.getOrDefault(tenant, 0) > before.getOrDefault(tenant, 0) + 4));
    }

    private static Append noted(String tenant, String id, String note) {
        return Append.to(new EntityRef(tenant, "order", id)).eventJson("order.noted", '"' + note + '"');
    }
}
