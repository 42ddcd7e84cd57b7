// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import dev.fanout.Audit;
import dev.fanout.Audits;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.postgres.AuditQuery;
import dev.fanout.redis.RedisKeys;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import redis.clients.jedis.UnifiedJedis;

/** Declares the audits, which only report, and turns their findings into signals. */
final class Auditing {

    private static final int MAX_FINDINGS = 10_000;

    private final Fanout<Connection> fanout;
    private final Set<Replica> replicas;
    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    Auditing(Fanout<Connection> fanout, Set<Replica> replicas) {
        this.fanout = fanout;
        this.replicas = replicas;
    }

    /** Returns an audit that expects the table's rows. */
    static Audit of(DataSource pool, Replica replica) {
        String rows = "select id, value as document, updated_at from " + replica.table();
        return Audit.defaults()
                .source(AuditQuery.of(pool, replica.table(), rows)
                        .changedAtColumn("updated_at")
                        .source())
                .interval(Plan.CHECK_INTERVAL)
                .grace(Plan.GRACE);
    }

    /** Builds an engine without streams, which only audits stores that the application writes itself. */
    static Auditing shadow(DataSource pool, Map<Replica, UnifiedJedis> stores, Duration lease) {
        FanoutBuilder<Connection> builder = Outbox.builder(pool, lease);
        stores.forEach((replica, redis) -> builder.audit(
                replica.name(), of(pool, replica).store(RedisKeys.of(redis, Write.KEY_PREFIX, replica.table()))));
        return new Auditing(builder.build(), stores.keySet());
    }

    /** Starts the engine, and polls its findings. */
    void start() {
        fanout.start();
        Application.repeat(Plan.POLL_INTERVAL, Executors.callable(this::signalFindings));
    }

    /** Signals the findings that this process has not reported yet. */
    private synchronized void signalFindings() {
        for (Replica replica : replicas) {
            for (Audits.Finding finding : fanout.audits().findings(replica.name(), MAX_FINDINGS)) {
                if (seen.add(replica.name() + finding.key() + finding.foundAt())) {
                    finding.entity().ifPresent(entity -> Signal.emit(replica, entity.id()));
                }
            }
        }
    }

    /** Waits for a new pass of each audit, and reports its findings. */
    void awaitPass() throws InterruptedException {
        Map<String, Long> passes = new HashMap<>();
        replicas.forEach(replica -> passes.put(replica.name(), fanout.audits().run(replica.name())));
        while (!passes.isEmpty()) {
            passes.entrySet()
                    .removeIf(pass -> fanout.audits()
                            .find(pass.getKey())
                            .flatMap(Audits.Summary::lastPass)
                            .filter(last -> last.number() >= pass.getValue())
                            .isPresent());
            Thread.sleep(Plan.POLL_INTERVAL);
        }
        // A hot item's finding can outlast the divergence that caused it, and now stand for a later one.
        seen.clear();
        signalFindings();
    }
}
