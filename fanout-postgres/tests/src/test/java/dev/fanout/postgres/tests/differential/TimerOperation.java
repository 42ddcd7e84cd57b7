// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Appends.EntityAppend;
import dev.fanout.internal.store.Appends.NewEvent;
import dev.fanout.internal.store.Timers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/** An operation of {@link Timers}. Each commits on its own, while open transactions hold the locks of entities. */
record TimerOperation(Kind kind, String name, EntityRef entity, int second) implements Operation {

    private static final int LIMIT = 100;

    enum Kind {
        SCHEDULE,
        CANCEL,
        FIRE,
        AWAIT,
        POSTPONE,
        REPORT_SKIPPED,
        ERASE
    }

    /** Inserts timer operations into a sequence. Due times are distinct, because ties have no order. */
    static void insert(List<Operation> operations, long seed) {
        Dice dice = new Dice(31 * seed + 17);
        List<EntityRef> entities = List.of(dice.entity(), dice.entity());
        int count = dice.below(3) == 0 ? 20 : 0;
        for (int i = 0; i < count; i++) {
            Kind kind = dice.below(3) == 0 ? Kind.SCHEDULE : dice.pick(List.of(Kind.values()));
            operations.add(
                    dice.below(operations.size()),
                    new TimerOperation(kind, "t" + dice.below(4), dice.pick(entities), count * dice.below(10) + i));
        }
    }

    /** A refused append may or may not have kept its entity's lock. */
    @Override
    public boolean isSkipped(Side<?> side) {
        return side.slots.stream().anyMatch(slot -> !slot.unsure.isEmpty());
    }

    @Override
    public <T> String on(Side<T> side) throws Exception {
        Timers<T> timers = side.store.timers();
        Timers.Key key = new Timers.Key(entity.tenant(), name);
        List<Object> results = new ArrayList<>();
        List<Timers.Due> claimed = new ArrayList<>();
        Timers.Firing<T> firing = (tx, appends, due) -> {
            // PostgreSQL meets the lock of an uncommitted entity only in the append.
            due.stream()
                    .filter(one -> one.target() != Timers.Target.ABSENT
                            || side.slots.stream()
                                    .noneMatch(slot ->
                                            slot.locked.contains(one.timer().entity())))
                    .forEach(claimed::add);
            return kind == Kind.POSTPONE
                    ? List.of()
                    : claimed.stream().map(one -> one.timer().key()).toList();
        };
        switch (kind) {
            case SCHEDULE -> commit(side, tx -> timers.schedule(tx, timer(key), Timers.CURRENT_VERSION));
            case CANCEL -> commit(side, tx -> results.add(timers.cancel(tx, key)));
            case REPORT_SKIPPED -> commit(side, tx -> timers.reportSkipped(tx, name));
            case ERASE -> results.add(timers.erase(entity.tenant(), second % 2 == 0 ? entity : null));
            case FIRE -> timers.fire(List.of(), LIMIT, Long.MAX_VALUE, firing);
            case AWAIT ->
                timers.awaitAndFire(
                        new Timers.Blocked(key, entity, ""),
                        Timers.Lock.TIMER,
                        Duration.ofMinutes(1),
                        LIMIT,
                        Long.MAX_VALUE,
                        firing);
            case POSTPONE -> {
                timers.fire(List.of(key), LIMIT, Long.MAX_VALUE, firing);
                timers.postpone(claimed.stream()
                        .map(due ->
                                new Timers.Retry(due.timer(), Duration.ofHours(1), second % 2 == 0 ? "refused" : null))
                        .toList());
            }
        }
        claimed.forEach(due -> results.add(due.timer().key() + " " + due.target()));
        Timers.Poll poll = timers.poll();
        return results + " due " + poll.due() + ", later " + poll.next().isPresent() + ", none blocked "
                + timers.blocked().isEmpty()
                + (kind == Kind.SCHEDULE ? ", parked calls " + timers.hasParkedCalls("table") : "")
                + side.store.lag().read().problems().stream()
                        .filter(problem -> problem.kind().startsWith("timer_"))
                        .map(problem -> problem.subject() + ": " + problem.cause())
                        .sorted()
                        .toList();
    }

    private Timers.Timer timer(Timers.Key key) {
        NewEvent event = new NewEvent(new UUID(0x7000, second), "asset.due", "{}", Map.of(), false, List.of());
        EntityAppend append = new EntityAppend(
                entity, OptionalLong.empty(), OptionalLong.empty(), Optional.empty(), List.of(event), Optional.empty());
        return new Timers.Timer(key, Instant.ofEpochSecond(second), append, Set.of(), true);
    }

    private static <T> void commit(Side<T> side, Consumer<T> work) throws Exception {
        side.store.appends().inTransaction(tx -> {
            work.accept(tx);
            return true;
        });
    }
}
