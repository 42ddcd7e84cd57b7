// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.ChildSpec.Kind;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Reports an external store that holds versions from another database. It examines the version conflicts of each batch
 * before the checkpoint, and makes no query for a batch without conflicts.
 *
 * <p>A stored version above the entity's current one is foreign. Once the entity has reached that version, a conflict is
 * evidence only on an event's first delivery: a repeat finds its own or later writes, and a projection may compute other
 * content each time. A delivery is certainly the first if the event is newer than all that this worker has delivered,
 * and either the event was appended after this worker started, or the partition had no earlier owner and its stream was
 * never repartitioned.
 *
 * <p>On a first delivery, the same version with other content is foreign. So is a version that the child has not received,
 * if no other child has an external store.
 */
public final class ForeignVersionDetector {

    private static final Set<String> EXTERNAL_KINDS = Set.of(Kind.PLAIN.name(), Kind.SELF_GATED.name());

    record Conflict(Event event, long stored) {

        boolean isSameVersion() {
            return stored == event.gateVersion();
        }
    }

    private final Storage<?> store;
    private final Attachment attachment;
    private final OwnedPartition partition;
    private final boolean isFirstOwner;
    private final long startedAt;

    // Both belong to the worker's thread. They survive a failed query, because the next delivery is no longer the
    // first.
    private final Set<Conflict> withHigherVersion = new LinkedHashSet<>();
    private final List<Conflict> newToWorker = new ArrayList<>();

    private final Queue<Conflicts> ended = new ConcurrentLinkedQueue<>();
    private Instant newestDelivered = Instant.MIN;

    /** Creates the detector of one partition. */
    public ForeignVersionDetector(Storage<?> store, OwnedPartition partition) {
        this.store = store;
        this.attachment = partition.attachment();
        this.partition = partition;
        // A reattachment or an in-place rebuild raises the token. A new name or generation has new leases.
        this.isFirstOwner = partition.lease().token() == 1
                && attachment.generation() == 0
                && attachment.formerNames().isEmpty();
        this.startedAt = store.platform().nanoTime();
    }

    /** Ends the report of a generation that was emptied or dropped. */
    public static void resolve(Storage<?> store, String child, int generation) {
        store.lag().resolve(ProblemKind.FOREIGN_VERSION.id(), IncompleteRebuilds.subject(child, generation));
    }

    /** Collects the version conflicts of one call, on its thread. */
    record Conflicts(List<LogRecord> records, Instant newestBefore, List<Conflict> received) {

        void add(Event event, long stored) {
            received.add(new Conflict(event, stored));
        }
    }

    /** Records the start of a call. Thread-safe. */
    synchronized Conflicts begin(List<LogRecord> records) {
        Conflicts conflicts = new Conflicts(records, newestDelivered, new ArrayList<>());
        for (LogRecord record : records) {
            if (record.event().occurredAt().isAfter(newestDelivered)) {
                newestDelivered = record.event().occurredAt();
            }
        }
        return conflicts;
    }

    void end(Conflicts call) {
        // A former owner conflicts with its successor's writes, and could report a store that was reset since.
        if (!call.received.isEmpty() && partition.isHeld()) {
            ended.add(call);
        }
    }

    /** Examines the conflicts of the calls that have ended, and reports a foreign version. */
    void report() {
        for (Conflicts call = ended.poll(); call != null; call = ended.poll()) {
            classify(call.records.stream().map(LogRecord::event).toList(), call.newestBefore, call.received);
        }
        findUnissued().or(this::findUndelivered).ifPresent(this::report);
        withHigherVersion.clear();
        newToWorker.clear();
    }

    private void classify(List<Event> batch, Instant newestBefore, List<Conflict> received) {
        Map<UUID, Event> byId = new HashMap<>();
        Map<EntityRef, Event> lastByEntity = new HashMap<>();
        for (Event event : batch) {
            byId.put(event.id(), event);
            lastByEntity.put(event.entity(), event);
        }
        for (Conflict conflict : received) {
            Event event = conflict.event();
            Event original = byId.get(event.id());
            if (original == null
                    || original.version() != event.version()
                    || !original.entity().equals(event.entity())) {
                continue; // the application gave the sink an event with its own entity or version
            }
            // A sink that resends a batch conflicts with the batch's later events.
            boolean higher = conflict.stored()
                    > lastByEntity
                            .getOrDefault(event.entity(), event)
                            .in(event.incarnation())
                            .gateVersion();
            if (higher) {
                withHigherVersion.add(conflict);
            }
            boolean isNew = !partition.readsHistory()
                    && !event.replayed()
                    && !event.erased()
                    && original.occurredAt().isAfter(newestBefore);
            if (isNew && (higher || conflict.isSameVersion())) {
                newToWorker.add(conflict);
            }
        }
    }

    /** Finds a stored version above the entity's current one. */
    private Optional<Conflict> findUnissued() {
        if (withHigherVersion.isEmpty()) {
            return Optional.empty();
        }
        List<EntityRef> entities = withHigherVersion.stream()
                .map(conflict -> conflict.event().entity())
                .distinct()
                .toList();
        AuditRecords.Scope scope = new AuditRecords.Scope(attachment.stream(), attachment.no(), List.of());
        Map<EntityRef, Long> versions = new HashMap<>();
        store.audits().entities(scope, entities, false).forEach(state -> versions.put(state.entity(), state.version()));
        return withHigherVersion.stream()
                .filter(conflict -> {
                    Event event = conflict.event();
                    Long current = versions.get(event.entity());
                    return current != null && conflict.stored() > event.gateVersion() - event.version() + current;
                })
                .findFirst();
    }

    /** Finds a stored version that this database has issued too, but cannot have written. */
    private Optional<Conflict> findUndelivered() {
        if (!newToWorker.isEmpty() && (!isFirstOwner || isRepartitioned(store, attachment))) {
            // Measured before the query, so that its latency can only make the start seem later.
            long age = store.platform().nanoTime() - startedAt;
            Instant now = store.retention().now();
            Instant start = now.minusNanos(age);
            // An event from the future shows that the clock was set back.
            newToWorker.removeIf(conflict -> !conflict.event().occurredAt().isAfter(start)
                    || conflict.event().occurredAt().isAfter(now));
        }
        return newToWorker.stream()
                .filter(Conflict::isSameVersion)
                .findFirst()
                .or(() -> newToWorker.stream().findFirst().filter(first -> !mayShareStore()));
    }

    /** A crash can undo a publication that an old partition has delivered. A new partition then receives the event. */
    static boolean isRepartitioned(Storage<?> store, Attachment attachment) {
        return store.leases().survey().layout().stream(attachment.stream())
                .filter(Layout.Stream::isRepartitioned)
                .isPresent();
    }

    /** Returns whether another child, even a detached one, could have written a later event to the same store. */
    private boolean mayShareStore() {
        return store.attachments().all().stream()
                .map(Attachments.Stored::attachment)
                .anyMatch(other -> other.no() != attachment.no() && EXTERNAL_KINDS.contains(other.kind()));
    }

    private void report(Conflict conflict) {
        Event event = conflict.event();
        Lease lease = partition.lease();
        if (store.leases().survey().leases().stream()
                .noneMatch(held -> held.resource().equals(lease.resource()) && held.token() == lease.token())) {
            return; // a restore or a takeover has raised the token, and this node has not noticed yet
        }
        String child = attachment.declared();
        String subject = IncompleteRebuilds.subject(child, attachment.generation());
        String cause = "the target ignores events, because it holds versions that this database did not issue: "
                + event.entity() + " was delivered at gate version " + event.gateVersion() + ", and it already had "
                + (conflict.isSameVersion() ? "that version with other content" : conflict.stored());
        String remedy = "Stop other writers, then run `fanout rebuild " + RemedyTemplate.CHILD + "`.";
        store.lag().report(ProblemKind.FOREIGN_VERSION.problem(subject, cause, remedy), ProblemKind.UNTIL_RESOLVED);
    }
}
