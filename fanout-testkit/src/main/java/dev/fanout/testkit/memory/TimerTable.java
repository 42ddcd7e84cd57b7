// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.ChildSpec;
import dev.fanout.Status;
import dev.fanout.internal.problem.TimerProblems;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Timers;
import dev.fanout.internal.store.Timers.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The committed timers. */
final class TimerTable {

    private final Map<Timers.Key, TimerRow> rows = new LinkedHashMap<>();
    private final UndoLog undoLog;
    private final Map<String, Boolean> callers = new LinkedHashMap<>();

    /** A timer with the time of its next attempt, and its entity's version at scheduling. */
    record TimerRow(
            Timer timer,
            Instant fireAt,
            long entityVersion,
            int attempts,
            @Nullable String cause) {

        /** Returns the id of its first event, which tells it from a later timer with the same key. */
        String id() {
            return timer.append().events().getFirst().id().toString();
        }
    }

    TimerTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    void recordCaller(String child) {
        if (!callers.containsKey(child)) {
            undoLog.put(callers, child, true);
        }
    }

    /** Returns whether a child's handler has used timers, also under a former name. */
    boolean mayBeUsedBy(Layout.Attachment child) {
        return !child.kind().equals(ChildSpec.Kind.SELF_GATED.name())
                && Stream.concat(Stream.of(child.child()), child.formerNames().stream())
                        .anyMatch(callers::containsKey);
    }

    Optional<TimerRow> find(Timers.Key key) {
        return Optional.ofNullable(rows.get(key));
    }

    Stream<Timers.Key> keys() {
        return rows.keySet().stream();
    }

    /** Returns the timers in the order of their next attempts. */
    Stream<TimerRow> all() {
        return List.copyOf(rows.values()).stream().sorted(Comparator.comparing(TimerRow::fireAt));
    }

    void put(TimerRow row) {
        undoLog.put(rows, row.timer().key(), row);
    }

    long removeIf(Predicate<TimerRow> removed) {
        return undoLog.removeIf(rows, key -> find(key).filter(removed).isPresent());
    }

    /** Applies a transaction's writes, in which an empty value is a deletion. */
    void commit(Map<Timers.Key, Optional<TimerRow>> writes) {
        writes.forEach((key, row) -> row.ifPresentOrElse(this::put, () -> undoLog.remove(rows, key)));
    }

    /** Makes some timers due earlier. A timer that was not due yet gets its next attempt now at the earliest, so it is not overdue. */
    void advance(Duration by, Instant now, Predicate<String> ids) {
        all().filter(row -> ids.test(row.id())).forEach(row -> {
            Timer was = row.timer();
            Timer timer = new Timer(was.key(), was.dueAt().minus(by), was.append(), was.streams(), was.historyOnly());
            Instant shifted = row.fireAt().minus(by);
            Instant fireAt = row.fireAt().isAfter(now) && shifted.isBefore(now) ? now : shifted;
            put(new TimerRow(timer, fireAt, row.entityVersion(), row.attempts(), row.cause()));
        });
    }

    List<Status.Problem> problems(Instant now) {
        Stream<Status.Problem> overdue = all().limit(1)
                .filter(row -> row.fireAt().plus(TimerProblems.OVERDUE_AFTER).isBefore(now))
                .map(row -> TimerProblems.overdue(
                        row.timer().key().name(), row.timer().entity(), Duration.between(row.fireAt(), now)));
        Stream<Status.Problem> refused = all().sorted(
                        Comparator.comparing(row -> row.timer().dueAt()))
                .flatMap(row -> Stream.ofNullable(row.cause())
                        .map(cause -> TimerProblems.refused(
                                row.timer().key().name(), row.timer().entity(), row.attempts(), cause)))
                .limit(TimerProblems.MAX_LISTED);
        return Stream.concat(overdue, refused).toList();
    }
}
