// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.Gains;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RebuildRecords.Place;
import dev.fanout.testkit.memory.GainTable.Row;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Gains} in memory. */
record MemoryGains(MemoryDatabase database, NodeConnection nodeConnection) implements Gains {

    @Override
    public Map<String, List<Gain>> of(Collection<String> children) {
        return nodeConnection.read(() -> children.stream()
                .filter(child -> rows(child).findAny().isPresent())
                .collect(Collectors.toMap(
                        child -> child, child -> rows(child).map(Row::gain).toList())));
    }

    private Stream<Row> rows(String child) {
        return database.layout.layout().attachment(child).stream().flatMap(one -> database.gains.of(one).stream());
    }

    @Override
    public Batch read(String child, long gain, int stream, long after, int limit, @Nullable Passed passed) {
        return nodeConnection.read(() -> rows(child)
                .filter(row -> row.gain().id() == gain)
                .map(row -> read(
                        row, stream, database.entities.inserted(after, limit), selection(row, child, stream, passed)))
                .findFirst()
                .orElse(new Batch(Map.of(), 0)));
    }

    private Batch read(Row row, int stream, List<EventRow> next, Predicate<EventRow> selected) {
        List<EventRow> events =
                next.stream().filter(event -> event.seq() <= row.upTo()).toList();
        return new Batch(
                events.stream()
                        .filter(event ->
                                database.inclusions.has(stream, event) && !isErased(event) && selected.test(event))
                        .collect(Collectors.toMap(
                                event -> event.facts().type(),
                                event -> Collections.disjoint(
                                        event.streams(), row.gain().roots()),
                                Boolean::logicalOr)),
                EventRow.last(events));
    }

    private static boolean isErased(EventRow event) {
        return event.facts().deleted() && "true".equals(event.facts().headers().get(Erasures.HEADER));
    }

    private Predicate<EventRow> selection(Row row, String name, int stream, @Nullable Passed passed) {
        if (passed == null) {
            return event -> true;
        }
        Attachment child = database.layout.layout().attachment(name).orElseThrow();
        Set<Long> ahead = database.gains.ahead(row, child, stream);
        Place place = passed.backfill();
        return event -> passed.types().contains(event.facts().type())
                && !ahead.contains(event.seq())
                && (place == null
                        || event.seq() <= -place.entity()
                        || event.entityNo() < place.entity()
                        || (event.entityNo() == place.entity() && event.version() <= place.version())
                        || database.cursors.gate(child, event.entityNo()).orElse(0) >= event.version()
                        || database.parked.isParked(child, event.entityNo()));
    }

    @Override
    public void settle(int attachment, long gain, @Nullable String checked, List<Problem> problems) {
        nodeConnection.write(() -> {
            database.layout.layout().attachments().stream()
                    .filter(child -> child.no() == attachment)
                    .forEach(child -> settle(child, gain, checked, problems));
            return true;
        });
    }

    private void settle(Attachment child, long gain, @Nullable String checked, List<Problem> problems) {
        List<Row> kept = new ArrayList<>();
        for (Row row : database.gains.of(child)) {
            if (row.gain().id() != gain) {
                kept.add(row);
                continue;
            }
            if (checked != null) {
                kept.add(row.with(
                        row.gain().attachment(),
                        Stream.concat(row.gain().checked().stream(), Stream.of(checked))
                                .toList()));
            }
            problems.forEach(problem ->
                    database.problems.report(problem, database.clock.instant().plus(ProblemKind.UNTIL_RESOLVED)));
        }
        database.gains.put(child.child(), kept);
    }
}
