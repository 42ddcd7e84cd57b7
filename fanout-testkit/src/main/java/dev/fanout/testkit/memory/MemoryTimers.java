// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.internal.problem.TimerProblems;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Timers;
import dev.fanout.testkit.memory.EntityTable.EntityRow;
import dev.fanout.testkit.memory.TimerTable.TimerRow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Timers} in memory. A batch fires under the database's monitor, and has no byte limit. */
final class MemoryTimers implements Timers<MemoryTransaction> {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;
    private final Appends<MemoryTransaction> appends;

    MemoryTimers(MemoryDatabase database, NodeConnection nodeConnection, Appends<MemoryTransaction> appends) {
        this.appends = appends;
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public Duration schedule(MemoryTransaction tx, Timer timer, long seenVersion) {
        return nodeConnection.read(() -> {
            tx.requireLive();
            database.transactions.lock(tx, timer.key());
            long version = Optional.ofNullable(tx.entities.rows.get(timer.entity()))
                    .or(() -> database.entities.row(timer.entity()))
                    .map(EntityRow::version)
                    .orElse(0L);
            Instant now = database.clock.instant();
            Instant fireAt = timer.dueAt().isAfter(now) ? timer.dueAt() : now;
            tx.timers.put(
                    timer.key(), Optional.of(new TimerRow(timer, fireAt, Math.min(version, seenVersion), 0, null)));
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

    @Override
    public boolean exists(MemoryTransaction tx, String name, boolean inDefaultTenant) {
        return nodeConnection.read(() -> {
            tx.requireLive();
            return Stream.concat(tx.timers.keySet().stream(), database.timers.keys())
                    .anyMatch(key -> key.name().equals(name)
                            && key.tenant().equals(EntityRef.DEFAULT_TENANT) == inDefaultTenant
                            && isVisible(tx, key));
        });
    }

    @Override
    public void recordCaller(MemoryTransaction tx, Layout.Attachment attachment) {
        nodeConnection.read(() -> {
            tx.requireLive();
            return tx.problemWrites.add(() -> database.timers.recordCaller(attachment.declared()));
        });
    }

    @Override
    public void reportSkipped(MemoryTransaction tx, String child) {
        nodeConnection.read(() -> {
            tx.requireLive();
            return tx.problemWrites.add(() -> database.problems.report(TimerProblems.skipped(child), LATEST));
        });
    }

    private boolean isVisible(MemoryTransaction tx, Key key) {
        return tx.timers.getOrDefault(key, database.timers.find(key)).isPresent();
    }

    @Override
    public List<Waiting> list(Selection selection, int limit) {
        Comparator<Waiting> order = switch (selection.scope()) {
            case TENANT -> Comparator.comparing(Waiting::key);
            case REFUSED -> Comparator.comparing(Waiting::dueAt);
            case ALL, KEY, ENTITY -> Comparator.comparing(Waiting::nextAttemptAt);
        };
        return nodeConnection.read(() -> database.timers
                .all()
                .map(row -> new Waiting(
                        row.timer().key().name(),
                        row.timer().entity(),
                        row.timer().dueAt(),
                        row.fireAt(),
                        row.attempts(),
                        row.cause()))
                .filter(timer -> isSelected(timer, selection))
                .sorted(order)
                .limit(limit)
                .toList());
    }

    private static boolean isSelected(Waiting timer, Selection by) {
        return switch (by.scope()) {
            case ALL -> true;
            case REFUSED -> timer.cause() != null;
            case TENANT -> timer.entity().tenant().equals(by.tenant());
            case KEY ->
                timer.entity().tenant().equals(by.tenant()) && by.names().contains(timer.key());
            case ENTITY ->
                by.names().stream()
                        .anyMatch(id -> timer.entity().equals(new EntityRef(by.tenant(), by.entityType(), id)));
        };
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
        nodeConnection.read(() ->
                fireClaimed(claim(timer -> only.isEmpty() || only.contains(timer.key()), limit), firing));
    }

    @Override
    public List<Blocked> blocked() {
        return nodeConnection.read(() -> {
            Instant now = database.clock.instant();
            Set<EntityRef> seen = new HashSet<>();
            Map<String, Blocked> byHolder = new LinkedHashMap<>();
            for (TimerRow row : inDueOrder()) {
                Timer timer = row.timer();
                if (!row.fireAt().isAfter(now) && seen.add(timer.entity())) {
                    String holder =
                            holder(timer).map(MemoryTransaction::toString).orElse("");
                    byHolder.putIfAbsent(holder, new Blocked(timer.key(), timer.entity(), holder));
                }
            }
            return List.copyOf(byHolder.values());
        });
    }

    @Override
    public void awaitAndFire(
            Blocked timer, Lock lock, Duration timeout, int limit, long bytes, Firing<MemoryTransaction> firing) {
        nodeConnection.read(() -> {
            database.transactions.awaitUnlocked(lock == Lock.ENTITY ? timer.entity() : timer.key(), timeout);
            return fireClaimed(claim(other -> other.entity().equals(timer.entity()), limit), firing);
        });
    }

    private List<TimerRow> inDueOrder() {
        return database.timers
                .all()
                .sorted(Comparator.comparing(row -> row.timer().dueAt()))
                .toList();
    }

    private Optional<MemoryTransaction> holder(Timer timer) {
        return database.transactions.holder(timer.key()).or(() -> database.transactions.holder(timer.entity()));
    }

    private List<Due> claim(Predicate<Timer> selected, int limit) {
        Instant now = database.clock.instant();
        Set<EntityRef> ended = new HashSet<>();
        List<Due> due = new ArrayList<>();
        for (TimerRow row : inDueOrder()) {
            Timer timer = row.timer();
            boolean available = !row.fireAt().isAfter(now)
                    && selected.test(timer)
                    && holder(timer).isEmpty();
            if (available && due.size() < limit && !ended.contains(timer.entity())) {
                due.add(new Due(timer, target(row), row.attempts()));
            } else if (row.cause() == null || row.cause().equals(LOCK_CONFLICT)) {
                ended.add(timer.entity());
            }
        }
        return due;
    }

    private boolean fireClaimed(List<Due> due, Firing<MemoryTransaction> firing) {
        if (due.isEmpty()) {
            return false;
        }
        try (MemoryTransaction tx = database.beginWithoutWaiting()) {
            tx.wrote();
            List<Key> finished = firing.fire(tx, appends, due);
            finished.forEach(key -> tx.timers.put(key, Optional.empty()));
            Instant expiresAt = database.clock.instant().plus(TimerProblems.DROPPED_FOR);
            TimerProblems.dropped(due, finished)
                    .forEach(problem -> tx.problemWrites.add(() -> database.problems.report(problem, expiresAt)));
            tx.commit();
        }
        return true;
    }

    private Target target(TimerRow timer) {
        EntityRef entity = timer.timer().entity();
        EntityRow row = database.entities.row(entity).orElse(null);
        if (row == null) {
            return Target.ABSENT;
        }
        long erased = database.erasures.version(row.no());
        if (timer.entityVersion() < erased || row.version() == erased) {
            return Target.ERASED;
        }
        boolean deletedSince = timer.entityVersion() < database.entities.lastTombstone(entity);
        return row.deleted() || deletedSince ? Target.DELETED : Target.LIVE;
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
                        .filter(row -> row.timer().equals(retry.timer())
                                && !database.transactions.isLocked(row.timer().key()))
                        .ifPresent(row -> database.timers.put(new TimerRow(
                                row.timer(),
                                Collections.max(List.of(
                                        row.timer().dueAt(),
                                        database.clock.instant().plus(retry.delay()))),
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

    @Override
    public boolean isLockConflict(RuntimeException failure) {
        return false;
    }
}
