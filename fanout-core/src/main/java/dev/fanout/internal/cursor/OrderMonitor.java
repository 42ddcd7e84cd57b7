// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Status.Problem;
import dev.fanout.internal.delivery.DeliveryResult;
import dev.fanout.internal.delivery.OwnedPartition;
import dev.fanout.internal.dispatch.Call;
import dev.fanout.internal.dispatch.Slot;
import dev.fanout.internal.dispatch.Window;
import dev.fanout.internal.failure.RetryTracker;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EntityOrder;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports {@code order_broken} when an event of a joining child passes one of another entity type. The warning is written in the
 * transaction of the call that passes, so it is stored exactly if that call commits, whatever crashes.
 *
 * <p>The order holds within a tenant, so other tenants' events do not count. Those of the default tenant do, because it may own
 * shared entities. The children concerned have one call at a time, on the worker's thread; this class ignores all others.
 */
public final class OrderMonitor {

    private static final int MAX_ENTITIES = 1_000;

    /** An operator may resolve the warning while an entity is still parked, so the next pass after this time stores it again. */
    private static final long REPEAT_NANOS = Duration.ofSeconds(5).toNanos();

    /** A failed event. The number and the position are -1 if an earlier owner has parked it. */
    private record Behind(EntityRef entity, long entityNo, long version, long position, boolean parked) {}

    private final OwnedPartition partition;
    private final Attachment attachment;
    private final Window window;
    private final RetryTracker retries;
    private final Supplier<EntityOrder> order;
    private final boolean ordered;
    private final LongSupplier cursor;

    /** The events that others can pass, oldest failure first. */
    private final SequencedMap<EntityRef, Behind> behind = new LinkedHashMap<>();

    /** Those that the next call passes, and those that a call has passed since {@link #reportedAt}. */
    private final Set<EntityRef> passed = new HashSet<>();

    private final Set<EntityRef> reported = new HashSet<>();

    /** The requeued versions that the last call has applied, by entity. Further events may be parked behind those. */
    private final Map<Long, Long> resumed = new HashMap<>();

    private boolean endsStoredWarning;
    private long reportedAt;
    private volatile boolean started;
    private @Nullable Problem warning;

    OrderMonitor(
            OwnedPartition partition, Window window, RetryTracker retries, ChildRuntime<?> child, LongSupplier cursor) {
        this.cursor = cursor;
        this.partition = partition;
        this.attachment = partition.attachment();
        this.window = window;
        this.retries = retries;
        this.order = child.entityOrder();
        this.ordered = child.ordered();
        this.endsStoredWarning = !child.spec().declaredJoins().orElse(true);
    }

    /** Ends the warning of a child that declares that it joins nothing, once per takeover. */
    void endIfWaived() {
        if (endsStoredWarning) {
            resolve(
                    partition.storage(),
                    Stream.concat(Stream.of(attachment.declared()), attachment.formerNames().stream()),
                    0,
                    attachment.generation());
            endsStoredWarning = false;
        }
    }

    /** Ends the warnings of some generations of a child, under each of its names. */
    public static void resolve(Storage<?> store, Stream<String> names, int firstGeneration, int lastGeneration) {
        Set<String> subjects = names.flatMap(name -> IntStream.rangeClosed(firstGeneration, lastGeneration)
                        .mapToObj(generation -> IncompleteRebuilds.subject(name, generation)))
                .collect(Collectors.toSet());
        store.lag().read().problems().stream()
                .filter(problem -> ProblemKind.ORDER_BROKEN.is(problem) && subjects.contains(problem.subject()))
                .forEach(problem -> store.lag().resolve(problem.kind(), problem.subject()));
    }

    /** Records an event that waits for a retry or is parked, while others continue. */
    void failed(LogRecord record, boolean parked) {
        EntityRef entity = record.event().entity();
        if (order.get().joins(true)) {
            if (behind.size() >= MAX_ENTITIES) {
                behind.pollFirstEntry();
            }
            reported.remove(entity);
            long position = record.position() < ParkedRecord.OF_HISTORY ? record.position() : -1;
            behind.put(
                    entity, new Behind(entity, record.entityNo(), record.event().version(), position, parked));
        }
    }

    /** Finds the {@link #warning} of a call. It may query the store, and so MUST precede the transaction. */
    void before(Call call) {
        start();
        if (resumed.size() > 1) {
            partition
                    .storage()
                    .parked()
                    .withoutEvents(attachment, List.copyOf(resumed.keySet()))
                    .forEach(resumed::remove);
        }
        resumed.forEach((entity, version) ->
                window.next(entity).or(() -> nextParked(entity, version)).ifPresent(next -> failed(next, true)));
        resumed.clear();
        if (!ordered || (behind.isEmpty() && call.keepsOrder() && warning == null)) {
            return;
        }
        warning = null;
        passed.clear();
        if (partition.now() - reportedAt >= REPEAT_NANOS) {
            reported.clear();
        }
        if (!reported.containsAll(behind.keySet())) {
            findPassed(call.records());
        }
        if (warning == null
                && !call.keepsOrder()
                && call.records().stream()
                        .anyMatch(one -> window.typesRead()
                                .hasOtherThan(one.event().entity().type(), cursor.getAsLong()))
                && order.get().joins(window.typesAccepted().areSeveral())) {
            warning = problem(
                    attachment,
                    name(call.slots().getFirst().record().event())
                            + " was applied before earlier events, to test for an outage after many failures");
        }
        LogRecord first = call.slots().getFirst().record();
        if (warning == null
                && partition.readsHistory()
                && first.position() >= ParkedRecord.OF_HISTORY
                && window.typesAccepted().areSeveral()
                && order.get().joins(true)) {
            warning = problem(
                    attachment, name(first.event()) + " was requeued during a rebuild, which keeps no place for it");
        }
    }

    /** With a transaction per event, the applied events stay parked until the next checkpoint. */
    private Optional<LogRecord> nextParked(long entity, long applied) {
        int limit = window.unsaved(entity) + 1;
        return partition.storage().parked().events(attachment, entity, limit, Long.MAX_VALUE).stream()
                .filter(record -> record.event().version() > applied)
                .findFirst();
    }

    /** Returns whether failed entities MUST NOT share a call, in which one would seem to pass another of a different type. */
    boolean needsSeparateCalls() {
        return !(behind.isEmpty() && resumed.isEmpty())
                && window.typesAccepted().areSeveral();
    }

    private void findPassed(List<LogRecord> records) {
        // The last record of an entity type and tenant passes whatever an earlier one does.
        Map<List<String>, LogRecord> last = new HashMap<>();
        records.forEach(one -> last.put(
                List.of(one.event().entity().type(), one.event().entity().tenant()), one));
        for (Behind failed : List.copyOf(behind.values())) {
            if (reported.contains(failed.entity()) || last.values().stream().noneMatch(one -> passes(one, failed))) {
                continue;
            }
            if (warning == null && !stillFails(failed)) {
                behind.remove(failed.entity());
                continue;
            }
            passed.add(failed.entity());
            if (warning == null) {
                LogRecord later = records.stream()
                        .filter(one -> passes(one, failed))
                        .findFirst()
                        .orElseThrow();
                warning = problem(
                        attachment,
                        name(later.event()) + " was applied before " + failed.entity() + " version " + failed.version()
                                + (failed.parked() ? ", which was parked" : ", which had failed"));
            }
        }
    }

    /** Returns what the next call's transaction must store, unless such a problem exists. */
    @Nullable
    Problem warning() {
        return warning;
    }

    void after(Call call, DeliveryResult result) {
        if (!behind.isEmpty() && result.failure() == null && result.acknowledged() > 0) {
            reportedAt = reported.isEmpty() ? partition.now() : reportedAt;
            reported.addAll(passed);
            for (Slot slot : call.slots().subList(0, result.acknowledged())) {
                long entity = slot.record().entityNo();
                if ((behind.remove(slot.record().event().entity()) != null && slot.isRedelivery())
                        || resumed.containsKey(entity)) {
                    resumed.put(entity, slot.version());
                }
            }
        }
    }

    private void start() {
        Storage<?> store = partition.storage();
        if (started) {
            return;
        }
        EntityOrder kind = order.get();
        if (kind.joins(true)) {
            store.parked().search(attachment, Selection.ALL, Position.START, MAX_ENTITIES, true).stream()
                    .map(Map.Entry::getValue)
                    .forEach(one ->
                            behind.putIfAbsent(one.entity(), new Behind(one.entity(), -1, one.version(), -1, true)));
        } else if (kind == EntityOrder.GIVEN_UP) {
            report(store, attachment, "events were delivered while a stream had several partitions by entity");
        }
        started = true;
    }

    private static boolean passes(LogRecord record, Behind failed) {
        EntityRef entity = record.event().entity();
        String tenant = failed.entity().tenant();
        return record.position() > failed.position()
                && !entity.type().equals(failed.entity().type())
                && (entity.tenant().equals(tenant)
                        || entity.tenant().equals(EntityRef.DEFAULT_TENANT)
                        || tenant.equals(EntityRef.DEFAULT_TENANT));
    }

    /** The window holds a parked entity until a checkpoint has stored it. */
    private boolean stillFails(Behind failed) {
        return failed.parked()
                ? window.contains(failed.entityNo())
                        || partition
                                .store()
                                .cursors()
                                .gate(attachment, failed.entity())
                                .parked()
                : retries.attempts(failed.entityNo()) > 0;
    }

    private static String name(Event event) {
        return event.entity() + " version " + event.version();
    }

    /** Stores the warning for a cause that no single call shows. */
    public static void report(Storage<?> store, Attachment attachment, String cause) {
        store.lag().report(problem(attachment, cause), ProblemKind.UNTIL_RESOLVED);
    }

    private static Problem problem(Attachment attachment, String cause) {
        String subject = IncompleteRebuilds.subject(attachment.declared(), attachment.generation());
        return ProblemKind.ORDER_BROKEN.problem(
                subject,
                cause,
                "Run `fanout rebuild " + RemedyTemplate.CHILD
                        + "` once the cause is fixed. If a foreign key failed, let the handler insert the missing row. If it joins nothing, declare joins(false), or run `fanout resolve order_broken "
                        + IncompleteRebuilds.subject(RemedyTemplate.CHILD, attachment.generation()) + "`.");
    }
}
