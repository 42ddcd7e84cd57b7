// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status.Problem;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.internal.Gains;
import dev.fanout.spi.internal.ProblemKind;
import dev.fanout.testkit.memory.GainTable.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Implements {@link Gains} in memory. */
record MemoryGains(MemoryDatabase database, NodeConnection nodeConnection) implements Gains {

    @Override
    public List<Gain> of(String child) {
        return nodeConnection.read(() -> rows(child).map(Row::gain).toList());
    }

    private Stream<Row> rows(String child) {
        return database.layout.layout().attachment(child).stream().flatMap(one -> database.gains.of(one).stream());
    }

    @Override
    public Batch read(String child, long gain, int stream, long after, int limit, boolean passedOnly) {
        return nodeConnection.read(() -> rows(child)
                .filter(row -> row.gain().id() == gain)
                .map(row -> read(row, stream, database.entities.inserted(after, limit), passedOnly))
                .findFirst()
                .orElse(new Batch(Map.of(), 0)));
    }

    private Batch read(Row row, int stream, List<EventRow> next, boolean passedOnly) {
        List<EventRow> events =
                next.stream().filter(event -> event.seq() <= row.upTo()).toList();
        Set<Long> ahead = passedOnly ? database.gains.ahead(row, stream) : Set.of();
        return new Batch(
                events.stream()
                        .filter(event -> database.inclusions.has(stream, event) && !ahead.contains(event.seq()))
                        .collect(Collectors.toMap(
                                event -> event.facts().type(),
                                event -> Collections.disjoint(
                                        event.streams(), row.gain().roots()),
                                Boolean::logicalOr)),
                EventRow.last(events));
    }

    @Override
    public boolean hasEntityState(Attachment attachment) {
        return nodeConnection.read(() -> database.cursors.hasGates(attachment.no())
                || !database.parked.entities(attachment, false).isEmpty());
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
