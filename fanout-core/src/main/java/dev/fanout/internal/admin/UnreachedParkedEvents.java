// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Rebuild.Form;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.RebuildRecords.Versions;
import dev.fanout.internal.store.Storage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Gatherers;

/**
 * Finds the events that were parked when a rebuild in place began, and that it has neither applied nor parked again. Only that
 * rebuild delivers them as new. After a cancel, a later event of the same entity would raise the gate above them, so the next
 * rebuild would take them for replays and ignore their appends and timers.
 *
 * <p>An event that was reached stays so. The check therefore needs no lock against the running rebuild.
 */
record UnreachedParkedEvents(Storage<?> store, Attachment child) {

    private static final int NAMED = 5;
    private static final int BATCH_SIZE = 1_000;

    private record Unreached(long entityNo, long version) {}

    /** Throws if the child's running rebuild has such events. The message starts with {@code refusal}. */
    static void checkMayCancel(Storage<?> store, String child, String refusal) {
        Layout layout = store.leases().survey().layout();
        layout.attachment(child)
                .ifPresent(attached -> layout.filling(attached)
                        .filter(rebuild -> rebuild.form() == Form.IN_PLACE)
                        .ifPresent(
                                rebuild -> new UnreachedParkedEvents(store, attached).check(rebuild, layout, refusal)));
    }

    private void check(Rebuilding rebuild, Layout layout, String refusal) {
        int partitions = layout.stream(child.stream()).orElseThrow().partitions();
        Map<Long, Versions> parked = new TreeMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            parked.putAll(store.rebuilds().parkedBefore(rebuild, partition));
        }
        List<Unreached> unreached = parked.entrySet().stream()
                .gather(Gatherers.windowFixed(BATCH_SIZE))
                .flatMap(entities -> {
                    Map<Long, Gate> gates = store.cursors()
                            .gates(
                                    child,
                                    entities.stream().map(Map.Entry::getKey).toList());
                    return entities.stream()
                            .flatMap(one ->
                                    first(one.getKey(), one.getValue(), gates.getOrDefault(one.getKey(), Gate.OPEN))
                                            .stream());
                })
                .limit(NAMED)
                .toList();
        if (!unreached.isEmpty()) {
            throw new StartRefusedException(
                    refusal + ": it has not yet reached events that were parked when it began, such as "
                            + unreached.stream().map(this::describe).toList()
                            + ". They have never succeeded, and a cancel would lose their appends, timers and other side effects."
                            + " Nothing is lost, and the rebuild continues. Fix its cause if it is failing, and cancel it once it has passed them");
        }
    }

    private Optional<Unreached> first(long entityNo, Versions parked, Gate gate) {
        long reached = gate.version();
        if (reached < parked.last() && gate.parked()) {
            for (var again : store.parked().eventsBefore(child, entityNo, parked.last() + 1, 1, 1)) {
                reached = Math.max(reached, again.event().version());
            }
        }
        return reached < parked.last()
                ? Optional.of(new Unreached(entityNo, Math.max(parked.first(), reached + 1)))
                : Optional.empty();
    }

    private String describe(Unreached event) {
        return store.history().entities(event.entityNo(), event.entityNo(), 1).stream()
                        .map(found -> found.entity().toString())
                        .findAny()
                        .orElse("a deleted entity")
                + " version " + event.version();
    }
}
