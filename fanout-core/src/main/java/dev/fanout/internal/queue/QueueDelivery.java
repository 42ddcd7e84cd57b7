// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.CodecException;
import dev.fanout.Outcome;
import dev.fanout.Queue.State;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.cursor.Answers;
import dev.fanout.internal.cursor.Delivery;
import dev.fanout.internal.cursor.Ledger;
import dev.fanout.internal.cursor.Pace;
import dev.fanout.internal.cursor.Passing;
import dev.fanout.internal.cursor.SlabPlan;
import dev.fanout.internal.cursor.SlabPlan.Due;
import dev.fanout.internal.cursor.Slabs;
import dev.fanout.internal.cursor.Sources;
import dev.fanout.internal.cursor.Steps;
import dev.fanout.internal.step.Backoff;
import dev.fanout.internal.step.Next;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import dev.fanout.spi.Queues;
import dev.fanout.spi.Queues.Behind;
import dev.fanout.spi.Queues.Enqueued;
import dev.fanout.spi.Queues.Item;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.UnreadableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Puts events into the lines of a queue's instances, in the step that moves the queue's cursor: both are there or neither is. Who
 * wants an event is decided before, without a connection; functions of instances are user code.
 *
 * <p>Most instances are with the cursor. Those that are behind have a position of their own, and catch up between the cursor's
 * steps, on the same thread: so an instance is either with the cursor or behind, and joins it exactly where it stands. All that are
 * about as far back go together, through one slab of the log. What an instance has got once is in the store's ledger, so that
 * nothing that runs again puts it into a line twice.
 *
 * <p>Records may be settled ahead of the cursor, and it does not hand those over again. So an instance MUST NOT join while there can be
 * any, and follows the cursor until then; and one that falls behind MUST do so no further on than the cursor stands.
 *
 * @param <T> the transaction handle of the store
 */
final class QueueDelivery<T> implements Delivery<T> {

    private static final int FIRST_SLAB = 512;

    private final Lines lines;
    private final Subscriptions subscriptions;
    private final Passing passing;
    private final Ledger<T> ledger;
    private final Sources<T> sources;
    private final Queues queues;
    private final Platform platform;
    private final Stragglers stragglers;
    private final Troubles troubles;
    private final Room room;
    private final Pace pace;
    private final LineReports reports;
    private final FilterCalls calls;
    private int memory = -1;

    /** No record from here on was settled, by this owner or one before. */
    private long horizon = Long.MAX_VALUE;

    /**
     * Makes the delivery of a queue's partition.
     *
     * @param lines what it shares with the queue's other partitions
     * @param passing the queue's own filter: shown by others to what the cursor delivers, and here to what instances catch up with
     * @param ledger where the cursor stands
     * @param sources where instances, log and lines are kept
     * @param platform the clock
     */
    QueueDelivery(Lines lines, Passing passing, Ledger<T> ledger, Sources<T> sources, Platform platform) {
        this.lines = lines;
        this.subscriptions = lines.subscriptions();
        this.passing = passing;
        this.ledger = ledger;
        this.sources = sources;
        this.queues = sources.queues();
        this.platform = platform;
        Backoff backoff = new Backoff(
                platform, lines.settings().retryBackoff(), lines.settings().retryBackoffCap());
        this.stragglers = new Stragglers(lines.settings(), backoff);
        this.troubles = new Troubles(lines, ledger.partition(), queues.blocks(), backoff, platform);
        this.pace = new Pace(lines.budget(), FIRST_SLAB);
        this.room = new Room(queues, lines.partitions());
        this.reports =
                new LineReports(lines.attachment().child(), ledger.partition(), lines.listener(), lines.warnings());
        this.calls = new FilterCalls(lines, reports, platform);
    }

    /** MUST come after the events were read: who registered before they were published is then among the instances. */
    private boolean refresh() {
        // first, so that what is read below is no older than the cursor, whose next step is refused if a crash undid
        // any of it
        ledger.at();
        subscriptions.refresh();
        if (memory != ledger.memory()) {
            horizon = Math.min(horizon, queues.horizon(lines.attachment(), ledger.partition()));
            memory = ledger.memory();
            stragglers.forget();
            troubles.forget();
            room.clear();
        }
        stragglers.read(subscriptions.newest(), () -> queues.behind(lines.attachment(), ledger.partition()));
        troubles.read();
        if (subscriptions.strange().isEmpty()) {
            return true;
        }
        lines.strange().run();
        return false;
    }

    @Override
    public List<Handed> hand(SlabPlan plan, List<Due> events, Steps steps) {
        if (!refresh()) {
            Outcome later = Outcome.retry(lines.settings().reconcileInterval());
            return List.of(new Handed(events, new Answers(List.of(later), false)));
        }
        Filling filling = new Filling(Passing.ALL, troubles, room, calls, platform);
        List<Outcome> outcomes = fanOut(events.stream().map(Due::record).toList(), filling);
        Answers answers = new Answers(outcomes, false);
        plan.settle(events, outcomes);
        if (answers.acknowledged() > 0) {
            steps.prepare();
            write(steps, filling);
        }
        return List.of(new Handed(events.subList(0, outcomes.size()), answers));
    }

    private List<Outcome> fanOut(List<LogRecord> records, Filling filling) {
        long cursor = ledger.at().position();
        filling.requeuedBelow(cursor);
        try {
            filling.offerAll(records, record -> candidatesAtCursor(record, cursor));
            return Collections.nCopies(filling.offered(), Outcome.applied());
        } catch (CodecException unreadable) {
            List<Outcome> outcomes = new ArrayList<>(Collections.nCopies(filling.offered(), Outcome.applied()));
            outcomes.add(Outcome.failed(unreadable));
            return outcomes;
        }
    }

    private Collection<Subscriber> candidatesAtCursor(LogRecord record, long cursor) {
        horizon = Math.max(horizon, record.position() + 1);
        return subscriptions.wanting(record.event()).stream()
                .filter(one -> stragglers.isWith(one, record.position(), cursor))
                .toList();
    }

    private void write(Steps steps, Filling filling) {
        List<Item> last = allButLast(filling.items());
        Advance moving = steps.next();
        Advance step = moving.enqueueing(
                new Enqueued(last, filling.fallenBy(moving.to().position()), Set.of(), filling.blocks(), Map.of()));
        ledger.writeOnly(step);
        steps.written(step);
        written(step, filling);
    }

    /** An event that very many instances want is put into their lines in several steps, of which the last moves the cursor. */
    private List<Item> allButLast(List<Item> items) {
        int from = 0;
        for (; items.size() - from > 2 * Filling.MOST; from += Filling.MOST) {
            Enqueued some = new Enqueued(items.subList(from, from + Filling.MOST), List.of(), Set.of());
            ledger.write(ledger.standing().enqueueing(some));
        }
        return items.subList(from, items.size());
    }

    private void written(Advance step, Filling filling) {
        stragglers.written(step.enqueued(), platform.nanoTime());
        troubles.written(step.enqueued().blocks());
        reports.fell(filling, subscriptions);
        reports.lost(step.enqueued().lost(), subscriptions);
    }

    @Override
    public Next aside() {
        if (!refresh()) {
            return Next.after(lines.settings().reconcileInterval());
        }
        return catchUp().orSooner(retry()).orSooner(calls.poll());
    }

    private Next retry() {
        Filling filling = new Filling(passing, troubles, room, calls, platform);
        Next next = troubles.retry(filling);
        writeAside(new Enqueued(filling.items(), List.of(), Set.of(), filling.blocks(), Map.of()), filling);
        return next;
    }

    private void writeAside(Enqueued enqueued, Filling filling) {
        if (!enqueued.isEmpty()) {
            Advance step = ledger.standing().enqueueing(enqueued);
            ledger.write(step);
            written(step, filling);
        }
    }

    private Next catchUp() {
        long now = platform.nanoTime();
        long cursor = ledger.at().position();
        Map<Long, Behind> due = stragglers.due(subscriptions, room, cursor, now).stream()
                .filter(one -> one.position() < cursor || cursor >= horizon || one.state() != State.CATCHING_UP)
                .filter(this::canProceed)
                .collect(Collectors.toMap(Behind::instance, one -> one));
        Set<Long> gone = stragglers.gone(subscriptions);
        if (due.isEmpty() && gone.isEmpty()) {
            return stragglers.next(cursor, now, this::canProceed);
        }
        try {
            pace.took(catchUp(due, gone, cursor), platform.nanoTime() - now);
        } catch (StoreUnavailableException | UnreadableException maybeTooMuch) {
            pace.slower();
            throw maybeTooMuch;
        }
        return Next.NOW;
    }

    private boolean canProceed(Behind behind) {
        Subscriber one = subscriptions.find(behind.instance());
        return one == null || !calls.mustWait(one);
    }

    /** Takes those that are furthest back through the next slab, and all others along whose positions are in it. Returns how many records far. */
    private int catchUp(Map<Long, Behind> due, Set<Long> gone, long cursor) {
        long from = due.values().stream().mapToLong(Behind::position).min().orElse(cursor);
        List<LogRecord> slab = from == cursor ? List.of() : Slabs.dense(read(from));
        long end = slab.isEmpty()
                ? cursor
                : Math.min(cursor, slab.get(slab.size() - 1).position() + 1);
        Filling filling = new Filling(passing, troubles, room, calls, platform);
        Map<Long, Gate> gates =
                ledger.gates(slab.stream().map(LogRecord::entityNo).collect(Collectors.toSet()));
        List<LogRecord> records =
                slab.stream().filter(record -> record.position() < cursor).toList();
        filling.offerAll(records, record -> isParked(record, gates) ? List.of() : candidatesBehind(record, due));
        if (filling.offered() < records.size()) {
            end = records.get(filling.offered()).position();
        }
        long first = slab.isEmpty() ? end : Math.min(end, slab.get(0).position());
        writeAside(moved(due, gone, filling, first, end), filling);
        return (int) (end - first);
    }

    private List<LogRecord> read(long from) {
        StreamPartition partition = new StreamPartition(lines.attachment().stream(), ledger.partition());
        return sources.log()
                .read(partition, from, pace.records(), pace.bytes(), Duration.ZERO)
                .records();
    }

    /** What is set aside for the whole queue comes to all when it is requeued. */
    private static boolean isParked(LogRecord record, Map<Long, Gate> gates) {
        Gate gate = gates.getOrDefault(record.entityNo(), Gate.OPEN);
        return gate.parked() && record.event().version() > gate.version();
    }

    private Collection<Subscriber> candidatesBehind(LogRecord record, Map<Long, Behind> due) {
        return subscriptions.wanting(record.event()).stream()
                .filter(one -> {
                    Behind at = due.get(one.no());
                    return at != null && at.position() <= record.position();
                })
                .toList();
    }

    private Enqueued moved(Map<Long, Behind> due, Set<Long> gone, Filling filling, long first, long end) {
        long cursor = ledger.at().position();
        Map<Long, Behind> behind = new HashMap<>(filling.fallen());
        Set<Long> joined = new HashSet<>(gone);
        for (Behind one : due.values()) {
            if (behind.containsKey(one.instance()) || one.position() > end) {
                continue;
            }
            if (end == cursor && cursor >= horizon) {
                joined.add(one.instance());
            } else {
                behind.put(one.instance(), Stragglers.at(one, end, subscriptions));
            }
        }
        return new Enqueued(
                filling.items(),
                behind.values().stream()
                        .sorted(Comparator.comparingLong(Behind::instance))
                        .toList(),
                joined,
                filling.blocks(),
                due.values().stream()
                        .filter(one -> one.position() < first)
                        .collect(Collectors.toMap(Behind::instance, one -> first - one.position())));
    }
}
