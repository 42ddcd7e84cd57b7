// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.spi.History;
import dev.fanout.spi.History.Numbered;
import dev.fanout.spi.History.Page;
import dev.fanout.spi.History.Place;
import dev.fanout.spi.Layout.Rebuilding;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import dev.fanout.spi.internal.ErasureEvidence;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Presents the history of one partition's entities as a log, ordered by entity number and then by version. An ordinary
 * cursor, with all its failure handling, can then run the backfill.
 * <p>Positions are local: they are assigned as pages are read, and never reused. One page stays in memory until all its
 * records are settled; only then is the progress stored and the next page read. A crash repeats at most one page, and
 * the gates drop the duplicates.
 * <p>Only the partitioner can assign entities to partitions, so the reader loads all entity names and skips those of
 * other partitions. It then reads events for enough entities to fill a page.
 */
final class ResumableHistoryLogAdapter implements Log {

    /** Entity names per query. */
    private static final int NAMES_PER_QUERY = 8_192;

    private static final long ALL = Long.MAX_VALUE;

    private final History history;
    private final Rebuilding rebuild;
    private final int partition;
    private final int stream;
    private final Predicate<EntityRef> own;
    private final BackfillCutoff backfillCutoff;
    private final CompactionCheck compactionCheck;

    /** The entities with unread events. The first may be partly read. */
    private final Deque<Numbered> entities = new ArrayDeque<>();

    private Place place = Place.START;

    /**
     * Whether the progress has yet to be stored. A restart discards it, because the checkpoints before it may be
     * undone.
     */
    private boolean unstored;

    private long namesUpTo;
    private long after;
    private long begin;
    private List<LogRecord> page = List.of();
    private @Nullable Place behind;

    /**
     * Creates a reader.
     *
     * @param stream the stream that events must have been appended to
     * @param own selects the partition's entities
     * @param backfillCutoff identifies the events that are left to the child's cursor
     */
    ResumableHistoryLogAdapter(
            History history,
            Rebuilding rebuild,
            int partition,
            int stream,
            Predicate<EntityRef> own,
            BackfillCutoff backfillCutoff,
            CompactionCheck compactionCheck) {
        this.history = history;
        this.rebuild = rebuild;
        this.partition = partition;
        this.stream = stream;
        this.own = own;
        this.backfillCutoff = backfillCutoff;
        this.compactionCheck = compactionCheck;
    }

    /**
     * Restarts from the stored progress, and returns the position of the next record.
     *
     * @param cursor the position of the child's cursor
     */
    long restart(long cursor) {
        place = history.place(rebuild, partition);
        unstored = false;
        backfillCutoff.begin(cursor);
        compactionCheck.restart();
        boolean whole = place.version() == ALL;
        namesUpTo = whole ? place.entity() : place.entity() - 1;
        after = whole ? 0 : place.version();
        entities.clear();
        setPage(List.of());
        behind = null;
        return begin;
    }

    /** Reads those records of the page in memory again that were erased since. They keep their positions. */
    void replaceErased(ErasureEvidence erasureEvidence, Log log) {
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
        return new LogRecord(
                record.position(),
                record.committedAt(),
                record.entityNo(),
                record.size(),
                rebuild.effects() ? event : event.asReplayed());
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
     * Advances the progress if the cursor has settled the whole page.
     *
     * @param applied supplies the number of events applied since its last call
     */
    void settled(long position, LongSupplier applied) {
        Place next = behind;
        if (next == null || position < begin + page.size()) {
            return;
        }
        compactionCheck.onPageSettled();
        place = new Place(
                next.step(),
                next.entity(),
                next.version(),
                next.examined(),
                place.applied() + applied.getAsLong(),
                next.through());
        behind = null;
        unstored = true;
    }

    @Override
    public Slab read(StreamPartition any, long from, int limit, long bytes, Duration delay) {
        if (from >= begin + page.size() && !place.through()) {
            next(limit, bytes);
        }
        int skip = (int) Math.min(page.size(), Math.max(0, from - begin));
        List<LogRecord> rest = page.subList(skip, page.size());
        return new Slab(rest.subList(0, Math.min(limit, rest.size())), Optional.empty());
    }

    @Override
    public Optional<Event> event(EntityRef entity, long version) {
        throw new UnsupportedOperationException("a cursor does not read single events");
    }

    /** MUST leave the state unchanged if a read fails, because the cursor retries with a smaller batch. */
    private void next(int limit, long bytes) {
        if (behind != null) {
            // The last step failed before it could record the page as settled.
            compactionCheck.onPageSettled();
        }
        if (entities.isEmpty()) {
            readNames();
        }
        if (entities.isEmpty()) {
            setPage(List.of());
            behind = behind(namesUpTo, ALL, 0, namesUpTo >= rebuild.lastEntity());
            return;
        }
        List<Numbered> some = enoughFor(limit);
        List<Long> numbers = some.stream().map(Numbered::no).toList();
        Page read = history.read(numbers, after, stream, limit, bytes);
        backfillCutoff.scan(numbers);
        List<LogRecord> backfilled = read.records().stream()
                .filter(record -> !backfillCutoff.has(record))
                .toList();
        compactionCheck.onPage(read.records(), backfilled);
        setPage(backfilled);
        long last = read.more() ? read.entity() : some.get(some.size() - 1).no();
        boolean goesOn = read.more() && !isLeftToCursor(last, read);
        long unread = read.more() && !goesOn ? unread(some, read) : 0;
        entities.removeIf(one -> one.no() < last || (one.no() == last && !goesOn));
        after = goesOn ? read.version() : 0;
        behind = behind(last, goesOn ? read.version() : ALL, read.examined() + unread, false);
    }

    /**
     * An entity with an event left to the cursor MUST end with this page. A later scan may find less in transit, since
     * gates advance and retention removes records. A later event would then come from the history, and the gate would
     * drop the earlier one.
     */
    private boolean isLeftToCursor(long entity, Page read) {
        return read.records().stream().anyMatch(record -> record.entityNo() == entity && backfillCutoff.has(record));
    }

    /** Returns how many events of the page's last entity follow the page. */
    private static long unread(List<Numbered> some, Page read) {
        return some.stream()
                .filter(one -> one.no() == read.entity())
                .mapToLong(one -> Math.max(0, one.version() - read.version()))
                .sum();
    }

    private void readNames() {
        List<Numbered> names = history.entities(namesUpTo + 1, rebuild.lastEntity(), NAMES_PER_QUERY);
        namesUpTo = names.size() < NAMES_PER_QUERY
                ? rebuild.lastEntity()
                : names.get(names.size() - 1).no();
        names.stream().filter(one -> own.test(one.entity())).forEach(entities::add);
    }

    private List<Numbered> enoughFor(int limit) {
        List<Numbered> some = new ArrayList<>();
        long events = -after;
        for (Numbered one : entities) {
            if (events >= limit) {
                break;
            }
            some.add(one);
            events += one.version();
        }
        return some;
    }

    private Place behind(long entity, long version, long examined, boolean through) {
        return new Place(place.step() + 1, entity, version, place.examined() + examined, 0, through);
    }

    /** Makes the records the current page, and assigns them the next positions. */
    private void setPage(List<LogRecord> records) {
        begin += page.size();
        List<LogRecord> placed = new ArrayList<>(records.size());
        for (LogRecord record : records) {
            Event event = rebuild.effects() ? record.event() : record.event().asReplayed();
            placed.add(new LogRecord(
                    begin + placed.size(), record.committedAt(), record.entityNo(), record.size(), event));
        }
        page = placed;
    }
}
