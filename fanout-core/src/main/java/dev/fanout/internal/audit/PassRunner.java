// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.internal.store.AuditRecords.Counts;
import dev.fanout.internal.store.AuditRecords.Phase;
import dev.fanout.internal.store.AuditRecords.Progress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs the phases of a pass, one page at a time. It reads ahead of the checkpoint while suspects wait.
 *
 * <p>The keys phase first lists the store's keys into {@link KeyChecksums}. Only if those differ does it list the keys again, and
 * look up some of them in the source. A pass that continues at a checkpoint has no checksums, and looks up all keys.
 */
final class PassRunner {

    private static final long PAGE_TIME = Duration.ofMillis(250).toNanos();

    /**
     * The pages that are judged before the known findings are repaired: two seconds of the budget. A source that has become wrong
     * for many entries then exceeds the cap before anything is written.
     */
    private static final int SAMPLE_PAGES = 8;

    /** How long, beyond the grace period, a slow source or a lagging child may delay that sample. */
    private static final Duration SAMPLE_TIMEOUT = Duration.ofSeconds(10);

    private final AuditContext context;
    private final Comparison comparison;
    private final AuditState state;
    private final Suspects suspects;
    private final Repairer repairer;
    private final Deque<Segment> segments = new ArrayDeque<>();
    private final @Nullable KeyChecksums checksums;
    private final KnownFindings known;

    private int pages;
    private long sampleDeadline = Long.MAX_VALUE;
    private @Nullable Segment sampleEnd;
    private Phase phase;
    private @Nullable String position;
    private boolean isListed;
    private boolean anyKnown;
    private boolean anyUnknown;

    /** The position of the first listing. MUST NOT become a checkpoint, because the keys before it are not judged yet. */
    private @Nullable String listedUpTo;

    /** Continues at the stored checkpoint. A repair starts again, because the cap or the source may have changed. */
    PassRunner(AuditContext context, Comparison comparison, AuditState state, Suspects suspects, Repairer repairer) {
        this.context = context;
        this.comparison = comparison;
        this.state = state;
        this.suspects = suspects;
        this.repairer = repairer;
        Progress progress = state.progress();
        this.phase = progress.phase() == Phase.REPAIR ? Phase.RECHECK : progress.phase();
        this.position = progress.phase() == Phase.REPAIR ? null : progress.position();
        this.checksums = phase == Phase.EXPECTED && position == null ? new KeyChecksums() : null;
        this.known = new KnownFindings(comparison, state, suspects, repairer);
    }

    /** Moves the checkpoint behind the pages whose suspects are judged. */
    void advanceCheckpoint() {
        known.advance();
        while (!segments.isEmpty() && segments.getFirst().openSuspects == 0) {
            Segment done = segments.removeFirst();
            if (done.nextPhase == Phase.DONE) {
                state.completePass();
                state.sync();
            } else if (done.nextPhase == Phase.REPAIR) {
                state.advance(Phase.REPAIR, done.nextPosition, 0, 0, Counts.NONE);
            } else {
                state.advance(done.nextPhase, done.nextPosition, done.checked, done.skipped, done.unlisted);
            }
        }
    }

    /** Returns whether the next page can be read. The findings are complete only after all earlier suspects are judged. */
    boolean isReady() {
        return phase != Phase.DONE
                && suspects.size() < Suspects.CAPACITY
                && (phase != Phase.RECHECK
                        || (segments.isEmpty() && !known.isRepairing())
                        || known.isReady(mayRepairEarly()));
    }

    /** A pass that has read both sides repairs at its end, unless its suspects delay that. */
    private boolean mayRepairEarly() {
        boolean isLate = context.now() >= sampleDeadline;
        return switch (phase) {
            case EXPECTED, KEYS -> isLate || (pages >= SAMPLE_PAGES && !segments.contains(sampleEnd));
            case RECHECK -> isLate && !segments.isEmpty();
            case REPAIR, DONE -> false;
        };
    }

    /** Processes one page, and returns the number of rows to charge to the budget. */
    int step() throws Exception {
        int limit = Math.min(comparison.batchSize(), context.audit().rowsIn(PAGE_TIME));
        if (known.isReady(mayRepairEarly())) {
            return known.step(limit);
        }
        if (sampleDeadline == Long.MAX_VALUE) {
            sampleDeadline = context.now()
                    + SAMPLE_TIMEOUT.plus(context.audit().settings().grace()).toNanos();
        }
        int rows = readPage(limit);
        if (++pages == SAMPLE_PAGES) {
            sampleEnd = segments.peekLast();
        }
        return rows;
    }

    private int readPage(int limit) throws Exception {
        return switch (phase) {
            case EXPECTED -> compareExpected(limit);
            case KEYS -> findExcess(context.audit().rowsIn(PAGE_TIME));
            case RECHECK -> recheck(limit);
            case REPAIR -> record(comparison.findingsPage(position, limit), Phase.DONE);
            case DONE -> 0;
        };
    }

    private int compareExpected(int limit) throws Exception {
        Comparison.Page page =
                comparison.expectedPage(position, limit, checksums == null ? key -> {} : checksums::addCompared);
        List<Expected> unknown = page.doubtful().stream()
                .map(Observation::expected)
                .filter(one -> !one.known())
                .toList();
        anyKnown |= page.checked() > unknown.size();
        anyUnknown |= unknown.stream().anyMatch(one -> !one.isParked());
        // A pass that continues at a checkpoint has not seen the earlier pages, so it can only end the failure.
        if (anyKnown || (page.next() == null && checksums != null)) {
            state.nothingComparable(anyUnknown && !anyKnown);
        }
        return record(page, Phase.KEYS);
    }

    /** A key that is only listed costs half a row, so both listings together cost one. */
    private int findExcess(int limit) throws Exception {
        Audit.Page<AuditedStore.Key> page =
                comparison.keys(checksums == null || isListed ? position : listedUpTo, limit);
        int listed = page.items().size();
        if (checksums != null && !isListed) {
            page.items().forEach(checksums::addListed);
            listedUpTo = page.next();
            isListed = listedUpTo == null;
            return isListed && checksums.isBalanced()
                    ? record(new Comparison.Page(listed / 2, 0, List.of(), null), Phase.RECHECK)
                    : Math.max(1, listed / 2);
        }
        List<AuditedStore.Key> keys = page.items().stream()
                .filter(key -> checksums == null || checksums.differsAt(key))
                .toList();
        List<Observation> excess = comparison.excess(keys);
        return record(
                new Comparison.Page((listed + keys.size()) / 2, excess.size(), excess, page.next()), Phase.RECHECK);
    }

    private int recheck(int limit) throws Exception {
        Comparison.Page page = comparison.findingsPage(position, limit);
        page.doubtful().stream().filter(Observation::isRight).forEach(one -> state.clear(one.key()));
        boolean repairs = false;
        if (page.next() == null) {
            state.limitations(comparison.limitations());
            state.sync();
            repairs = state.cap() > 0 && state.findings() > 0 && repairer.isAllowed();
        }
        return record(new Comparison.Page(page.rows(), 0, List.of(), page.next()), repairs ? Phase.REPAIR : Phase.DONE);
    }

    private int record(Comparison.Page page, Phase following) {
        // Pages without suspects extend the last segment, so that a long wait needs no memory.
        Segment segment = page.doubtful().isEmpty() ? segments.peekLast() : null;
        if (segment == null) {
            segment = new Segment();
            segments.addLast(segment);
        }
        int rechecks = suspects.add(page.doubtful(), segment, phase == Phase.REPAIR);
        position = page.next();
        phase = position == null ? following : phase;
        segment.checked += page.checked();
        segment.nextPhase = phase;
        segment.nextPosition = position;
        return Math.max(1, page.rows() + page.doubtful().size() + rechecks);
    }
}
