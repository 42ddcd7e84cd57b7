// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.Event;
import dev.fanout.HandlerTimeoutException;
import dev.fanout.Outcome;
import dev.fanout.Queue.State;
import dev.fanout.internal.queue.Subscriber;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Queues.Behind;
import dev.fanout.spi.Queues.Item;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What one step puts into the lines of a queue's instances, decided record by record. An instance whose line is full, or whose
 * function fails, gets nothing from there on and falls behind; that is its matter alone.
 */
final class Filling {

    /** So that a step stays short however many instances want an event. */
    static final int MOST = 10_000;

    private final Passing passing;
    private final Stragglers stragglers;
    private final Room room;
    private final Watch watch;
    private final List<Item> items = new ArrayList<>();
    private final Map<Long, Integer> taken = new HashMap<>();
    private final Map<Long, Behind> fallen = new TreeMap<>();
    private final Map<Subscriber, Throwable> failures = new HashMap<>();
    private boolean hung;

    /**
     * Begins a step.
     *
     * @param passing what an event must pass besides, for every instance
     * @param stragglers who failed how often
     * @param room how much may wait
     * @param watch watches over functions
     */
    Filling(Passing passing, Stragglers stragglers, Room room, Watch watch) {
        this.passing = passing;
        this.stragglers = stragglers;
        this.room = room;
        this.watch = watch;
    }

    /** Puts a record into the line of an instance that wants it by its words, unless something is against it. */
    void offer(Subscriber one, LogRecord record) {
        if (fallen.containsKey(one.no())) {
            return;
        }
        Predicate<Event> function = functionOf(one);
        if (function != null && hung) {
            // the next may hang as long, and a close or a lost lease must not wait for all of them
            fall(one, record, State.CATCHING_UP);
            return;
        }
        try {
            if (!passing.passesWords(record.event()) || (function != null && !watch.test(function, record.event()))) {
                return;
            }
        } catch (Throwable failure) {
            hung = failure instanceof HandlerTimeoutException;
            failures.put(one, failure);
            fallen.put(one.no(), stragglers.failed(one, record.position(), Outcome.failed(failure)));
            return;
        }
        State without = room.take(one, taken.getOrDefault(one.no(), 0));
        if (without == null) {
            items.add(new Item(
                    one.no(),
                    record.position(),
                    record.entityNo(),
                    record.event().version()));
            taken.merge(one.no(), 1, Integer::sum);
        } else {
            fall(one, record, without);
        }
    }

    private @Nullable Predicate<Event> functionOf(Subscriber one) {
        Predicate<Event> ofQueue = passing.function();
        if (!one.hasFunction()) {
            return ofQueue;
        }
        return ofQueue == null ? one::accepts : ofQueue.and(one::accepts);
    }

    private void fall(Subscriber one, LogRecord record, State why) {
        fallen.put(one.no(), new Behind(one.no(), record.position(), why, one.change(), 0, null));
    }

    /** Whether the next record is to come with the next step. */
    boolean isOver() {
        return hung || items.size() >= MOST;
    }

    /** What is put into lines, in log order. */
    List<Item> items() {
        return items;
    }

    /** Who falls behind, by number. */
    Map<Long, Behind> fallen() {
        return fallen;
    }

    /** Who falls behind, at a position at the latest. */
    List<Behind> fallenBy(long cursor) {
        return fallen.values().stream()
                .map(one -> new Behind(
                        one.instance(),
                        Math.min(one.position(), cursor),
                        one.state(),
                        one.change(),
                        one.attempts(),
                        one.cause()))
                .toList();
    }

    /** Whose function failed, and with what. */
    Map<Subscriber, Throwable> failures() {
        return failures;
    }
}
