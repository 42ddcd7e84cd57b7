// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.Settings;
import dev.fanout.internal.cursor.SlabPlan.Due;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What a cursor has before it: the next slab. Where tenants share a child that is slow, there is more to see: tenants take
 * {@link Turns}, some overtake ({@link Overtaking}), and a {@link Turn} ends when another has come. Where a held entity has all of the
 * slab, others pass it ({@link Bypass}).
 *
 * <p>An application that names no tenant pays nothing for it, and neither does a child that is done with a slab in no time.
 */
final class Outlook {

    /** Fewer are not worth a step where most of them are not for the child. */
    private static final int SIGHT = 512;

    /** A child is slow if others would notice how long it takes for a full slab. */
    private static final long NOTICED = Duration.ofMillis(100).toNanos();

    /** What takes longer besides was a database that stood still, and is no measure for the next step. */
    private static final long STALLED = Duration.ofSeconds(1).toNanos();

    private final Reading reading;
    private final Settings settings;
    private final Pace pace;
    private final Overtaking overtaking;
    private final Bypass bypass;
    private final Platform platform;
    private final int atOnce;
    private final Portion portion = new Portion();

    private List<LogRecord> known = List.of();
    private boolean hasTenants;
    private boolean isSlow;
    private boolean hasTurns;
    private boolean looksFar;
    private boolean isBlocked;
    private long narrowUntil;
    private int lastTaken;
    private long besides;

    /**
     * Looks at nothing yet.
     *
     * @param reading where records come from
     * @param settings how much a slab is
     * @param budget how much of that this node has room for
     * @param pace how fast the child is
     * @param platform the clock, and threads to read on
     * @param atOnce how many events it takes at the same time
     */
    Outlook(Reading reading, Settings settings, Budget budget, Pace pace, Platform platform, int atOnce) {
        this.reading = reading;
        this.settings = settings;
        this.pace = pace;
        this.platform = platform;
        this.atOnce = atOnce;
        this.overtaking = new Overtaking(reading, settings, budget, platform);
        this.bypass = new Bypass(reading, settings, budget);
    }

    /**
     * What is before a cursor.
     *
     * @param records the records; those that overtake come last
     * @param slab how many of the first are the cursor's slab
     * @param dueIn where there are none, or none but of held entities, how long until there may be, if that is known
     * @param isFar whether it goes on behind the slab, and maybe not all of it is handed over at once
     */
    record View(List<LogRecord> records, int slab, Optional<Duration> dueIn, boolean isFar) {}

    /**
     * Looks.
     *
     * @param ledger where the cursor stands
     * @param held the entities that are held
     */
    View from(Ledger<?> ledger, Held held) {
        long position = ledger.at().position();
        boolean mayLookFar = !reading.isPaged() && position >= narrowUntil;
        hasTurns = mayLookFar && reading.isTrusted() && hasTenants && isSlow;
        looksFar = hasTurns;
        View view = hasTurns ? shared(position, ledger) : slab(position);
        isBlocked = mayLookFar && Bypass.isNeeded(view.records(), held.entities(), ledger.ahead());
        return isBlocked && !bypass.isFull(ledger.ahead()) ? past(view, held, ledger) : view;
    }

    private View past(View view, Held held, Ledger<?> ledger) {
        looksFar = true;
        List<LogRecord> slab = view.records().subList(0, view.slab());
        List<LogRecord> others =
                bypass.others(slab, held.entities(), held.waiting(platform.nanoTime()), ledger.ahead(), pace.records());
        if (others.isEmpty()) {
            return new View(view.records(), view.slab(), bypass.dueIn(), view.isFar());
        }
        hasTurns = false;
        List<LogRecord> records = new ArrayList<>(slab);
        records.addAll(others);
        return new View(records, view.slab(), Optional.empty(), true);
    }

    /** Whether held entities are all that there is before the cursor, and nobody else may pass them any more. */
    boolean isFull(Ledger<?> ledger) {
        return isBlocked && bypass.isFull(ledger.ahead());
    }

    /**
     * Whether there is too little to deliver to tell broken events from an outage. Behind a page nobody can be found to tell. A copy is
     * in no hurry, and must not take its child's place for having parked what an outage refused.
     */
    boolean isTooQuiet(SlabPlan plan, Held held, boolean isCopy) {
        int few = isCopy ? 1 : Health.FEW;
        return held.entities().size() <= few
                && plan.due().stream().map(Due::entityNo).distinct().count() <= few
                && (reading.isPaged() || held.rulesOutOutage(platform.nanoTime()));
    }

    private View slab(long position) {
        known = List.of();
        Log.Slab slab = reading.read(position, pace.records(), pace.bytes());
        hasTenants = hasTenants
                || slab.records().stream()
                        .anyMatch(one -> !one.event().entity().tenant().equals(EntityRef.DEFAULT_TENANT));
        if (atOnce > 1 && slab.records().size() >= pace.records()) {
            readOn(slab.records());
        }
        return new View(slab.records(), slab.records().size(), slab.dueIn(), false);
    }

    /** Has the next slab read while this one keeps all hands busy: what they do at once is soon done, and reading is not. */
    private void readOn(List<LogRecord> slab) {
        long next = slab.get(slab.size() - 1).position() + 1;
        // the next may be twice as large
        reading.ahead(next, Math.min(2 * pace.records(), settings.slabRecords()), pace.bytes(), platform);
    }

    private View shared(long position, Ledger<?> ledger) {
        int wanted = Math.min(Math.max(4 * lastTaken, SIGHT), Math.max(1, settings.slabRecords() / 2));
        List<LogRecord> slab = remembered(position);
        if (slab.size() < wanted) {
            Log.Slab read = reading.read(position, Math.max(wanted, pace.records()), pace.bytes());
            slab = read.records();
            known = slab;
            if (slab.isEmpty()) {
                return new View(slab, 0, read.dueIn(), true);
            }
        }
        List<LogRecord> records = new ArrayList<>(slab.subList(0, Math.min(wanted, slab.size())));
        int own = records.size();
        records.addAll(overtaking.behind(position, records.get(own - 1).position() + 1, ledger.ahead()));
        return new View(records, own, Optional.empty(), true);
    }

    /**
     * Says what of a view to hand over now. Who has failed before comes last: it may take long to fail, and whether it is at fault
     * shows when others have succeeded.
     *
     * @param examination of the view, and of who comes meanwhile
     * @param held the entities that are held
     * @return what to hand over together, one after the other
     */
    Iterator<List<Due>> shares(Examination examination, Set<Long> held) {
        SlabPlan plan = examination.plan();
        if (!hasTurns) {
            return Stream.of(false, true)
                    .map(again -> plan.due().stream()
                            .filter(one -> held.contains(one.entityNo()) == again)
                            .toList())
                    .filter(some -> !some.isEmpty())
                    .flatMap(some -> Turns.shares(some).stream())
                    .iterator();
        }
        return new Turn(order(plan), portion, besides, rest -> withNewcomers(rest, examination), platform);
    }

    private List<Due> order(SlabPlan plan) {
        return Turns.order(plan.left(), overtaking.crowd());
    }

    /** The same, if nobody has come. */
    private List<Due> withNewcomers(List<Due> rest, Examination examination) {
        if (!examination.isWhole()) {
            return rest;
        }
        List<LogRecord> newcomers = overtaking.newcomers(Turns.tenant(rest.get(0)), examination.ahead());
        if (newcomers.isEmpty()) {
            return rest;
        }
        return examination.add(newcomers) ? order(examination.plan()) : List.of();
    }

    /**
     * Notes how long a step took.
     *
     * @param view what was before the cursor
     * @param round what was handed over
     * @param nanos how long all of it took
     */
    void took(View view, Round<?> round, long nanos) {
        pace.took(view.isFar() ? round.handed() : view.slab(), nanos);
        lastTaken = round.handed();
        besides = Math.min(nanos - round.worked(), STALLED);
        if (lastTaken > 0) {
            isSlow = round.worked() / lastTaken * settings.slabRecords() > NOTICED;
        }
    }

    /** What is left of the records that were read last: they are read once, however little is taken at a time. */
    private List<LogRecord> remembered(long position) {
        long passed = known.isEmpty() ? 0 : position - known.get(0).position();
        return passed < 0 || passed >= known.size() ? List.of() : known.subList((int) passed, known.size());
    }

    /**
     * Looks less far until the cursor is behind what could not be read.
     *
     * @return whether it looked further than it must
     */
    boolean narrow(long position) {
        narrowUntil = Math.max(position, Math.max(overtaking.seen(), bypass.seen())) + settings.slabRecords();
        return looksFar;
    }

    /** Forgets what it has seen. */
    void forget() {
        known = List.of();
        overtaking.forget();
        bypass.forget();
        reading.forget();
    }
}
