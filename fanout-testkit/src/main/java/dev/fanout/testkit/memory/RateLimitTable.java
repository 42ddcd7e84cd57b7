// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Rate;
import dev.fanout.RateLimits.Limit;
import dev.fanout.RateLimits.Scope;
import dev.fanout.RateLimits.Target;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.RateLimitRecords.Source;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/** The rate limits, and the last reservation of each schedule. */
final class RateLimitTable {

    private record Key(Target target, Source source) {}

    private record Row(Rate rate, long stamp) {}

    private record Schedule(Instant reservedAt, Duration startsIn, Duration length, Rate rate, Instant throttledUntil) {

        Duration startsAfter(Instant now) {
            return now.isBefore(reservedAt) ? startsIn : startsIn.minus(Duration.between(reservedAt, now));
        }
    }

    private final Map<Key, Row> rows = new LinkedHashMap<>();
    private final Map<Target, Schedule> schedules = new HashMap<>();
    private final UndoLog undoLog;
    private long stamps;

    RateLimitTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    long stamp(LayoutTable layout) {
        return rows.entrySet().stream()
                .filter(row -> layout.layout()
                        .attachment(row.getKey().target().child())
                        .isPresent())
                .mapToLong(row -> row.getValue().stamp())
                .sum();
    }

    List<Limit> list(Layout layout, Instant now) {
        return rows.keySet().stream()
                .map(Key::target)
                .distinct()
                .flatMap(target -> layout.attachment(target.child()).stream()
                        .map(child -> limit(
                                target,
                                !(child.paused() && target.scope() == Scope.CHILD) && isThrottled(target, now))))
                .toList();
    }

    private Limit limit(Target target, boolean throttled) {
        Optional<Rate> declared = rate(target, Source.DECLARED);
        Optional<Rate> override = rate(target, Source.OPERATOR);
        return new Limit(target, override.or(() -> declared).orElseThrow(), declared, override.isPresent(), throttled);
    }

    private Optional<Rate> rate(Target target, Source source) {
        return Optional.ofNullable(rows.get(new Key(target, source))).map(Row::rate);
    }

    private boolean isThrottled(Target limit, Instant now) {
        return schedules.keySet().stream()
                .anyMatch(target ->
                        limitOf(target).equals(limit) && throttledUntil(target).isAfter(now));
    }

    private Target limitOf(Target target) {
        boolean hasOwn = rate(target, Source.DECLARED).isPresent()
                || rate(target, Source.OPERATOR).isPresent();
        return hasOwn ? target : new Target(target.child(), target.scope(), "", "");
    }

    Instant throttledUntil(Target target) {
        Schedule schedule = schedules.get(target);
        return schedule == null ? Instant.EPOCH : schedule.throttledUntil();
    }

    void put(Target target, Source source, Rate rate) {
        // The multiplier scatters the stamps, so that different sets of rows have different sums.
        undoLog.put(rows, new Key(target, source), new Row(rate, ((++stamps * 0x9E3779B97F4A7C15L) >>> 33) + 1));
    }

    boolean remove(Target target, Source source) {
        return undoLog.remove(rows, new Key(target, source)) > 0;
    }

    void removeChildren(Predicate<String> children) {
        undoLog.removeIf(rows, key -> children.test(key.target().child()));
    }

    void rename(String child, String newName) {
        removeChildren(newName::equals);
        new LinkedHashMap<>(rows).forEach((key, row) -> {
            Target target = key.target();
            if (target.child().equals(child)) {
                put(new Target(newName, target.scope(), target.tenant(), target.instance()), key.source(), row.rate());
            }
        });
        removeChildren(child::equals);
    }

    Duration reserve(Target target, Rate rate, int permits, Duration horizon, Instant now) {
        Schedule last = schedules.get(target);
        Duration wait = last == null ? Duration.ZERO : waitAfter(last, rate, now);
        Instant latest = now.plus(RateLimitRecords.THROTTLED_FOR);
        Instant before = throttledUntil(target);
        Instant throttledUntil = wait.toNanos() > 0 ? latest.plus(wait) : before.isBefore(latest) ? before : latest;
        Duration length = rate.period().multipliedBy(permits).dividedBy(rate.events());
        Duration startsIn = wait;
        if (last != null && wait.compareTo(horizon) > 0) {
            startsIn = Collections.min(List.of(last.startsAfter(now), wait));
            length = wait.minus(startsIn);
        }
        undoLog.put(schedules, target, new Schedule(now, startsIn, length, rate, throttledUntil));
        return wait;
    }

    private static Duration waitAfter(Schedule last, Rate rate, Instant now) {
        Duration startsIn = last.startsAfter(now);
        Duration endsIn = startsIn.plus(last.length());
        if (last.rate().eventsPerSecond() != rate.eventsPerSecond() && !hasLapsed(endsIn)) {
            Duration kept = Collections.min(List.of(last.length(), RateLimitRecords.CATCH_UP));
            endsIn = startsIn.compareTo(RateLimitRecords.THROTTLED_FOR) > 0
                    ? RateLimitRecords.CATCH_UP
                    : startsIn.plus(Collections.max(List.of(kept, rate.period().dividedBy(rate.events()))));
        }
        return hasLapsed(endsIn) ? Duration.ZERO : endsIn;
    }

    private static boolean hasLapsed(Duration endsIn) {
        return endsIn.plus(RateLimitRecords.CATCH_UP).isNegative();
    }

    void cancel(Target target, Duration age, Instant now) {
        Schedule last = schedules.get(target);
        if (last != null && !last.reservedAt().plus(last.startsIn()).plus(age).isAfter(now)) {
            undoLog.put(
                    schedules,
                    target,
                    new Schedule(
                            last.reservedAt(), last.startsIn(), Duration.ZERO, last.rate(), last.throttledUntil()));
        }
    }

    void sweep(Instant now) {
        Map.copyOf(schedules).forEach((target, schedule) -> {
            if (schedule.startsAfter(now).plus(schedule.length()).plusMinutes(1).isNegative()) {
                undoLog.remove(schedules, target);
            }
        });
    }
}
