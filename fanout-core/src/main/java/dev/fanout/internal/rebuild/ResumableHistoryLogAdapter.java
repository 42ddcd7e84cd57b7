// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Event;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.RecordSource;
import dev.fanout.internal.rebuild.PageSource.BackfillPage;
import dev.fanout.internal.rebuild.PageSource.Then;
import dev.fanout.internal.rebuild.PartitionBackfill.BackfillTarget;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Log.Batch;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Presents the history of one partition's entities as a log, in the order of a {@link PageSource}. An ordinary
 * cursor, with all its failure handling, can then run the backfill.
 * <p>Positions are local: they are assigned as pages are read, and never reused. One page stays in memory until all its
 * records are settled; only then is the progress stored and the next page read. A crash repeats the pages since the last
 * checkpoint, and the gates drop the duplicates.
 * <p>If only failing entities remain, the cursor reads on to find an event that succeeds. That extends the page, up to
 * {@value #MAX_BATCHES} batches.
 */
final class ResumableHistoryLogAdapter implements RecordSource {

    private static final int MAX_BATCHES = 4;

    /** Small batches limit only the bytes of an extended page. */
    private static final int MAX_RECORDS = 16_384;

    private final Storage<?> store;
    private final BackfillTarget target;
    private final @Nullable OrderedHistory ordered;
    /** Identifies the events that are left to the child's cursor. */
    private final BackfillCutoff backfillCutoff;

    private final CompactionCheck compactionCheck;
    private final BackfillEvidence evidence;
    private final MemoryBudget memory;

    private @Nullable PageSource source;
    private Place place = Place.START;

    /**
     * Whether the progress has yet to be stored. A restart discards it, because the checkpoints before it may be
     * undone.
     */
    private boolean unstored;

    private Map<Long, RebuildRecords.Versions> parkedBefore = Map.of();
    private boolean holdsCheckpoint;
    private long countedAt;
    private long reads;
    private long cursorPosition;
    private long begin;
    private List<LogRecord> page = List.of();
    private @Nullable BackfillPage unsettled;

    /**
     * Creates a reader.
     *
     * @param ordered null to replay entity by entity
     */
    ResumableHistoryLogAdapter(
            Storage<?> store,
            @Nullable OrderedHistory ordered,
            BackfillTarget target,
            CompactionCheck compactionCheck,
            BackfillEvidence evidence,
            MemoryBudget memory) {
        this.evidence = evidence;
        this.memory = memory;
        this.store = store;
        this.ordered = ordered;
        this.target = target;
        this.backfillCutoff = new BackfillCutoff(store, target);
        this.compactionCheck = compactionCheck;
    }

    /**
     * Restarts from the stored progress, and returns the position of the next record.
     *
     * @param cursor the position of the child's cursor
     */
    long restart(long cursor) {
        if (ordered != null) {
            ordered.expectOrder(target.rebuild());
        }
        int partition = target.partition().partition();
        parkedBefore = store.rebuilds().parkedBefore(target.rebuild(), partition);
        place = store.rebuilds().place(target.rebuild(), partition);
        unstored = false;
        backfillCutoff.begin(cursor);
        compactionCheck.restart();
        source = null;
        dropBefore(Long.MAX_VALUE);
        unsettled = null;
        return begin;
    }

    /** Reads those records of the page in memory again that were erased since. They keep their positions. */
    void replaceErased(Erasures erasureEvidence, Log log) {
        if (!page.isEmpty()) {
            Map<Long, Long> erased = erasureEvidence.erasedVersions(
                    page.stream().map(LogRecord::entityNo).toList());
            page = page.stream()
                    .map(one -> !one.event().erased() && one.event().version() < erased.getOrDefault(one.entityNo(), 0L)
                            ? readAgain(one, log)
                            : one)
                    .toList();
        }
    }

    private LogRecord readAgain(LogRecord record, Log log) {
        Event event =
                log.event(record.event().entity(), record.event().version()).orElse(record.event());
        return record.with(record.event().replayed() ? event.asReplayed() : event);
    }

    /** Returns whether the backfill is complete and stored as such. */
    boolean isComplete() {
        return place.through() && !unstored;
    }

    /** Returns the progress that has yet to be stored, if any. */
    Optional<Place> unstored() {
        return unstored ? Optional.of(place) : Optional.empty();
    }

    /** Records that the progress is stored. */
    void stored() {
        unstored = false;
    }

    /**
     * Advances the progress if the cursor has settled the whole page, and returns whether it has.
     *
     * @param applied supplies the number of events applied since its last call
     */
    boolean settled(long position, LongSupplier applied) {
        BackfillPage next = unsettled;
        cursorPosition = position;
        if (next == null || position < begin + page.size()) {
            // A slow page stores its count each second. The rest MUST stay, because a restart examines the page again.
            if (next != null && !holdsCheckpoint && store.platform().nanoTime() - countedAt >= 1_000_000_000) {
                countedAt = store.platform().nanoTime();
                long count = place.applied() + applied.getAsLong();
                unstored |= count > place.applied();
                place = new Place(place.step() + 1, place.entity(), place.version(), place.examined(), count, false);
            }
            return false;
        }
        compactionCheck.onPageSettled();
        place = new Place(
                place.step() + 1,
                next.entity(),
                next.version(),
                next.examined(),
                place.applied() + applied.getAsLong(),
                next.then() == Then.FINISH);
        unsettled = null;
        holdsCheckpoint = next.then() == Then.CONTINUE;
        unstored = !holdsCheckpoint;
        return true;
    }

    @Override
    public Batch read(StreamPartition any, long from, int limit, long bytes, Duration delay) {
        if (from >= begin + page.size() && !place.through() && mayReadOn()) {
            next(limit, bytes);
        }
        int skip = (int) Math.min(page.size(), Math.max(0, from - begin));
        List<LogRecord> rest = page.subList(skip, page.size());
        return new Batch(rest.subList(0, Math.min(limit, rest.size())), Optional.empty());
    }

    /** Returns whether the current page is in append order. */
    boolean isInOrder() {
        return source instanceof AppendOrderSource;
    }

    /** Returns how many pages were read, including empty ones. */
    long reads() {
        return reads;
    }

    private boolean mayReadOn() {
        BackfillPage last = unsettled;
        if (last == null) {
            return true;
        }
        dropBefore(cursorPosition);
        boolean sourceEnded = last.then() == Then.FINISH || (source instanceof AppendOrderSource && last.entity() > 0);
        return !sourceEnded
                && page.size() < MAX_RECORDS
                && page.stream().mapToLong(LogRecord::size).sum() < (long) MAX_BATCHES * memory.maxBatchBytes();
    }

    private void dropBefore(long position) {
        int count = (int) Math.min(page.size(), Math.max(0, position - begin));
        page = count == 0 ? page : List.copyOf(page.subList(count, page.size()));
        begin += count;
    }

    /** MUST leave the state unchanged if a read fails, because the cursor retries with a smaller batch. */
    private void next(int limit, long bytes) {
        if (source == null || (source instanceof AppendOrderSource && place.entity() > 0)) {
            source = ordered != null && place.entity() <= 0
                    ? new AppendOrderSource(ordered, target, backfillCutoff, compactionCheck, place)
                    : new EntityOrderSource(store.history(), target, backfillCutoff, compactionCheck, place);
        }
        BackfillPage read = source.next(limit, bytes);
        dropBefore(cursorPosition);
        extendPage(read.records());
        evidence.onPage(read.records());
        countedAt = store.platform().nanoTime();
        reads++;
        unsettled = read;
    }

    /** Adds the records to the page, and assigns them the next positions. */
    private void extendPage(List<LogRecord> records) {
        List<LogRecord> placed = new ArrayList<>(page);
        for (LogRecord record : records) {
            Event event = isReplay(record) ? record.event().asReplayed() : record.event();
            placed.add(new LogRecord(
                    begin + placed.size(), record.committedAt(), record.entityNo(), record.size(), event));
        }
        page = placed;
    }

    /** An event that was parked and has never succeeded is new, because its appends, timers and emails are still due. */
    private boolean isReplay(LogRecord record) {
        RebuildRecords.Versions parked = parkedBefore.get(record.entityNo());
        long version = record.event().version();
        return !target.rebuild().effects() && (parked == null || version < parked.first() || version > parked.last());
    }
}
