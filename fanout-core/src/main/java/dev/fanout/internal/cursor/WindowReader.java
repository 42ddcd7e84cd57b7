// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.internal.cursor.PageAdmission.Mode;
import dev.fanout.internal.delivery.BatchSizer;
import dev.fanout.internal.delivery.CursorState;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.delivery.TimeSlice;
import dev.fanout.internal.dispatch.Dispatcher;
import dev.fanout.internal.dispatch.SkippedRecords;
import dev.fanout.internal.dispatch.SkippedRecords.Range;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.UnreadableException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Fills the {@link Window} from the log. It reads at the <em>front</em>, the first position that it has not seen, whenever
 * the window is at most half full.
 *
 * <p>The window never holds what cannot run. The records of a failing entity are {@linkplain SkippedRecords skipped}, and
 * read again when its retry is due. Those of a held tenant are skipped until the hold ends. If the window is full, the reader goes on in four cases, for at most a quarter of
 * the worker's time:
 *
 * <ul>
 *   <li>Threads are idle, because a few entities fill the window. It skips those.
 *   <li>Tenants share a slow handler. It skips the noisy ones.
 *   <li>A tenant's events all fail. It skips that tenant, and the noisy ones.
 *   <li>The oldest events all fail. It skips everything but samples, in case they share a dead endpoint.
 * </ul>
 *
 * <p>A skipped entity or tenant catches up when the window holds nothing more of it. For an ordered child, the tenant's
 * later events {@linkplain #holdLaterEvents wait} for that, unless the entity still fails. In log order, those of
 * all tenants do.
 */
final class WindowReader {

    private static final int FIRST_PAGE = 512;
    private static final double HALF_FULL = 0.5;
    private static final double OVERFULL = 1.25;

    /** The pause after reading beyond a full window, as a multiple of the read's duration. */
    private static final int PAUSE_FACTOR = 3;

    /** Limits the skipped and the settled ranges, as a multiple of a batch's records. Both stay in memory. */
    private static final int RANGES_PER_RECORD = 16;

    /** Leaves enough entities in a page to occupy every thread, and to distinguish a poison event from an outage. */
    private static final int MIN_PAGE_PER_THREAD = 64;

    /** Limits the retries that are admitted beyond {@link Dispatcher#retryRoom}, because each call sorts them all. */
    private static final int MAX_RETRIED_TENANTS = 256;

    /** A delayed child reads the database clock at least this often. */
    private static final Duration LONGEST_SLEEP = Duration.ofSeconds(30);

    private final OwnedPartition partition;
    private final PartitionReader log;
    private final CursorState cursor;
    private final Window window;
    private final Dispatcher dispatcher;
    private final RetryTracker retryTracker;
    private final PageAdmission admission;
    private final Runnable checkpoint;
    private final SkippedRecords skipped;
    private final BatchSizer pageSizer;

    private long front;

    /** The highest value that {@link #front} has had. */
    private long furthest;

    private long pausedUntil;
    private long pageReadAt;
    private int pageRecords;
    private int samples;
    private boolean hasTenants;
    private boolean readsAhead;
    private boolean lastWasFull;
    private boolean lingered;
    private long firstSeenEnd = Long.MAX_VALUE;
    private volatile @Nullable Deadline sleep;

    /** Whether the last step found nothing left to read. A publication then signals the worker. */
    private volatile boolean exhausted;

    WindowReader(
            OwnedPartition partition,
            PartitionReader log,
            CursorState cursor,
            Window window,
            Dispatcher dispatcher,
            RetryTracker retryTracker,
            PageAdmission admission,
            Runnable checkpoint) {
        this.partition = partition;
        this.log = log;
        this.cursor = cursor;
        this.window = window;
        this.dispatcher = dispatcher;
        this.retryTracker = retryTracker;
        this.admission = admission;
        this.checkpoint = checkpoint;
        this.skipped = admission.skipped();
        this.pageSizer = new BatchSizer(partition.memory(), FIRST_PAGE, 2);
        this.pausedUntil = partition.now();
    }

    /** Returns whether a delayed child waits for its next record to be due. Any thread may call this. */
    boolean isSleeping() {
        Deadline current = sleep;
        return current != null && !current.isExpired(partition.now());
    }

    void wake() {
        sleep = null;
    }

    /** Returns whether the cursor has reached an end that the log had under this lease, which no earlier owner has passed. */
    boolean hasCaughtUp() {
        try {
            if (firstSeenEnd == Long.MAX_VALUE && !partition.readsHistory() && log.endsAt(front)) {
                firstSeenEnd = front;
            }
        } catch (UnreadableException | OutOfMemoryError reportedByFill) {
            return false;
        }
        return cursor.position() >= firstSeenEnd;
    }

    /** Returns whether the cursor has passed everything that was read. */
    boolean isDrained() {
        return front <= cursor.position();
    }

    /** Returns whether an ordered child's parked event could pass unread records, as it can after a restart at the cursor. */
    boolean mustReadUpTo(long position) {
        return dispatcher.target().ordered()
                && position < ParkedRecord.OF_HISTORY
                && position > Math.max(front, cursor.position());
    }

    /** Returns whether tenants share a slow handler, and must take turns. */
    boolean isShared() {
        return hasTenants
                && !dispatcher.isInLogOrder()
                && dispatcher.isSlow()
                && !log.source().needsVerification();
    }

    /** Returns whether records are left, and the window has room or too few entities. Any thread may call this. */
    boolean wantsMore() {
        return !exhausted && (window.load() <= HALF_FULL || dispatcher.isStarved());
    }

    /** Returns whether another thread is reading the next page of a backlog. */
    boolean readsAhead() {
        return readsAhead;
    }

    /**
     * Reads the due retries, a page of skipped records and a page at the front, as far as there is room.
     *
     * @param wasDrained {@link #isDrained} before this step. A rebuild stores its progress between two pages
     */
    NextStep fill(boolean wasDrained) {
        exhausted = false;
        long position = cursor.cursor().position();
        front = Math.max(front, position);
        log.forgetBefore(position);
        if (window.unsettled() > 0) {
            log.verify();
        }
        boolean advanced = readRetries(position);
        advanced |= readEarlier();
        long begun = partition.now();
        boolean isFull = window.load() > HALF_FULL;
        if (isFull && pausedUntil - begun > 0) {
            return advanced ? NextStep.NOW : NextStep.idleFor(Duration.ofNanos(pausedUntil - begun));
        }
        advanced |= catchUp();
        boolean mayRead =
                !partition.readsHistory() || wasDrained || (window.load() == 0 && retryTracker.needsSuccess());
        NextStep next = mayRead ? readFront() : isDrained() ? NextStep.NOW : NextStep.ON_SIGNAL;
        long now = partition.now();
        pausedUntil = isFull ? now + PAUSE_FACTOR * (now - begun) : now;
        return advanced ? NextStep.NOW : next;
    }

    /** Returns what the window has room for, or null. */
    private @Nullable Mode mode() {
        double load = window.load();
        if (load <= HALF_FULL) {
            return Mode.FILL;
        }
        if (load > OVERFULL) {
            return null;
        }
        if (dispatcher.isStarved()) {
            return Mode.OTHER_ENTITIES;
        }
        return isShared() || passesFailingTenant() ? Mode.QUIET_TENANTS : null;
    }

    private boolean passesFailingTenant() {
        return hasTenants && log.source().canLookAhead() && window.hasFailingTenant() && !dispatcher.isInLogOrder();
    }

    /** Drops the waiting events of failing tenants, if the window is too full to read those of the others. */
    void makeRoom() {
        if (window.load() > OVERFULL && passesFailingTenant()) {
            window.evictFailingTenants().forEach(skipped::skipTenant);
        }
    }

    /** Beside a failing tenant, whose due retries can fill the room for hours, every tenant gets room for one. */
    private boolean readRetries(long position) {
        int room = retryTracker.size() == 0 ? 0 : dispatcher.retryRoom() - window.retriesFromLog();
        int tenants = retryTracker.size() > 0 && passesFailingTenant() ? MAX_RETRIED_TENANTS : 0;
        if (room + tenants <= 0) {
            return false;
        }
        retryTracker.dropBefore(position);
        boolean advanced = false;
        List<Long> due = retryTracker.due(partition.now()).stream()
                .filter(this::awaitsRetry)
                .limit(tenants > 0 ? Long.MAX_VALUE : room)
                .toList();
        for (long entity : due) {
            Range range = skipped.of(entity);
            boolean fits = range != null && (room > 0 || (room + tenants > 0 && !window.hasRetries(range.tenant())));
            if (range != null && fits && (window.retriesFromLog() == 0 || window.retryLoad() < HALF_FULL)) {
                room--;
                // A latest-only child must get the newest event.
                long last = window.isLatestOnly() ? range.last() : range.first();
                advanced |= readAgain(List.of(range), last, Mode.RETRY);
            }
        }
        return advanced;
    }

    private boolean awaitsRetry(long entity) {
        Range range = skipped.of(entity);
        return range != null
                && range.first() < front
                && window.unsettled(entity) == 0
                && !retryTracker.holdsBack(range.tenant(), range.first());
    }

    private boolean catchUp() {
        Mode mode = skipped.size() == 0 ? null : mode();
        return mode != null && catchUp(mode, range -> true);
    }

    /** Keeps an ordered child's next calls from passing skipped records. Returns the tenants that cannot continue without them. */
    Set<String> holdLaterEvents() {
        return window.holdFrom(
                dispatcher.keepsOrder()
                        ? skipped.firstByTenant(range -> !isFailing(range) && !isHeld(range))
                        : Map.of(),
                dispatcher.isInLogOrder());
    }

    /** Reads the records that the window's events wait for. If that is impossible, the reader starts again at the cursor. */
    private boolean readEarlier() {
        Set<String> held = holdLaterEvents();
        boolean hasRead = held.isEmpty();
        try {
            hasRead = hasRead
                    || (window.load() <= OVERFULL
                            && catchUp(
                                    Mode.EARLIER, range -> dispatcher.isInLogOrder() || held.contains(range.tenant())));
        } finally {
            if (!hasRead) {
                unload();
                front = cursor.position();
            }
        }
        return !held.isEmpty();
    }

    private boolean catchUp(Mode mode, Predicate<Range> needed) {
        List<Range> ranges = skipped.firstPage(needed.and(range -> isWanted(range, mode)), front, pageSizer.records());
        long last = ranges.stream().mapToLong(Range::last).max().orElse(0);
        return !ranges.isEmpty() && readAgain(ranges, last, mode);
    }

    private boolean isWanted(Range range, Mode mode) {
        Long entity = range.entityNo();
        if (isHeld(range)) {
            return false;
        }
        if (mode == Mode.QUIET_TENANTS
                && window.isFailing(range.tenant())
                && (window.firstAttempts(range.tenant()) > 0 || window.load() >= PageAdmission.MAX_LOAD_OF_FAILING)) {
            return false;
        }
        if (entity == null) {
            return mode != Mode.QUIET_TENANTS || window.firstAttempts(range.tenant()) == 0;
        }
        return window.unsettled(entity) == 0 && !isFailing(range);
    }

    private boolean isHeld(Range range) {
        return retryTracker.holdsTenant(range.tenant(), range.first());
    }

    private boolean isFailing(Range range) {
        Long entity = range.entityNo();
        return entity != null && (window.redelivered(entity) > 0 || retryTracker.attempts(entity) > 0);
    }

    /** Reads a page from the start of the first range, up to a position. Returns whether anything has changed. */
    private boolean readAgain(List<Range> ranges, long last, Mode mode) {
        long from = Math.max(ranges.getFirst().first(), cursor.position());
        int limit = (int) Math.min(pageSizer.records(), Math.min(last + 1, front) - from);
        List<LogRecord> page = limit <= 0
                ? List.of()
                : log.read(from, limit, pageSizer.bytes()).records();
        if (limit > 0 && (page.isEmpty() || page.getFirst().position() > from)) {
            // Records have expired, and only a read at the cursor counts those. If the cache still has one, that read
            // MUST admit it instead of skipping it as failing again.
            ranges.stream().map(Range::entityNo).filter(Objects::nonNull).forEach(retryTracker::drop);
            unload();
            front = cursor.position();
            return true;
        }
        long end = from;
        ranges.forEach(skipped::remove);
        try {
            end = page.isEmpty() ? from : admission.admit(page, mode);
        } finally {
            for (Range range : ranges) {
                skipped.restore(range, end);
            }
        }
        return end > ranges.getFirst().first();
    }

    private NextStep readFront() {
        Mode mode = mode();
        if (mode == Mode.FILL || !dispatcher.takeSampleRequest()) {
            return readFront(mode);
        }
        boolean passes = mode == Mode.QUIET_TENANTS && passesFailingTenant();
        NextStep next = readFront(passes ? mode : Mode.NONE);
        if (passes && skipped.size() < maxRanges()) {
            // A sample must be its entity's first skipped record, which the range of a tenant does not show.
            catchUp(Mode.NONE, range -> range.entityNo() == null && window.isFailing(range.tenant()));
        }
        long end = Dispatcher.samplePosition(samples++ / 2, cursor.position(), front);
        Range sample = skipped.last(range -> range.entityNo() != null && isWanted(range, Mode.FILL), end);
        return sample != null && readAgain(List.of(sample), sample.first(), Mode.FILL) ? NextStep.NOW : next;
    }

    private long maxRanges() {
        return (long) RANGES_PER_RECORD
                * Math.max(FIRST_PAGE, partition.memory().maxBatchRecords());
    }

    private NextStep readFront(@Nullable Mode mode) {
        // Skipping a tenant adds only one range.
        boolean addsRanges = mode != Mode.FILL && mode != Mode.QUIET_TENANTS;
        // After an unload, the reader MUST find the failed events again, which alone can free the settled ranges.
        boolean isAtLimit = front >= furthest && window.rangesAhead() >= maxRanges();
        if (mode == null || isAtLimit || (addsRanges && skipped.size() >= maxRanges())) {
            return NextStep.ON_SIGNAL;
        }
        sizeHistoryPage();
        int limit = pageSizer.records();
        int bytes = pageSizer.bytes();
        if (mode == Mode.FILL) {
            limit = (int) Math.max(1, Math.min(limit, window.freeRecords(1)));
            bytes = (int) Math.max(1, Math.min(bytes, window.freeBytes(1)));
        }
        Log.Batch read = log.read(front, limit, bytes);
        List<LogRecord> page = read.records();
        if (page.isEmpty()) {
            lastWasFull = false;
            if (read.dueIn().isPresent()) {
                Duration length = Collections.min(List.of(read.dueIn().get(), LONGEST_SLEEP));
                sleep = new Deadline(partition.now(), length);
                return NextStep.after(length);
            }
            long readable = log.firstReadable(front);
            exhausted = readable <= front && skipped.size() == 0;
            return readable > front && (passGap(readable) || cursor.position() > front)
                    ? NextStep.NOW
                    : NextStep.ON_SIGNAL;
        }
        if (window.unsettled() == 0) {
            // A small page may grow first, but only after a full page, and never twice in a row.
            lingered = lastWasFull && !lingered && page.size() < limit / 4;
            if (lingered) {
                return NextStep.after(partition.settings().linger());
            }
        }
        if (page.getFirst().position() > front && !passGap(page.getFirst().position())) {
            return cursor.position() > front ? NextStep.NOW : NextStep.ON_SIGNAL;
        }
        return admitAtFront(page, mode, page.size() >= limit) ? NextStep.NOW : NextStep.ON_SIGNAL;
    }

    private boolean admitAtFront(List<LogRecord> page, Mode mode, boolean isFullPage) {
        long from = front;
        long end = page.getLast().position() + 1;
        hasTenants = hasTenants
                || page.stream().anyMatch(one -> !SkippedRecords.tenantOf(one).equals(EntityRef.DEFAULT_TENANT));
        pageSizer.recordDuration(page.size(), 0);
        pageRecords = page.size();
        pageReadAt = partition.now();
        // With several threads, the calls overlap with the next read anyway.
        readsAhead = !dispatcher.target().isConcurrent()
                && mode == Mode.FILL
                && page.size() >= Math.min(FIRST_PAGE, partition.settings().slabRecords())
                && partition.memory().fitsPipeline(page)
                && log.readAhead(end, pageSizer.records(), pageSizer.bytes(), partition.platform());
        front = admission.admit(page, mode);
        furthest = Math.max(furthest, front);
        lastWasFull = isFullPage && front == end && mode == Mode.FILL;
        if (front < end && mode == Mode.FILL) {
            // The filter has run out of time, and the rest of the page is read again.
            pageSizer.limit((int) Math.max(MIN_PAGE_PER_THREAD, 2 * (front - from)));
        }
        return front > from;
    }

    /** A rebuild shows and stores its progress after each page, so a page should take about two seconds. */
    private void sizeHistoryPage() {
        long nanos = partition.now() - pageReadAt;
        if (partition.readsHistory() && pageRecords > 0 && nanos > TimeSlice.LENGTH) {
            long affordable = 2 * TimeSlice.LENGTH * pageRecords / nanos;
            pageSizer.limit((int) Math.max(
                    affordable, (long) MIN_PAGE_PER_THREAD * dispatcher.target().threads()));
        }
        pageRecords = 0;
    }

    /**
     * Moves the front past missing records, and counts them as lost. MUST wait for the cursor: if a later event were
     * delivered first, a new owner that still caches a missing record would take it for a duplicate.
     */
    private boolean passGap(long end) {
        if (window.unsettled() > 0) {
            return false;
        }
        checkpoint.run();
        if (cursor.position() != front) {
            return false;
        }
        Parked parked = partition.storage().parked();
        window.lose(front, end, (from, to) -> parked.count(partition.attachment(), partition.number(), from, to));
        front = end;
        return true;
    }

    boolean isInvalid() {
        return log.isInvalid();
    }

    /** Drops an entity's waiting events from the window, until it can run again. */
    void evict(long entity) {
        window.evict(entity).forEach(skipped::skipEntity);
    }

    /** Drops the waiting events of a failed record's entity and tenant from the window, until they can run again. */
    void evictTenant(LogRecord failed) {
        evict(failed.entityNo());
        window.evictTenant(SkippedRecords.tenantOf(failed)).forEach(skipped::skipTenant);
    }

    /** Drops all waiting events, so that they are read again. */
    void unload() {
        window.evictAll();
        skipped.clear();
        log.dropReadAhead();
        front = 0;
    }

    /** Forgets everything that was read, because the worker reloads its state. No call may be running. */
    void reset() {
        log.reset();
        retryTracker.clear();
        window.clear();
        furthest = 0;
        unload();
    }

    /** Makes the next pages smaller after a failed read. Returns their size, or 0 if they had one record already. */
    int shrink() {
        boolean isSmallest = pageSizer.records() == 1;
        pageSizer.shrink();
        log.dropReadAhead();
        return isSmallest ? 0 : pageSizer.records();
    }
}
