// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Queue;
import dev.fanout.Rebuild;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Pruning.Batch;
import dev.fanout.internal.store.Pruning.Rule;
import dev.fanout.internal.store.Queues.Behind;
import dev.fanout.internal.store.StreamPartition;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Implements one batch of {@link dev.fanout.internal.store.Pruning#prune}, within a transaction. */
final class PolicyPruning {

    private final MemoryDatabase database;
    private final Rule rule;
    private final Instant cutoff;
    private final Layout layout;
    private final List<Attachment> children = new ArrayList<>();
    private final Set<Long> inTransit = new HashSet<>();
    private final Set<Long> needed;

    PolicyPruning(MemoryDatabase database, Rule rule, Instant now) {
        this.database = database;
        this.rule = rule;
        this.cutoff = rule.before().filter(now::isAfter).orElse(now);
        this.layout = database.layout.layout();
        rule.route().forEach(this::addChildren);
        database.inclusions.sources().forEach((stream, sources) -> {
            if (!Collections.disjoint(sources, rule.route())) {
                addChildren(stream);
            }
        });
        database.outbox.events().forEach(event -> inTransit.add(event.seq()));
        layout.streams().forEach(stream -> addRecords(stream, now.minus(stream.retention())));
        this.needed = database.needed().map(EventRow::seq).collect(Collectors.toSet());
    }

    static List<Integer> route(EventRow event) {
        return event.facts().routes().stream().map(Appends.Route::stream).toList();
    }

    private void addChildren(int stream) {
        for (Attachment child : layout.attachments()) {
            if (child.stream() == stream) {
                children.add(child);
                child.target().ifPresent(this::addChildren);
            }
        }
    }

    /** Omits a partition's last record once it has expired. */
    private void addRecords(Layout.Stream stream, Instant expiredBefore) {
        partitions(stream)
                .forEach(at -> database.log.from(at, 0).stream()
                        .filter(row -> row.position() + 1 < database.log.head(at)
                                || !row.committedAt().isBefore(expiredBefore))
                        .forEach(row -> inTransit.add(row.event().seq())));
    }

    private static Stream<StreamPartition> partitions(Layout.Stream stream) {
        return IntStream.range(0, stream.partitions()).mapToObj(number -> new StreamPartition(stream.no(), number));
    }

    Batch prune(long after, int limit) {
        Set<String> holders =
                children.stream().filter(this::holds).map(Attachment::declared).collect(Collectors.toSet());
        if (!holders.isEmpty()) {
            return new Batch(0, after, false, holders);
        }
        List<EventRow> examined = database.entities.inserted(after, limit);
        Map<Long, Long> due = new TreeMap<>();
        long last = Math.max(after, EventRow.last(examined));
        boolean more = examined.size() == limit;
        for (EventRow event : examined) {
            if (isDue(event)) {
                due.put(event.entityNo(), event.version());
            } else if (route(event).equals(rule.route())) {
                last = event.seq() - 1;
                more = false;
                break;
            }
        }
        List<EventRow> removable = new ArrayList<>();
        due.forEach((entity, version) -> removable.addAll(removable(entity, version)));
        removable.forEach(this::remove);
        return new Batch(removable.size(), last, more, Set.of());
    }

    private boolean holds(Attachment child) {
        return database.rebuilds.running().stream()
                        .anyMatch(one -> one.attachment() == child.no() && one.state() != Rebuild.State.DROPPING)
                || partitions(layout.stream(child.stream()).orElseThrow())
                        .anyMatch(at -> database.log.first(at) > position(child, at.partition()));
    }

    /** Returns the lowest position of a child's cursor and its queue instances that are catching up. */
    private long position(Attachment child, int partition) {
        return database.queues.behind(child.no(), partition).stream()
                .filter(instance -> instance.state() == Queue.State.CATCHING_UP)
                .mapToLong(Behind::position)
                .reduce(database.cursors.cursor(child, partition).position(), Math::min);
    }

    private boolean isDue(EventRow event) {
        return route(event).equals(rule.route())
                && rule.before().map(event.occurredAt()::isBefore).orElse(true)
                && !inTransit.contains(event.seq());
    }

    private List<EventRow> removable(long entity, long upTo) {
        List<EventRow> removable = new ArrayList<>();
        boolean inPrefix = rule.latest().isEmpty();
        long keyCoversUpTo = 0;
        for (EventRow event : database.entities.history(entity)) {
            if (event.version() <= upTo && !Collections.disjoint(event.streams(), rule.route())) {
                boolean free = isDue(event) && !needed.contains(event.seq());
                inPrefix &= free;
                if (!free || !(inPrefix || isSuperseded(event))) {
                    keyCoversUpTo = Math.max(keyCoversUpTo, database.entities.lastVersionOfKey(event));
                } else if (event.version() > keyCoversUpTo) {
                    removable.add(event);
                }
            }
        }
        return removable;
    }

    private boolean isSuperseded(EventRow event) {
        return (rule.latest().isEmpty() ? rule.windowed() : rule.latest())
                .stream()
                        .allMatch(stream -> database.entities.history(event.entity()).stream()
                                .filter(next -> next.version() > event.version()
                                        && next.streams().contains(stream))
                                .findFirst()
                                .filter(next -> !inTransit.contains(next.seq()) && !isParked(next))
                                .isPresent());
    }

    private boolean isParked(EventRow event) {
        return children.stream()
                .anyMatch(child -> database.parked
                        .event(child, event.entityNo(), event.version())
                        .isPresent());
    }

    private void remove(EventRow event) {
        String entityType = event.entity().type();
        database.entities.remove(event);
        database.erasures.addTypes(entityType, List.of(event.facts().type()));
        rule.windowed()
                .forEach(stream -> database.rebuilds.expired(
                        stream, entityType, rule.before().orElseThrow()));
        rule.latest().forEach(stream -> database.rebuilds.compacted(stream, cutoff));
        if (rule.latest().isEmpty()) {
            database.erasures.markExpired(event.entityNo());
            children.forEach(child -> database.cursors.removeGate(child, event.entityNo(), event.version()));
            if (database.entities.history(event.entity()).isEmpty()) {
                database.queues.removeReceipts(event.entityNo());
            }
        }
    }
}
