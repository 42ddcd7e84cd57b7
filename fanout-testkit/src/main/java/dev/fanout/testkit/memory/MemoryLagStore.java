// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.HistoryPolicy;
import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Attachments.State;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Layout.Stream;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.internal.store.TableSize;
import dev.fanout.testkit.memory.LogTable.LogRow;
import dev.fanout.testkit.memory.RebuildTable.RebuildRow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/** Implements {@link Lag}, the lag and progress queries, in memory. */
final class MemoryLagStore implements Lag {

    private final MemoryDatabase database;
    private final NodeConnection nodeConnection;

    MemoryLagStore(MemoryDatabase database, NodeConnection nodeConnection) {
        this.database = database;
        this.nodeConnection = nodeConnection;
    }

    @Override
    public Reading read() {
        return nodeConnection.read(() -> {
            Instant now = database.clock.instant();
            return new Reading(
                    database.layout.layout().streams().stream()
                            .map(Stream::lane)
                            .distinct()
                            .sorted()
                            .map(lane -> lane(lane, now))
                            .toList(),
                    database.layout.children().stream()
                            .filter(child -> child.state() != State.DETACHED)
                            .flatMap(child -> places(child, now))
                            .toList(),
                    historyFrom(),
                    database.layout.layout().attachments().stream()
                            .filter(child -> !child.paused())
                            .map(this::hosts)
                            .toList(),
                    problems(now),
                    database.problems.templates());
        });
    }

    private Optional<Instant> historyFrom() {
        List<Instant> cutoffs = new ArrayList<>(database.rebuilds.pruned().values());
        database.layout.historyPolicies().forEach((stream, policy) -> {
            Instant before = database.rebuilds.compacted().get(stream);
            if (before != null && !policy.equals(HistoryPolicy.latest())) {
                cutoffs.add(before);
            }
        });
        return cutoffs.stream().max(Comparator.naturalOrder());
    }

    private List<Status.Problem> problems(Instant now) {
        List<Status.Problem> problems = new ArrayList<>(database.problems.current(now));
        problems.removeIf(problem -> ProblemKind.LATE_START.is(problem)
                && database.layout
                        .child(problem.subject())
                        .filter(child -> database.problems.isLateStartAccepted(
                                child.attachment().no()))
                        .isPresent());
        // The report of an outage shows as a current failure instead.
        problems.removeIf(
                problem -> ProblemKind.STORE_DOWN.is(problem) && problem.cause().equals("every call fails"));
        problems.addAll(database.rebuilds.problems(database.layout.layout().attachments()));
        problems.addAll(database.audits.problems(now));
        problems.addAll(database.timers.problems(now));
        return problems;
    }

    private Hosts hosts(Attachment child) {
        boolean generations =
                child.generation() > 0 && !List.of("QUEUE", "STREAM").contains(child.kind());
        String capability = generations ? child.declared() + "@" : child.declared();
        List<Node> nodes = database.leases.nodes().stream()
                .filter(node -> node.children().contains(capability))
                .toList();
        return new Hosts(
                child.child(),
                nodes.size(),
                nodes.stream()
                        .mapToLong(node -> Long.hashCode(node.no() * 0x9E3779B97F4A7C15L) + node.heartbeat())
                        .sum(),
                nodes.stream()
                        .map(Node::leaseLength)
                        .max(Comparator.naturalOrder())
                        .orElse(Duration.ZERO));
    }

    private Lane lane(int lane, Instant now) {
        List<OutboxTable.OutboxRow> rows = database.outbox.rows(lane);
        return new Lane(
                lane,
                rows.size(),
                rows.stream()
                        .map(OutboxTable.OutboxRow::writtenAt)
                        .min(Comparator.naturalOrder())
                        .map(written -> since(written, now))
                        .orElse(Duration.ZERO),
                database.leases.token("lane/" + lane),
                database.progress.polled(lane).map(polledAt -> since(polledAt, now)),
                lastAppended(lane)
                        .map(logRow -> since(logRow.event().occurredAt(), logRow.committedAt()))
                        .orElse(Duration.ZERO),
                Duration.ZERO);
    }

    /** Returns a lane's latest appended record. Ignores forwarded events, whose age does not measure relay lag. */
    private Optional<LogRow> lastAppended(int lane) {
        Layout layout = database.layout.layout();
        return layout.streams().stream()
                .filter(stream ->
                        stream.lane() == lane && layout.feeding(stream).isEmpty())
                .flatMap(stream -> IntStream.range(0, stream.partitions())
                        .mapToObj(partition -> new StreamPartition(stream.no(), partition)))
                .flatMap(at -> database.log.at(at.stream(), at.partition(), database.log.head(at) - 1).stream())
                .max(Comparator.comparing(LogRow::committedAt));
    }

    private java.util.stream.Stream<Place> places(Stored child, Instant now) {
        Stream stream = database.layout.stream(child.attachment().stream()).orElseThrow();
        return IntStream.range(0, stream.partitions())
                .mapToObj(partition -> place(child, stream.name(), partition, now));
    }

    private Place place(Stored child, String stream, int partition, Instant now) {
        Attachment attachment = child.attachment();
        StreamPartition at = new StreamPartition(attachment.stream(), partition);
        CursorTable.CursorKey cursorKey = new CursorTable.CursorKey(attachment.no(), partition);
        Cursor cursor = database.cursors.cursor(attachment, partition);
        Instant published = now.minus(attachment.delay());
        Collection<LogRow> pending = database.log.from(at, cursor.position());
        long head = Math.max(database.log.head(at), cursor.position());
        Optional<RebuildRow> backfilling = database.rebuilds.backfilling(attachment, partition);
        Duration rebuilding =
                backfilling.map(rebuildRow -> since(rebuildRow.began(), now)).orElse(Duration.ZERO);
        long due = (attachment.delay().isZero() ? head : firstNotDue(pending, published, head)) - cursor.position();
        Duration age = pending.stream()
                .findFirst()
                .map(logRow -> since(logRow.committedAt(), published))
                .filter(late -> late.compareTo(rebuilding) > 0)
                .orElse(rebuilding);
        boolean waiting = due > 0 || backfilling.isPresent();
        boolean inOutage = database.problems
                        .cause(ProblemKind.STORE_DOWN.id(), attachment.child())
                        .isPresent()
                && !database.layout
                        .settings(attachment.no())
                        .getOrDefault("maxAttempts", "")
                        .isEmpty();
        Instant advancedAt = database.progress.advanced(cursorKey).orElse(Instant.MIN);
        return new Place(
                attachment.child(),
                stream,
                partition,
                head,
                cursor,
                child.needsRebuild() && !database.layout.isLossAccepted(child.attachment()),
                due,
                age,
                database.log
                        .at(at.stream(), partition, cursor.position() - 1)
                        // a new generation starts after records that its predecessor processed
                        .filter(logRow -> cursor.counts().sum() > 0)
                        .flatMap(logRow -> database.progress
                                .advanced(cursorKey)
                                .map(advanced -> since(logRow.committedAt().plus(attachment.delay()), advanced)))
                        .orElse(Duration.ZERO),
                database.progress
                        .failure(cursorKey)
                        .map(failure -> new Status.Failure(
                                failure.at(),
                                failure.cause(),
                                inOutage
                                        || (waiting
                                                && !failure.at().isBefore(now.minus(age))
                                                && !failure.at().isBefore(advancedAt)
                                                && !database.progress.isInGrace(cursorKey, now)))),
                drill(attachment),
                ofHistory(attachment, at, backfilling));
    }

    private OfHistory ofHistory(Attachment attachment, StreamPartition at, Optional<RebuildRow> backfilling) {
        boolean lacksHistory = Inclusions.isAwaiting(attachment)
                || (Inclusions.isBackfilled(attachment) && database.rebuilds.isRebuilding(attachment.no()));
        long parked = database.parked.count(attachment, at.partition(), ParkedRecord.OF_HISTORY, Long.MAX_VALUE);
        return new OfHistory(
                backfilling.map(rebuildRow -> backfillRemaining(rebuildRow, at)).orElse(lacksHistory ? 1L : 0L),
                backfilling
                        .map(rebuildRow ->
                                backfilled(rebuildRow, at.partition()).examined())
                        .orElse(0L),
                Math.min(parked, OfHistory.MOST_PARKED));
    }

    private long backfillRemaining(RebuildRow rebuildRow, StreamPartition at) {
        int partitions = database.layout.stream(at.stream()).orElseThrow().partitions();
        long examined = IntStream.range(0, partitions)
                .mapToLong(partition -> backfilled(rebuildRow, partition).examined())
                .sum();
        List<Integer> sharing = IntStream.range(0, partitions)
                .filter(partition -> !backfilled(rebuildRow, partition).through())
                .boxed()
                .toList();
        return Math.max(1, (rebuildRow.total() - examined + sharing.indexOf(at.partition())) / sharing.size());
    }

    private RebuildRecords.Place backfilled(RebuildRow rebuildRow, int partition) {
        return database.rebuilds.place(rebuildRow.rebuild().no(), partition);
    }

    private Optional<Status.Drill> drill(Attachment attachment) {
        Instant attached = database.rebuilds
                .beginning(attachment.no())
                .map(RebuildRecords.Beginning::at)
                .orElse(Instant.MIN);
        return database.rebuilds
                .find(attachment.child())
                .filter(rebuildRow -> rebuildRow.rebuild().form() == Form.DRILL
                        && rebuildRow.rebuild().state() == Rebuild.State.DONE)
                .flatMap(rebuildRow -> rebuildRow
                        .ended()
                        .filter(end -> end.isAfter(attached))
                        .map(end -> new Status.Drill(end, rebuildRow.cause())));
    }

    /**
     * Finds the first position that is not due. Timestamps never decrease within a partition, and records deleted by
     * retention were due.
     */
    private static long firstNotDue(Collection<LogRow> pending, Instant published, long head) {
        return pending.stream()
                .filter(logRow -> logRow.committedAt().isAfter(published))
                .mapToLong(LogRow::position)
                .findFirst()
                .orElse(head);
    }

    private static Duration since(Instant then, Instant now) {
        return then.isBefore(now) ? Duration.between(then, now) : Duration.ZERO;
    }

    @Override
    public void report(Status.Problem problem, Duration validFor) {
        nodeConnection.writeAsync(() -> {
            database.problems.report(problem, database.clock.instant().plus(validFor));
            return true;
        });
    }

    @Override
    public void resolve(String kind, String subject) {
        nodeConnection.writeAsync(() -> {
            database.problems.resolve(kind, subject);
            return true;
        });
    }

    @Override
    public List<TableSize> tableSizes() {
        return List.of();
    }

    @Override
    public void sampleTableSizes() {
        // Memory has no tables.
    }

    @Override
    public void accept(String kind, String subject) {
        nodeConnection.writeAsync(() -> {
            ProblemKind.of(kind)
                    .ifPresent(known ->
                            database.layout.child(subject).ifPresent(child -> accept(known, child.attachment())));
            if (kind.equals(ProblemKind.EVENTS_NOT_ROUTED.id())) {
                database.layout.layout().stream(subject).ifPresent(this::acceptUnrouted);
            }
            return true;
        });
    }

    private void acceptUnrouted(Layout.Stream stream) {
        reportedTypes(stream.name())
                .forEach(type -> children(stream.no()).forEach(child -> database.layout.acceptUnrouted(child, type)));
    }

    @Override
    public boolean acceptsUnrouted(int stream, String entityType) {
        return nodeConnection.read(() -> children(stream)
                .allMatch(child -> database.layout.unrouted(child).contains(entityType)));
    }

    @Override
    public List<String> reportUnrouted(Problem problem, Set<String> entityTypes) {
        return nodeConnection.writeAsync(() -> {
            if (entityTypes.containsAll(reportedTypes(problem.subject()))) {
                database.problems.report(
                        problem, database.clock.instant().plus(ProblemKind.UNTIL_RESOLVED), entityTypes);
            }
            return reportedTypes(problem.subject());
        });
    }

    private List<String> reportedTypes(String stream) {
        return database.layout.layout().stream(stream).stream()
                .flatMap(one -> one.entityTypes().stream())
                .filter(type -> database.problems.hasEntityType(ProblemKind.EVENTS_NOT_ROUTED.id(), stream, type))
                .toList();
    }

    private java.util.stream.Stream<String> children(int stream) {
        return database.layout.layout().attachments().stream()
                .filter(child -> child.stream() == stream)
                .map(Attachment::declared);
    }

    private void accept(ProblemKind kind, Attachment child) {
        boolean reported = database.problems.cause(kind.id(), child.child()).isPresent();
        switch (kind) {
            case LOST_RECORDS, NEEDS_REBUILD, STORE_EMPTIED -> {
                if (!reported && !database.rebuilds.isRebuilding(child.no())) {
                    database.layout.acceptLoss(child);
                    database.rebuilds.acceptStoreId(child.no());
                }
            }
            case LATE_START -> {
                if (reported) {
                    database.problems.acceptLateStart(child.no());
                }
            }
            case QUEUE_LOST_RECORDS -> database.queues.acceptLostRecords(child.child());
            default -> {}
        }
    }
}
