// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.internal.rebuild.PartitionBackfill.BackfillTarget;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.History.Numbered;
import dev.fanout.internal.store.History.Page;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Reads the history by entity number and then by version.
 * <p>Only the partitioner can assign entities to partitions, so the source loads all entity names and skips those of
 * other partitions. It then reads events for enough entities to fill a page.
 */
final class EntityOrderSource implements PageSource {

    private static final int NAMES_PER_QUERY = 8_192;

    private final History history;
    private final BackfillTarget target;
    private final BackfillCutoff backfillCutoff;
    private final CompactionCheck compactionCheck;

    /** The entities with unread events. The first may be partly read. */
    private final Deque<Numbered> entities = new ArrayDeque<>();

    private long namesUpTo;
    private long after;
    private long examined;

    EntityOrderSource(
            History history,
            BackfillTarget target,
            BackfillCutoff backfillCutoff,
            CompactionCheck compactionCheck,
            Place from) {
        this.history = history;
        this.target = target;
        this.backfillCutoff = backfillCutoff;
        this.compactionCheck = compactionCheck;
        boolean whole = from.version() == ALL;
        this.namesUpTo = whole ? from.entity() : from.entity() - 1;
        this.after = whole ? 0 : from.version();
        this.examined = from.entity() < 0 ? 0 : from.examined();
    }

    @Override
    public BackfillPage next(int limit, long bytes) {
        if (entities.isEmpty()) {
            readNames();
        }
        if (entities.isEmpty()) {
            return new BackfillPage(
                    List.of(),
                    namesUpTo,
                    ALL,
                    examined,
                    namesUpTo >= target.rebuild().lastEntity() ? Then.FINISH : Then.CHECKPOINT);
        }
        List<Numbered> some = enoughFor(limit);
        List<Long> numbers = some.stream().map(Numbered::no).toList();
        Page read = history.read(numbers, after, target.stream(), limit, bytes);
        backfillCutoff.scan(numbers);
        List<LogRecord> backfilled = read.records().stream()
                .filter(record -> !backfillCutoff.has(record))
                .toList();
        compactionCheck.onPage(read.records(), backfilled);
        long last = read.more() ? read.entity() : some.getLast().no();
        boolean goesOn = read.more() && !isLeftToCursor(last, read);
        long unread = read.more() && !goesOn ? unread(some, read) : 0;
        entities.removeIf(one -> one.no() < last || (one.no() == last && !goesOn));
        after = goesOn ? read.version() : 0;
        examined += read.examined() + unread;
        return new BackfillPage(backfilled, last, goesOn ? read.version() : ALL, examined, Then.CHECKPOINT);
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
        List<Numbered> names = history.entities(namesUpTo + 1, target.rebuild().lastEntity(), NAMES_PER_QUERY);
        namesUpTo = names.size() < NAMES_PER_QUERY
                ? target.rebuild().lastEntity()
                : names.getLast().no();
        names.stream().filter(one -> target.own().test(one.entity())).forEach(entities::add);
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
}
