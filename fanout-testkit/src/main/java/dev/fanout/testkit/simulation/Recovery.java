// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.spi.Cursors.Cursor;
import dev.fanout.spi.Cursors.Gate;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Attached.Done;
import dev.fanout.testkit.simulation.Attached.Place;
import dev.fanout.testkit.simulation.Attached.Story;
import dev.fanout.testkit.simulation.PublishedLog.Entry;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Rolls the model back to the database state after a crash. Undoes only the lost asynchronous commits, latest first.
 * External stores keep their contents.
 */
final class Recovery {

    private final Store<MemoryTransaction> store;
    private final Verdict verdict;
    private final Awaited awaited;

    Recovery(Store<MemoryTransaction> store, Verdict verdict, Awaited awaited) {
        this.store = store;
        this.verdict = verdict;
        this.awaited = awaited;
    }

    void leases(Owners owners) {
        owners.restored(store.leases().survey().leases());
    }

    /** Undoes lost publications and returns their rows to the front of the outbox. */
    void log(StreamPartition at, PublishedLog log) {
        Map<Long, UUID> kept =
                store.log().read(at, 0, Integer.MAX_VALUE, Long.MAX_VALUE, Duration.ZERO).records().stream()
                        .collect(Collectors.toMap(
                                LogRecord::position, record -> record.event().id()));
        long head =
                kept.keySet().stream().mapToLong(position -> position + 1).max().orElse(0);
        List<Entry> gone = log.truncate(head);
        Collections.reverse(gone);
        gone.forEach(entry -> awaited.unpublished(at.stream(), entry));
        log.keepOnly(kept.keySet());
        kept.forEach((position, id) -> {
            if (!log.get(position).id().equals(id)) {
                verdict.broken(Invariant.DENSE_LOG, at + ": a crash changed the record at " + position);
            }
        });
    }

    /** Undoes lost checkpoints, with their forwarded events and transactional effects. */
    void attached(Attached one) {
        for (Map.Entry<Integer, Place> place : one.places().entrySet()) {
            Cursor cursor = store.cursors().cursor(one.attachment, place.getKey());
            place.getValue().cursor = cursor;
            place.getValue().deceived = true;
            for (Done undone : one.undo(place.getKey(), cursor.step())) {
                one.story(undone.entry().entityNo())
                        .acknowledged
                        .remove(undone.entry().version());
                undone.passedTo().ifPresent(stream -> awaited.uncommitted(stream, undone.entry()));
            }
        }
        Map<Long, Gate> gates =
                store.cursors().gates(one.attachment, one.stories().keySet());
        one.stories().forEach((entity, story) -> {
            story.gate = gates.getOrDefault(entity, Gate.OPEN).version();
            parked(one, entity, story);
        });
    }

    private void parked(Attached one, long entity, Story story) {
        Map<Long, LogRecord> stored =
                store.parked().events(one.attachment, entity, Integer.MAX_VALUE, Long.MAX_VALUE).stream()
                        .collect(Collectors.toMap(record -> record.event().version(), Function.identity()));
        story.parked.clear();
        stored.forEach((version, record) -> story.parked.put(version, record.position()));
        story.discarded.removeAll(stored.keySet());
    }
}
