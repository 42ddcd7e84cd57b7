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
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The history of one partition's entities, as a log: entity by entity in the order of their numbers, each in the order of its
 * versions. So a cursor can go through it, with all that it knows of failures, as through any other.
 *
 * <p>Positions mean nothing outside: they are given as pages are read, and never twice. One page is in memory, and is read again from
 * there until all of it is settled; only then is the place behind it stored, and the next one read. What a crash repeats is a page,
 * and the gates know it.
 *
 * <p>Which entities are a partition's only the partitioner knows, so their names are read, and those of the others passed by. Events
 * are read for as many as are good for a page.
 */
final class HistoryReader implements Log {

    /** Names that are read at once. */
    private static final int NAMES = 8_192;

    private static final long ALL = Long.MAX_VALUE;

    private final History history;
    private final Rebuilding rebuild;
    private final int partition;
    private final int stream;
    private final Predicate<EntityRef> own;
    private final BackfillCutoff backfillCutoff;

    /** Entities whose events are not read yet, or not all of those of the first. */
    private final Deque<Numbered> entities = new ArrayDeque<>();

    private Place place = Place.START;

    /** Whether the store does not know the place yet. Going back forgets it: what was settled before it may be undone. */
    private boolean unstored;

    private long namesUpTo;
    private long after;
    private long begin;
    private List<LogRecord> page = List.of();
    private @Nullable Place behind;

    /**
     * Makes a reader.
     *
     * @param history the history
     * @param rebuild the rebuild
     * @param partition which partition is filled
     * @param stream the stream that events must have been appended to
     * @param own tells which entities are the partition's
     * @param backfillCutoff what is left to the child's cursor
     */
    HistoryReader(
            History history,
            Rebuilding rebuild,
            int partition,
            int stream,
            Predicate<EntityRef> own,
            BackfillCutoff backfillCutoff) {
        this.history = history;
        this.rebuild = rebuild;
        this.partition = partition;
        this.stream = stream;
        this.own = own;
        this.backfillCutoff = backfillCutoff;
    }

    /**
     * Goes back to the place that is stored.
     *
     * @param cursor where the child's cursor stands
     * @return the position of what comes there
     */
    long restart(long cursor) {
        place = history.place(rebuild, partition);
        unstored = false;
        backfillCutoff.begin(cursor);
        boolean whole = place.version() == ALL;
        namesUpTo = whole ? place.entity() : place.entity() - 1;
        after = whole ? 0 : place.version();
        entities.clear();
        turn(List.of());
        behind = null;
        return begin;
    }

    /** Whether nothing of the history is left, and that is stored. */
    boolean isThrough() {
        return place.through() && !unstored;
    }

    /** The place that is to be stored, if there is one. */
    Optional<Place> unstored() {
        return unstored ? Optional.of(place) : Optional.empty();
    }

    /** Notes that the store knows the place. */
    void stored() {
        unstored = false;
    }

    /**
     * Takes in how far the cursor is: where all of the page is settled, the place behind it is to be stored.
     *
     * @param position where it stands
     * @param applied says how many events took effect since it was asked last
     */
    void settled(long position, LongSupplier applied) {
        Place next = behind;
        if (next == null || position < begin + page.size()) {
            return;
        }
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
        throw new UnsupportedOperationException("a cursor asks for no single event");
    }

    /** MUST leave everything as it is when a read fails: it is tried again, with less. */
    private void next(int limit, long bytes) {
        if (entities.isEmpty()) {
            readNames();
        }
        if (entities.isEmpty()) {
            turn(List.of());
            behind = behind(namesUpTo, ALL, 0, namesUpTo >= rebuild.lastEntity());
            return;
        }
        List<Numbered> some = enoughFor(limit);
        List<Long> numbers = some.stream().map(Numbered::no).toList();
        Page read = history.read(numbers, after, stream, limit, bytes);
        backfillCutoff.look(numbers);
        turn(read.records().stream()
                .filter(record -> !backfillCutoff.has(record))
                .toList());
        long last = read.more() ? read.entity() : some.get(some.size() - 1).no();
        boolean goesOn = read.more() && !isLeftToCursor(last, read);
        long unread = read.more() && !goesOn ? unread(some, read) : 0;
        entities.removeIf(one -> one.no() < last || (one.no() == last && !goesOn));
        after = goesOn ? read.version() : 0;
        behind = behind(last, goesOn ? read.version() : ALL, read.examined() + unread, false);
    }

    /**
     * An entity of which an event is left to the cursor MUST end with that page. Another look may find less on its way, since gates rise
     * and retention removes records: a later event would be taken from the history, and the gate would drop the one that was left.
     */
    private boolean isLeftToCursor(long entity, Page read) {
        return read.records().stream().anyMatch(record -> record.entityNo() == entity && backfillCutoff.has(record));
    }

    /** How many events the entity that a page ends with has behind it. */
    private static long unread(List<Numbered> some, Page read) {
        return some.stream()
                .filter(one -> one.no() == read.entity())
                .mapToLong(one -> Math.max(0, one.version() - read.version()))
                .sum();
    }

    private void readNames() {
        List<Numbered> names = history.entities(namesUpTo + 1, rebuild.lastEntity(), NAMES);
        namesUpTo = names.size() < NAMES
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

    /** Gives the records the next positions. */
    private void turn(List<LogRecord> records) {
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
