// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.internal.log.WithdrawnEvents;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Withdrawals;
import dev.fanout.internal.store.Withdrawals.Reader;
import dev.fanout.internal.store.Withdrawals.Withdrawal;
import dev.fanout.internal.topology.ChildFilter;
import dev.fanout.internal.upcast.Upcasters;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides, for one partition, which rejected events of documents the child receives as {@linkplain Withdrawals deletions}: those of the
 * documents that it holds. The gates tell that, except for a document that has an event in the window. A queue receives them all, and
 * decides later for each instance.
 *
 * <p>A stored withdrawal replaces the filter, so that a repeated delivery is a deletion again.
 */
public final class ChildWithdrawalRouter {

    private record Admitted(long version, boolean deleted) {}

    private final OwnedPartition partition;
    private final Attachment attachment;
    private final CursorState cursor;
    private final Upcasters upcasters;
    private final LongPredicate isInWindow;
    private final WithdrawnEvents documents;
    private final boolean isQueue;

    /** The newest event of each document that has passed, until the window has saved it. */
    private final Map<Long, Admitted> admitted = new HashMap<>();

    private final List<Withdrawal> unstored = new ArrayList<>();
    private ChildFilter pageFilter = ChildFilter.ALL;
    private Set<Long> entities = Set.of();
    private Set<Withdrawal> stored = Set.of();
    private Map<Long, Long> held = Map.of();
    private Map<Long, Gate> gates = Map.of();

    public ChildWithdrawalRouter(
            OwnedPartition partition,
            ChildSpec<?> spec,
            CursorState cursor,
            Upcasters upcasters,
            LongPredicate isInWindow) {
        this.partition = partition;
        this.attachment = partition.attachment();
        this.cursor = cursor;
        this.upcasters = upcasters;
        this.isInWindow = isInWindow;
        this.documents = new WithdrawnEvents(partition.storage());
        this.isQueue = spec.kind() == ChildSpec.Kind.QUEUE;
    }

    /** Loads the evidence for a page, and returns whether it has a document that may be rejected. MUST precede the other methods. */
    boolean prepare(List<LogRecord> records, ChildFilter filter) {
        admitted.keySet().removeIf(entity -> !isInWindow.test(entity));
        unstored.clear();
        List<LogRecord> affected = records.stream()
                .filter(record -> filter.acceptsAll()
                        ? documents.isForwarded(record.event(), attachment.stream())
                        : documents.isDocument(record.event()))
                .toList();
        entities = affected.stream().map(LogRecord::entityNo).collect(Collectors.toSet());
        if (entities.isEmpty()) {
            return false;
        }
        stored = documents
                .stored()
                .find(affected.stream()
                        .flatMap(record -> withdrawalsOf(record).stream())
                        .toList());
        held = documents.stored().held(attachment, entities);
        pageFilter = filter;
        gates = cursor.gates(entities);
        return true;
    }

    /** A record from the history has not passed the child's stream. The filters of the whole path decide on it. */
    private List<Withdrawal> withdrawalsOf(LogRecord record) {
        Withdrawal own = new Withdrawal(Reader.of(attachment), record.event());
        return partition.readsHistory() || record.position() >= ParkedRecord.OF_HISTORY
                ? List.of(own)
                : List.of(own, new Withdrawal(Reader.stream(attachment.stream()), record.event()));
    }

    private boolean isAffected(LogRecord record) {
        return entities.contains(record.entityNo()) && !record.event().erased();
    }

    /** Returns whether the record is rejected already, by this child or by the one that has published it. */
    boolean isWithdrawn(LogRecord record) {
        return isAffected(record) && withdrawalsOf(record).stream().anyMatch(stored::contains);
    }

    /** Returns the filter for a record. A document's deletion passes if the child holds the document. */
    ChildFilter filterFor(LogRecord record, ChildFilter filter) {
        if (!record.event().deleted() || !isAffected(record) || !held.containsKey(record.entityNo())) {
            return filter;
        }
        return holds(record) ? ChildFilter.ALL : filter.guarded();
    }

    /** Returns the deletion to deliver in place of a rejected record, or null if the child needs none. */
    @Nullable
    LogRecord withdraw(LogRecord rejected) {
        if (!isAffected(rejected) || !holds(rejected)) {
            return null;
        }
        if (!isQueue) {
            unstored.add(new Withdrawal(Reader.of(attachment), rejected.event()));
        }
        return documents.withdraw(rejected);
    }

    private boolean holds(LogRecord record) {
        long version = record.event().version();
        Long known = held.get(record.entityNo());
        Gate gate = gates.getOrDefault(record.entityNo(), Gate.OPEN);
        // A filter that rejects the saved type holds no document, even if the gates cannot tell.
        if (known == null
                || version <= gate.version()
                || !upcasters.passesSaved(record.event(), pageFilter::passesType)) {
            return false;
        }
        Admitted last = isQueue ? null : admitted.get(record.entityNo());
        if (last != null) {
            // An evicted record is read again. It had passed, because a filtered one is settled.
            return !last.deleted() || last.version() >= version;
        }
        // A rebuild filters the events behind a parked one, which a requeue may still deliver.
        return (known != Withdrawals.NOT_HELD && known < version) || (gate.parked() && partition.readsHistory());
    }

    /** Records that the child may receive a record from now on. */
    void accepted(LogRecord record) {
        Event event = record.event();
        if (entities.contains(record.entityNo())
                && event.version()
                        > gates.getOrDefault(record.entityNo(), Gate.OPEN).version()) {
            admitted.merge(
                    record.entityNo(),
                    new Admitted(event.version(), event.deleted()),
                    (last, next) -> next.version() < last.version() ? last : next);
        }
    }

    /** Stores the withdrawals of the page. MUST precede its admission. */
    void store() {
        if (!unstored.isEmpty()) {
            documents.stored().add(unstored);
        }
    }
}
