// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.Status;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.redis.RedisSink;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

/** Appends an event in the row's transaction. Each store is a child: a plain projection, or the audited Redis sink. */
final class Outbox implements Application.Contender {

    private final @Nullable Auditing auditing;
    private final Set<Replica> replicas;
    private final Fanout<Connection> fanout;
    private final Set<Status.Failure> seenFailures = new HashSet<>();
    private volatile Instant started = Instant.MIN;

    Outbox(Approach approach, DataSource pool, Map<Replica, UnifiedJedis> stores, Duration lease) {
        boolean isAudited = approach == Approach.GATED;
        replicas = stores.keySet();
        FanoutBuilder<Connection> builder = builder(pool, lease);
        replicas.stream()
                .map(Replica::table)
                .distinct()
                .forEach(table -> builder.stream(table, s -> s.entities(table)));
        stores.forEach((replica, redis) -> builder.child(
                replica.name(),
                c -> isAudited
                        ? c.of(replica.table())
                                .fromBeginning()
                                .selfGated(sink(replica, redis))
                                .latestOnly()
                                .audit(Auditing.of(pool, replica))
                        : c.of(replica.table()).fromBeginning().projection(plain(redis))));
        fanout = builder.build();
        auditing = isAudited ? new Auditing(fanout, replicas) : null;
    }

    /** Returns a builder with the backoff of the dual writes. The default would last into the next phase. */
    static FanoutBuilder<Connection> builder(DataSource pool, Duration lease) {
        Settings settings = Settings.defaults().retryBackoff(Plan.BACKOFF).retryBackoffCap(Duration.ofSeconds(1));
        if (lease.compareTo(settings.leaseLength()) < 0) {
            settings = settings.heartbeatInterval(lease.dividedBy(5)).leaseLength(lease);
        }
        return Fanout.builder(PostgresStore.of(pool)).settings(settings);
    }

    private static RedisSink sink(Replica replica, UnifiedJedis redis) {
        return RedisSink.builder(redis, "sink")
                .key(entity -> Write.KEY_PREFIX + entity.id())
                .ownsKeys(
                        Write.KEY_PREFIX,
                        key -> EntityRef.of(replica.table(), key.substring(Write.KEY_PREFIX.length())))
                .build();
    }

    /** Sends the same commands as the dual writes, although the manual asks for an idempotent effect. */
    private static Projection plain(UnifiedJedis redis) {
        return event -> {
            try {
                Write.Kind kind = Write.Kind.valueOf(event.type().toUpperCase(Locale.ROOT));
                DualWrites.apply(
                        redis, kind, event.entity().id(), event.payload().json());
                return Outcome.applied();
            } catch (JedisException failure) {
                throw new OutageException("Redis is unreachable", failure);
            }
        };
    }

    @Override
    public void start() {
        started = Instant.now();
        if (auditing == null) {
            fanout.start();
        } else {
            auditing.start();
        }
        Application.repeat(Plan.POLL_INTERVAL, Executors.callable(this::signalBacklog));
    }

    @Override
    public void handle(String table, Write write, Runnable committed) throws Exception {
        fanout.inTransaction(tx -> {
            String value = Tables.write(tx, table, write).value();
            String type = write.kind().name().toLowerCase(Locale.ROOT);
            Append append = Append.to(table, write.id());
            return fanout.append(tx, value == null ? append.deleted(type, null) : append.eventJson(type, value));
        });
        committed.run();
    }

    @Override
    public void settle() throws InterruptedException {
        while (!fanout.status().isDrained()) {
            Thread.sleep(Plan.POLL_INTERVAL);
        }
        if (auditing != null) {
            auditing.awaitPass();
        }
    }

    /** Signals each store for which the status shows a new failure, or an undelivered event older than the tolerance. */
    private void signalBacklog() {
        Status status = fanout.status();
        boolean relayIsLate = status.lanes().stream().anyMatch(lane -> isLate(lane.lag()));
        for (Replica replica : replicas) {
            if (relayIsLate
                    || status.children().stream()
                            .filter(child -> child.child().equals(replica.name()))
                            .anyMatch(child -> isLate(child.lag()) || hasNewFailure(child))) {
                Signal.emit(replica, Signal.BACKLOG);
            }
        }
    }

    /** The status keeps a child's last failure after the child has recovered. */
    private boolean hasNewFailure(Status.Child child) {
        return child.failure()
                .filter(failure -> failure.at().isAfter(started) && seenFailures.add(failure))
                .isPresent();
    }

    private static boolean isLate(Status.Lag lag) {
        return lag.age().compareTo(Plan.TOLERANCE) >= 0;
    }
}
