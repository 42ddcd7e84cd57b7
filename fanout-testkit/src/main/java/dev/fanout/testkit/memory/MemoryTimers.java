// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.spi.internal.Timers;
import dev.fanout.testkit.memory.EntityTable.EntityRow;
import dev.fanout.testkit.memory.TimerTable.TimerRow;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Implements {@link Timers} in memory. A batch fires under the database's monitor, and has no byte limit. */
final class MemoryTimers implements Timers<MemoryTransaction> {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryTimers(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public Duration schedule(MemoryTransaction tx, Timer timer) {
        return nodeConnection.read(() -> {
            tx.requireLive();
            database.transactions.lock(tx, timer.key());
            database.timers.markUsed();
            long version = Optional.ofNullable(tx.entities.rows.get(timer.entity()))
                    .or(() -> database.entities.row(timer.entity()))
                    .map(EntityRow::version)
                    .orElse(0L);
            Instant now = database.clock.instant();
            Instant fireAt = timer.dueAt().isAfter(now) ? timer.dueAt() : now;
            tx.timers.put(timer.key(), Optional.of(new TimerRow(timer, fireAt, version, 0, null)));
            return Duration.between(now, fireAt);
        });
    }

    @Override
    public boolean cancel(MemoryTransaction tx, Key key) {
        return nodeConnection.read(() -> {
            tx.requireLive();
            if (!isVisible(tx, key)) {
                return false;
            }
            database.transactions.lock(tx, key);
            boolean exists = isVisible(tx, key);
            tx.timers.put(key, Optional.empty());
            return exists;
        });
    }

    private boolean isVisible(MemoryTransaction tx, Key key) {
        return tx.timers.getOrDefault(key, database.timers.find(key)).isPresent();
    }

    @Override
    public Poll poll() {
        return nodeConnection.read(() -> {
            Instant now = database.clock.instant();
            return new Poll(
                    database.timers.all().anyMatch(row -> !row.fireAt().isAfter(now)),
                    database.timers
                            .all()
                            .filter(row -> row.fireAt().isAfter(now))
                            .findFirst()
                            .map(row -> Duration.between(now, row.fireAt())));
        });
    }

    @Override
    public void fire(List<Key> only, int limit, long bytes, Firing<MemoryTransaction> firing) {
        nodeConnection.read(() -> {
            Instant now = database.clock.instant();
            List<Due> due = database.timers
                    .all()
                    .filter(row -> !row.fireAt().isAfter(now))
                    .filter(row -> only.isEmpty() || only.contains(row.timer().key()))
                    .filter(row -> !database.transactions.isLocked(row.timer().key())
                            && !database.transactions.isLocked(row.timer().entity()))
                    .limit(limit)
                    .map(row -> new Due(row.timer(), target(row), row.attempts()))
                    .toList();
            if (!due.isEmpty()) {
                try (MemoryTransaction tx = database.beginWithoutWaiting()) {
                    tx.wrote();
                    firing.fire(tx, due).forEach(key -> tx.timers.put(key, Optional.empty()));
                    tx.commit();
                }
            }
            return due;
        });
    }

    private Target target(TimerRow timer) {
        return database.entities
                .row(timer.timer().entity())
                .map(row -> row.deleted() || timer.entityVersion() < database.erasures.version(row.no())
                        ? Target.GONE
                        : Target.LIVE)
                .orElse(Target.ABSENT);
    }

    @Override
    public boolean hasParkedCalls(String child) {
        return nodeConnection.read(() -> database.layout
                .layout()
                .attachment(child)
                .filter(database.timers::mayBeUsedBy)
                .filter(serving -> database.parked.hasFirstDeliveries(serving, null))
                .isPresent());
    }

    @Override
    public void postpone(List<Retry> retries) {
        nodeConnection.writeAsync(() -> {
            for (Retry retry : retries) {
                database.timers
                        .find(retry.timer().key())
                        .filter(row -> row.timer().equals(retry.timer()))
                        .ifPresent(row -> database.timers.put(new TimerRow(
                                row.timer(),
                                database.clock.instant().plus(retry.delay()),
                                row.entityVersion(),
                                row.attempts() + 1,
                                retry.cause() == null ? row.cause() : retry.cause())));
            }
            return true;
        });
    }

    @Override
    public long erase(String tenant, @Nullable EntityRef entity) {
        return nodeConnection.write(() -> database.timers.removeIf(row -> entity == null
                ? row.timer().key().tenant().equals(tenant)
                : row.timer().entity().equals(entity)));
    }
}
