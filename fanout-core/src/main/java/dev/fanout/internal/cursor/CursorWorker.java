// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutListener;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.cursor.Held.Poison;
import dev.fanout.internal.cursor.SlabPlan.Due;
import dev.fanout.internal.node.Ownership;
import dev.fanout.internal.step.Backoff;
import dev.fanout.internal.step.Next;
import dev.fanout.internal.step.Worker;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Lease;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.UnreadableException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Drives one child through one partition: read a slab exactly at the cursor, drop what the filter and the gate have against,
 * deliver the rest, wait for every acknowledgement, and only then write gates and cursor, fenced by the lease.
 *
 * <p>The effect comes before the cursor, so a crash between them repeats and never loses. Whatever fails, the next step begins at
 * the cursor as stored, with what was acknowledged before the failure behind it or behind its gate. The cursor moves over all that
 * was examined, delivered or not.
 *
 * <p>The position and the gates in memory are those that this worker wrote itself under its lease, and a slab may be from
 * memory too. A ledger whose head is another, or a log that does not hold the last record of the step as it was delivered
 * (a crash lost an asynchronous commit), refuses the write, and everything is read again. A foreign store has the
 * events by then, newer ones before those that are repeated; so a connection that was lost is reason enough to read
 * everything again before the next delivery.
 *
 * <p>States: idle → delivering → idle; delivering → failing, where nothing of the child succeeds: it pauses, ever longer, and
 * sets nothing aside; delivering → holding, where others succeed and some entities don't: those alone pause, and are parked
 * if they go on failing ({@link Held}).
 *
 * @param <T> the transaction handle of the store
 */
public final class CursorWorker<T> implements Worker, Slabs.Reader {

    /** A delay child looks at the database's clock at least this often. */
    private static final Duration LONGEST_SLEEP = Duration.ofSeconds(30);

    private static final int FIRST_SLAB = 512;

    /** How much of a parked entity is tried first: its events come one after the other, and one call is to be in time with them. */
    private static final int FIRST_PAGE = 8;

    /** Whoever waits for the cursor does not wait for longer until a requeue, however long, lets it go on. */
    private static final Duration REPLAYED_AT_ONCE = Duration.ofSeconds(1);

    private final Lease lease;
    private final Attachment attachment;
    private final StreamPartition partition;
    private final Drive<T> drive;
    private final Sieve sieve;
    private final Delivery<T> delivery;
    private final Ledger<T> ledger;
    private final Reading reading;
    private final Outlook outlook;
    private final Replay<T> replay;
    private final Held held;
    private final Pace pace;
    private final Settings settings;
    private final FanoutListener listener;
    private final Ownership ownership;
    private final Reports reports;
    private final Platform platform;
    private final Backoff backoff;
    private final Runnable signal;
    private final Slabs slabs;
    private final Doubt doubt;
    private final AtomicBoolean asked = new AtomicBoolean(true);

    private volatile @Nullable Pause sleep;

    private boolean over;
    private boolean lastWasFull;
    private boolean lingered;
    private @Nullable Pause pause;
    private @Nullable Pause replaying;

    /**
     * Makes the cursor of a child in a partition.
     *
     * @param lease the lease of the child's partition
     * @param attachment the child's attachment
     * @param partition the partition
     * @param sources where records are read, and cursors, gates and parked events kept
     * @param drive what the child drives
     * @param surroundings what all cursors of the node share
     * @param signal asks for a step
     */
    public CursorWorker(
            Lease lease,
            Attachment attachment,
            StreamPartition partition,
            Sources<T> sources,
            Drive<T> drive,
            Surroundings surroundings,
            Runnable signal) {
        this.lease = lease;
        this.attachment = attachment;
        this.partition = partition;
        this.drive = drive;
        this.slabs = surroundings.slabs();
        this.doubt = new Doubt(slabs);
        this.settings = surroundings.settings();
        this.listener = surroundings.listener();
        this.ownership = surroundings.ownership();
        this.platform = surroundings.platform();
        this.signal = signal;
        this.reports = new Reports(attachment, partition.partition(), surroundings);
        Handler handler = new Handler(platform, settings.handlerTimeout(), reports, drive.incarnation());
        this.ledger = new Ledger<>(lease, attachment, partition.partition(), sources.cursors(), settings.slabRecords());
        this.delivery =
                drive.delivery(attachment.child(), sources, handler, ledger, () -> ownership.holds(lease), platform);
        this.sieve = new Sieve(drive.passing(), drive.way(), handler, sources.isPaged());
        Budget budget = surroundings.budget();
        this.replay = new Replay<>(
                attachment,
                partition.partition(),
                sources.parked(),
                drive,
                sieve,
                delivery,
                new Pace(budget, FIRST_PAGE),
                platform,
                ledger,
                this::arrived);
        this.backoff = new Backoff(platform, settings.retryBackoff(), settings.retryBackoffCap());
        this.held = new Held(drive.health(), settings, backoff);
        this.pace = new Pace(budget, FIRST_SLAB);
        this.reading = new Reading(partition, attachment, sources, slabs);
        this.outlook = new Outlook(
                reading, settings, budget, pace, platform, drive.spec().concurrency());
    }

    @Override
    public String name() {
        return lease.resource();
    }

    /**
     * Returns whose cursor it is.
     *
     * @return the child's name
     */
    public String child() {
        return attachment.child();
    }

    /**
     * Returns for which attachment it is.
     *
     * @return the attachment
     */
    public Attachment attachment() {
        return attachment;
    }

    @Override
    public StreamPartition partition() {
        return partition;
    }

    @Override
    public long position() {
        return ledger.position();
    }

    @Override
    public void grown() {
        Pause known = sleep;
        // nothing that comes now is due before what it sleeps for
        if (known == null || known.isOver(platform.nanoTime())) {
            signal.run();
        }
    }

    /** Tells that something is asked for parked events. */
    public void asked() {
        asked.set(true);
        signal.run();
    }

    /** Tells that what it remembers may be more than the store does. */
    public void doubt() {
        doubt.raise();
    }

    /**
     * Says whether it would be told of a lost connection. Where it would not, each step begins with what is stored.
     *
     * @param told whether somebody calls {@link #doubt()} when there is reason to
     */
    public void trust(boolean told) {
        reading.trust(told);
    }

    @Override
    public Next step() throws Exception {
        if (over) {
            return Next.ON_SIGNAL;
        }
        if (!ownership.holds(lease)) {
            return Next.idleFor(settings.reconcileInterval());
        }
        sleep = null;
        Duration left = leftOfPause();
        if (!left.isZero()) {
            return Next.idleFor(left);
        }
        try {
            if (!reading.isTrusted() && !ledger.isAsStored()) {
                doubt();
            }
            if (doubt.isRaised()) {
                forget();
            }
            Pause turn = replaying;
            if ((turn == null || !turn.isOver(platform.nanoTime())) && asked.getAndSet(false)) {
                return replay();
            }
            replaying = null;
            return examine().orSooner(delivery.aside()).orSooner(asked.get() ? Next.NOW : Next.ON_SIGNAL);
        } catch (StoreUnavailableException lost) {
            doubt();
            // so much may have taken longer than an answer may
            pace.slower();
            throw lost;
        } catch (FencedException stale) {
            over = true;
            listener.fenced(lease.resource());
            ownership.lost(lease);
            return Next.ON_SIGNAL;
        } catch (ForgottenException forgotten) {
            listener.reloaded(lease.resource());
            doubt();
            return Next.NOW;
        } catch (UnreadableException | OutOfMemoryError tooMuch) {
            return withLess(tooMuch);
        } catch (RuntimeException failure) {
            reports.stepFailed(failure);
            throw failure;
        } finally {
            ledger.rest(slabs.cursors());
        }
    }

    /** Reads less and less, at last event by event: only the one that can't be read is in the way. */
    private Next withLess(Throwable tooMuch) {
        boolean lookedFurther = outlook.narrow(ledger.position());
        doubt();
        forget();
        if (lookedFurther) {
            return Next.NOW;
        }
        if (pace.isSlowest()) {
            return failing(Outcome.failed(tooMuch));
        }
        pace.slower();
        reports.unreadable(ledger.position(), pace.records(), tooMuch);
        return Next.NOW;
    }

    private Duration leftOfPause() {
        Pause known = pause;
        return known == null ? Duration.ZERO : known.left(platform.nanoTime());
    }

    private void forget() {
        doubt.settle();
        ledger.forget();
        held.clear();
        outlook.forget();
        asked.set(true);
    }

    /** One page of what is asked for parked events, then the next one, or whatever is next if that has waited for a while. */
    private Next replay() throws Exception {
        if (replaying == null) {
            replaying = new Pause(platform.nanoTime(), REPLAYED_AT_ONCE);
        }
        Replay.Page page;
        boolean done = false;
        try {
            page = replay.next();
            done = !page.worked();
        } finally {
            if (!done) {
                asked.set(true);
            }
        }
        return page.refusal()
                .map(refusal -> Answers.isForAll(refusal) ? failing(refusal) : Next.NOW)
                .orElse(Next.NOW);
    }

    private Next examine() throws Exception {
        held.passed(ledger.at().position(), ledger.ahead());
        Outlook.View view = outlook.from(ledger, held);
        if (view.records().isEmpty()) {
            lastWasFull = false;
            return view.dueIn().map(this::sleepUntilDue).orElse(Next.ON_SIGNAL);
        }
        if (isWorthFattening(view.records())) {
            lingered = true;
            return Next.after(settings.linger());
        }
        lingered = false;
        lastWasFull = !view.isFar() && view.slab() >= pace.records();
        return deliver(view, platform.nanoTime());
    }

    private Next sleepUntilDue(Duration dueIn) {
        Duration length = dueIn.compareTo(LONGEST_SLEEP) < 0 ? dueIn : LONGEST_SLEEP;
        sleep = new Pause(platform.nanoTime(), length);
        return Next.after(length);
    }

    /** A cursor that was busy waits once for a thin slab to grow; one that was idle never does. */
    private boolean isWorthFattening(List<LogRecord> slab) {
        return lastWasFull && !lingered && slab.size() < pace.records() / 4;
    }

    private Next deliver(Outlook.View view, long begun) throws Exception {
        Examination examination = new Examination(view, sieve, ledger, held, drive.latestOnly(), platform, begun);
        SlabPlan plan = examination.plan();
        SlabSteps<T> steps = new SlabSteps<>(plan, ledger, drive, this::arrived, replay.parkedUpTo(plan.first()));
        Iterator<List<Due>> shares = outlook.shares(examination, held.entities());
        Round<T> round = new Round<>(plan, shares, delivery, steps, held, () -> ownership.holds(lease), platform);
        round.run();
        List<Poison> poison = poison(plan, round, begun);
        if (plan.hasNews(ledger.at().position()) || !poison.isEmpty()) {
            Advance step = steps.step(poison.stream().map(Poison::blocked).toList());
            ledger.writeOnly(step);
            steps.written(step);
            reports.parked(poison);
        }
        int before = ledger.ahead().size();
        ledger.ahead().putAll(plan.ahead());
        outlook.took(view, round, platform.nanoTime() - begun);
        boolean standsStill =
                !round.hasSucceeded() && poison.isEmpty() && ledger.ahead().size() == before;
        Outcome refusal = round.refusal();
        if (refusal != null && (round.isOver() || (standsStill && held.isSuspect()))) {
            return failing(refusal);
        }
        report(refusal == null ? examination.refusal() : refusal, !poison.isEmpty());
        return standsStill && plan.settledFromStart() == 0 ? held.rest(view.dueIn(), platform.nanoTime()) : Next.NOW;
    }

    /** The entities to set aside, settled as parked. */
    private List<Poison> poison(SlabPlan plan, Round<T> round, long begun) {
        boolean alone = !round.hasSucceeded() && outlook.isTooQuiet(plan, held, attachment.isCopy());
        boolean cramped = !round.hasSucceeded() && outlook.isFull(ledger);
        List<Poison> poison = held.takePoison(plan, begun, platform.nanoTime(), alone, cramped);
        poison.forEach(one -> plan.park(one.record().entityNo()));
        return poison;
    }

    private void report(@Nullable Outcome refusal, boolean parked) {
        if (refusal != null && !parked) {
            reports.failed(
                    refusal, ledger.position(), held.next(platform.nanoTime()).orElse(Duration.ZERO));
        } else if (held.isEmpty()) {
            reports.flows();
        }
    }

    /** Nothing succeeds, or the projection asked for it: the whole partition waits. */
    private Next failing(Outcome refusal) {
        Duration length =
                refusal instanceof Outcome.Retry retry ? Answers.pause(retry) : backoff.pause(reports.failures() + 1);
        pause = new Pause(platform.nanoTime(), length);
        reports.failed(refusal, ledger.position(), length);
        return Next.after(length);
    }

    private void arrived(Advance step, List<LogRecord> acknowledged) {
        drive.wrote(step);
        reports.written(step, acknowledged);
    }
}
