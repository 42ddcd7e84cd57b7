// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Cursors.Blocked;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Freed;
import dev.fanout.internal.store.Cursors.GivenUp;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Erasures;
import dev.fanout.internal.store.EventAttempts.Count;
import dev.fanout.internal.store.EventOutcome;
import dev.fanout.internal.store.FilterHistories.Rejections;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Action;
import dev.fanout.internal.store.Parked.Position;
import dev.fanout.internal.store.Parked.Request;
import dev.fanout.internal.store.Parked.RetryState;
import dev.fanout.internal.store.Parked.Selected;
import dev.fanout.internal.store.Parked.Selection;
import dev.fanout.internal.store.Parked.Waiting;
import dev.fanout.internal.store.ParkedCause;
import dev.fanout.testkit.internal.StoredWait;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.IntPredicate;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import java.util.function.LongToIntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Stores parked entities and their events. */
final class ParkedTable {

    private static final Comparator<Position> OLDEST_FIRST =
            Comparator.comparing(Position::parkedAt).thenComparingLong(Position::entityNo);

    private static final int MAX_OTHER_FAILURES = 4;

    private final Map<ParkedKey, ParkedRow> entities = new HashMap<>();
    private final Map<ParkedKey, NavigableMap<Long, LogTable.LogRow>> events = new HashMap<>();
    private final Map<ParkedKey, Integer> scheduledRetries = new HashMap<>();

    /** For each entity with automatic retries, its failures since the last transient one. */
    private final Map<ParkedKey, Integer> otherFailures = new HashMap<>();

    private final Map<ParkedKey, Tally> counts = new HashMap<>();

    /** The failures of each entity's event when it was handed to the fallback. */
    private final Map<ParkedKey, Integer> fallbackAttempts = new HashMap<>();

    private final Map<Integer, AttemptLimit> limits = new HashMap<>();

    private final UndoLog undoLog;
    private long requestCount;

    ParkedTable(UndoLog undoLog) {
        this.undoLog = undoLog;
    }

    private record ParkedKey(int attachment, long entity) {}

    /** The parts of a {@link Count} that the entity's row lacks. */
    private record Tally(
            long version,
            int failures,
            @Nullable String summary,
            @Nullable Instant undecidedSince) {}

    /** A requeue or discard request for an entity. {@code nth} gives the request order. */
    private record PendingRequest(long nth, Action action, long upTo) {}

    private record ParkedRow(
            ParkedKey parkedKey,
            int partition,
            Blocked cause,
            int attempts,
            Instant parkedAt,
            Instant lastTriedAt,
            int pending,
            @Nullable PendingRequest requestCount) {

        ParkedRow retried(Blocked other, Instant now) {
            PendingRequest later = pending > other.answered() ? requestCount : null;
            return new ParkedRow(
                    parkedKey, partition, other, attempts + other.attempts(), parkedAt, now, pending, later);
        }

        boolean isRejected() {
            return cause.rejectedBy() != null;
        }

        Position position() {
            return new Position(parkedAt, parkedKey.entity());
        }

        String causeKey() {
            return Causes.key(cause.cause());
        }

        ParkedRow retryable(boolean retryable, @Nullable PendingRequest request) {
            Blocked same = new Blocked(
                    cause.entityNo(),
                    cause.version(),
                    cause.cause(),
                    cause.attempts(),
                    cause.answered(),
                    retryable,
                    false,
                    null);
            return new ParkedRow(parkedKey, partition, same, attempts, parkedAt, lastTriedAt, pending, request);
        }

        ParkedRow in(int other) {
            return new ParkedRow(parkedKey, other, cause, attempts, parkedAt, lastTriedAt, pending, requestCount);
        }

        ParkedRow asked(PendingRequest what) {
            return new ParkedRow(parkedKey, partition, cause, attempts, parkedAt, lastTriedAt, pending + 1, what);
        }
    }

    boolean isParked(Layout.Attachment attachment, long entity) {
        return entities.containsKey(new ParkedKey(attachment.no(), entity));
    }

    /** Returns the numbers of the parked entities: all, or those with a pending discard. */
    List<Long> entities(Layout.Attachment attachment, boolean onlyDiscards) {
        return rows(attachment)
                .filter(row -> !onlyDiscards
                        || (row.requestCount() != null && row.requestCount().action() == Action.DISCARD))
                .map(row -> row.parkedKey().entity())
                .toList();
    }

    long highestEntity(Layout.Attachment attachment) {
        return entities.keySet().stream()
                .filter(parkedKey -> parkedKey.attachment() == attachment.no())
                .mapToLong(ParkedKey::entity)
                .max()
                .orElse(0);
    }

    /** Moves an attachment's parked entities to other partitions. */
    void move(Layout.Attachment attachment, LongToIntFunction partitionOf) {
        for (ParkedRow row : rows(attachment).toList()) {
            undoLog.put(
                    entities,
                    row.parkedKey(),
                    row.in(partitionOf.applyAsInt(row.parkedKey().entity())));
            NavigableMap<Long, LogTable.LogRow> waiting = events(row.parkedKey());
            new TreeMap<>(waiting).forEach((version, event) -> undoLog.put(waiting, version, event.moved()));
        }
    }

    /** Takes the log position from the events that are parked in a range of a partition, and returns their number. */
    long unplace(Layout.Attachment attachment, int partition, long from, long to) {
        long unplaced = 0;
        for (ParkedRow row : rows(attachment).toList()) {
            NavigableMap<Long, LogTable.LogRow> waiting = events(row.parkedKey());
            for (LogTable.LogRow event : List.copyOf(waiting.values())) {
                if (row.partition() == partition && event.position() >= from && event.position() < to) {
                    undoLog.put(waiting, event.event().version(), event.unplaced());
                    unplaced++;
                }
            }
        }
        return unplaced;
    }

    /** Reassigns the entities of a partition that are not busy, and leaves their events to {@link #move}. */
    void handOver(Layout.Attachment attachment, int partition, Set<Long> busy, LongToIntFunction partitionOf) {
        for (ParkedRow row : rows(attachment).toList()) {
            long entity = row.parkedKey().entity();
            if (row.partition() == partition && !busy.contains(entity)) {
                undoLog.put(entities, row.parkedKey(), row.in(partitionOf.applyAsInt(entity)));
            }
        }
    }

    /** Deletes the rows of ended attachments. */
    long sweep(IntPredicate ended) {
        return undoLog.removeIf(entities, parkedKey -> ended.test(parkedKey.attachment()))
                + undoLog.removeIf(events, parkedKey -> ended.test(parkedKey.attachment()));
    }

    Stream<EventRow> events() {
        return events.values().stream().flatMap(rows -> rows.values().stream()).map(LogTable.LogRow::event);
    }

    /** Returns the partitions with pending requests. */
    Set<Leases.Asked> partitionsWithRequests() {
        return entities.values().stream()
                .filter(row -> row.requestCount() != null)
                .map(row -> new Leases.Asked(row.parkedKey().attachment(), row.partition()))
                .collect(Collectors.toSet());
    }

    void advance(Checkpoint checkpoint, Instant now, EntityTable stored, LogTable log) {
        for (Blocked entry : checkpoint.parking().blocked()) {
            ParkedKey parkedKey = new ParkedKey(checkpoint.attachment().no(), entry.entityNo());
            ParkedRow known = entities.get(parkedKey);
            if (known == null || known.cause().version() != entry.version()) {
                undoLog.remove(scheduledRetries, parkedKey);
                undoLog.put(counts, parkedKey, new Tally(entry.version(), 0, null, null));
            }
            if (entry.rejectedBy() != null) {
                undoLog.put(counts, parkedKey, new Tally(entry.version(), 0, null, null));
            }
            Tally count = Objects.requireNonNull(counts.get(parkedKey));
            Instant since = entry.undecided() ? Objects.requireNonNullElse(count.undecidedSince(), now) : null;
            boolean endsUncounted = entry.attempts() == 0
                    && !entry.retryable()
                    && known != null
                    && known.cause().retryable();
            int failures = endsUncounted ? 0 : count.failures() + entry.attempts();
            undoLog.put(counts, parkedKey, new Tally(entry.version(), failures, count.summary(), since));
            int others = entry.automatic() ? 0 : otherFailures.getOrDefault(parkedKey, MAX_OTHER_FAILURES) + 1;
            if (entry.automatic() || (known != null && entry.retryable() && others <= MAX_OTHER_FAILURES)) {
                undoLog.put(otherFailures, parkedKey, others);
            } else {
                undoLog.remove(otherFailures, parkedKey);
            }
            ParkedRow row =
                    new ParkedRow(parkedKey, checkpoint.partition(), entry, entry.attempts(), now, now, 0, null);
            undoLog.put(entities, parkedKey, known == null ? row : known.retried(entry, now));
        }
        for (ParkedRecord parkedEvent : checkpoint.parking().parked()) {
            park(checkpoint, parkedEvent, now, stored, log);
        }
        for (Freed freed : checkpoint.parking().freed()) {
            ParkedKey parkedKey = new ParkedKey(checkpoint.attachment().no(), freed.entityNo());
            undoLog.removeIf(events(parkedKey), version -> version <= freed.version());
            if (freed.unblocked()) {
                undoLog.remove(entities, parkedKey);
                undoLog.remove(fallbackAttempts, parkedKey);
            }
        }
    }

    /** Returns an event's outcome, with the failure for which its entity is parked. */
    EventOutcome outcome(Layout.Attachment attachment, GivenUp event, boolean erased, Instant now) {
        ParkedKey key = new ParkedKey(attachment.no(), event.entityNo());
        ParkedRow row = entities.get(key);
        if (row == null || row.cause().version() != event.version()) {
            return new EventOutcome(null, event.version(), event.state(), 0, now, null);
        }
        Tally count = Objects.requireNonNull(counts.get(key));
        boolean fellBack = event.state() == EventOutcome.State.FELL_BACK;
        int attempts = Math.min(count.failures(), fallbackAttempts.getOrDefault(key, Integer.MAX_VALUE));
        String cause = fellBack ? count.summary() : row.cause().cause().split("\n", -1)[0];
        return new EventOutcome(
                null, event.version(), event.state(), fellBack ? attempts : 0, now, erased ? null : cause);
    }

    private void park(Checkpoint checkpoint, ParkedRecord parkedEvent, Instant now, EntityTable stored, LogTable log) {
        Optional<LogTable.LogRow> row =
                log.at(checkpoint.attachment().stream(), checkpoint.partition(), parkedEvent.position());
        Instant committedAt = row.map(LogTable.LogRow::committedAt).orElse(now);
        long tenantSequence = row.map(LogTable.LogRow::tenantSequence).orElse(0L);
        stored.event(parkedEvent.entityNo(), parkedEvent.version())
                .ifPresent(event -> add(
                        new ParkedKey(checkpoint.attachment().no(), parkedEvent.entityNo()),
                        parkedEvent.version(),
                        new LogTable.LogRow(
                                parkedEvent.position(), committedAt, event, tenantSequence, parkedEvent.replayed())));
    }

    private void add(ParkedKey parkedKey, long version, LogTable.LogRow row) {
        LogTable.LogRow known = events(parkedKey).get(version);
        if (known == null) {
            undoLog.put(events(parkedKey), version, row);
        } else if (known.position() > row.position()) {
            undoLog.put(events(parkedKey), version, known.replayed() ? row.asReplayed() : row.asNew());
        }
    }

    /**
     * Clears the replay flag of events parked by the new generation that the old one had parked as first deliveries.
     */
    void renew(Layout.Attachment generation, Layout.Attachment old) {
        for (ParkedRow row : rows(generation).toList()) {
            NavigableMap<Long, LogTable.LogRow> known = events(row.parkedKey());
            events(new ParkedKey(old.no(), row.parkedKey().entity())).forEach((version, before) -> {
                LogTable.LogRow both = known.get(version);
                if (both != null && !before.replayed()) {
                    undoLog.put(known, version, both.asNew());
                }
            });
        }
    }

    /** Passes the entity and version of each first delivery that the attachments have parked, and are not asked to discard. */
    void forEachFirstDelivery(Set<Integer> attachments, BiConsumer<Long, Long> action) {
        entities.forEach((key, row) -> {
            if (attachments.contains(key.attachment())) {
                PendingRequest request = row.requestCount();
                long discarded = request != null && request.action() == Action.DISCARD ? request.upTo() : 0;
                events(key).tailMap(discarded, false).forEach((version, event) -> {
                    if (!event.replayed()) {
                        action.accept(key.entity(), version);
                    }
                });
            }
        });
    }

    /** Returns whether a child has parked first deliveries, other than those that the given generation has parked too. */
    boolean hasFirstDeliveries(Layout.Attachment serving, Layout.@Nullable Attachment generation) {
        return rows(serving)
                .map(ParkedRow::parkedKey)
                .anyMatch(key -> events(key).entrySet().stream()
                        .anyMatch(event -> !event.getValue().replayed()
                                && (generation == null
                                        || !events(new ParkedKey(generation.no(), key.entity()))
                                                .containsKey(event.getKey()))));
    }

    List<Request> requests(
            Layout.Attachment attachment, int partition, int limit, LongFunction<Optional<EntityRef>> names) {
        return rows(attachment)
                .filter(row -> row.partition() == partition && row.requestCount() != null)
                .sorted(Comparator.comparingLong(row -> nth(row)))
                .limit(limit)
                .flatMap(row -> request(row, names).stream())
                .toList();
    }

    private static long nth(ParkedRow row) {
        PendingRequest what = row.requestCount();
        return what == null ? 0 : what.upTo() == 0 ? what.nth() : Long.MIN_VALUE + what.nth();
    }

    private static Optional<Request> request(ParkedRow row, LongFunction<Optional<EntityRef>> names) {
        PendingRequest what = row.requestCount();
        long entity = row.parkedKey().entity();
        return what == null
                ? Optional.empty()
                : names.apply(entity).map(name -> new Request(entity, name, what.action(), what.upTo(), row.pending()));
    }

    Collection<LogTable.LogRow> events(Layout.Attachment attachment, long entity) {
        return events(new ParkedKey(attachment.no(), entity)).values();
    }

    Optional<LogTable.LogRow> event(Layout.Attachment attachment, long entity, long version) {
        return Optional.ofNullable(
                events(new ParkedKey(attachment.no(), entity)).get(version));
    }

    /** Counts a partition's parked events in a position range. */
    long count(Layout.Attachment attachment, int partition, long from, long to) {
        return rows(attachment)
                .filter(row -> row.partition() == partition)
                .flatMap(row -> events(row.parkedKey()).values().stream())
                .filter(event -> event.position() >= from && event.position() < to)
                .count();
    }

    /** Records a request for each selected entity, and returns their number. */
    long request(Layout.Attachment attachment, Selection selection, Action action, EntityTable stored) {
        List<ParkedRow> selected = rows(attachment)
                .filter(matching(selection, stored))
                .sorted(Comparator.comparingLong(row -> row.parkedKey().entity()))
                .toList();
        for (ParkedRow row : selected) {
            NavigableMap<Long, LogTable.LogRow> waiting = events(row.parkedKey());
            long upTo = waiting.isEmpty() ? row.cause().version() : waiting.lastKey();
            requestManually(row, action, upTo);
        }
        return selected.size();
    }

    private static Predicate<ParkedRow> matching(Selection selection, EntityTable stored) {
        EntityRef only = selection.entity();
        long onlyNo = only == null ? -1 : stored.row(only).map(row -> row.no()).orElse(-1L);
        String key = selection.causeKey();
        Predicate<EntityRef> named =
                entity -> (selection.tenant().isEmpty() || selection.tenant().equals(entity.tenant()))
                        && contains(entity.id(), selection.idPart());
        return row -> (only == null || onlyNo == row.parkedKey().entity())
                && (key == null || key.equals(row.causeKey()))
                && contains(row.cause().cause(), selection.causePart())
                && stored.name(row.parkedKey().entity()).stream().allMatch(named);
    }

    private static boolean contains(String text, String part) {
        return part.isEmpty() || text.toLowerCase(Locale.ROOT).contains(part.toLowerCase(Locale.ROOT));
    }

    List<Selected> select(
            Layout.Attachment attachment,
            @Nullable String key,
            LongPredicate entities,
            Instant parkedUntil,
            Instant publishedUntil) {
        return rows(attachment)
                .filter(row -> entities.test(row.parkedKey().entity()))
                .filter(row -> (key == null || key.equals(row.causeKey()))
                        && !row.parkedAt().isAfter(parkedUntil))
                .map(row -> selected(row, publishedUntil))
                .sorted(Comparator.comparingLong(Selected::entityNo))
                .toList();
    }

    private Selected selected(ParkedRow row, Instant publishedUntil) {
        NavigableMap<Long, LogTable.LogRow> waiting = events(row.parkedKey());
        long upTo = waiting.entrySet().stream()
                .filter(event -> !event.getValue().committedAt().isAfter(publishedUntil))
                .mapToLong(Map.Entry::getKey)
                .max()
                .orElse(0);
        Collection<LogTable.LogRow> covered = waiting.headMap(upTo, true).values();
        Instant publishedAt = covered.stream()
                .map(LogTable.LogRow::committedAt)
                .max(Comparator.naturalOrder())
                .orElse(Instant.EPOCH);
        return new Selected(
                row.parkedKey().entity(),
                row.parkedAt(),
                upTo,
                covered.size(),
                publishedAt,
                Causes.message(row.cause().cause()));
    }

    long requestSelected(Layout.Attachment attachment, List<Selected> selected, Action action) {
        long requested = 0;
        for (Selected one : selected) {
            ParkedRow row = entities.get(new ParkedKey(attachment.no(), one.entityNo()));
            if (row != null && row.parkedAt().equals(one.parkedAt())) {
                requestManually(row, action, one.upTo());
                requested++;
            }
        }
        return requested;
    }

    /** Requests a requeue of the entities that are due, and returns their number. */
    int retry(Layout.Attachment attachment, RetrySchedule schedule, int limit) {
        return retry(attachment, schedule, row -> row.cause().retryable(), limit);
    }

    int retryTransient(Layout.Attachment attachment, RetrySchedule schedule, Duration staleAfter, int limit) {
        Instant staleUntil = schedule.now().minus(staleAfter);
        return retry(
                attachment, schedule, row -> isWaiting(row, schedule.intervals().size(), staleUntil), limit);
    }

    int retryNow(Layout.Attachment attachment, int partition, boolean declared, int retries, Instant staleUntil) {
        List<ParkedRow> waiting = oldestFirst(attachment)
                .filter(row -> row.partition() == partition && row.requestCount() == null)
                .filter(row -> declared ? row.cause().retryable() : isWaiting(row, retries, staleUntil))
                .toList();
        waiting.forEach(this::requestRetry);
        return waiting.size();
    }

    boolean isWaiting(Layout.Attachment attachment, long entity, int retries) {
        ParkedRow row = entities.get(new ParkedKey(attachment.no(), entity));
        return row != null && isWaiting(row, retries, Instant.MIN);
    }

    List<Waiting> waiting(int retries, Instant staleUntil, List<Waiting> ofInstances) {
        Map<Integer, Waiting> counts = new TreeMap<>();
        ofInstances.forEach(one -> counts.merge(one.attachment(), one, ParkedTable::add));
        for (ParkedRow row : entities.values()) {
            int no = row.parkedKey().attachment();
            boolean automatic = isWaiting(row, retries, staleUntil) || awaitsFallback(row);
            counts.merge(no, countOne(no, automatic, row.cause().cause()), ParkedTable::add);
        }
        return counts.values().stream().filter(sum -> sum.automatic() > 0).toList();
    }

    static Waiting countOne(int attachment, boolean automatic, String cause) {
        return automatic ? new Waiting(attachment, 1, 0, null) : new Waiting(attachment, 0, 1, cause);
    }

    private static Waiting add(Waiting a, Waiting b) {
        return new Waiting(
                a.attachment(),
                counted(a.automatic() + b.automatic()),
                counted(a.others() + b.others()),
                a.others() > 0 ? a.otherCause() : b.otherCause());
    }

    private static long counted(long entities) {
        return Math.min(entities, Parked.MAX_COUNTED);
    }

    private boolean awaitsFallback(ParkedRow row) {
        Tally count = Objects.requireNonNull(counts.get(row.parkedKey()));
        return count.summary() == null
                && count.failures() > 0
                && !row.cause().retryable()
                && limits.getOrDefault(row.parkedKey().attachment(), AttemptLimit.NONE)
                        .hasFallback();
    }

    private boolean isWaiting(ParkedRow row, int retries, Instant staleUntil) {
        return otherFailures.containsKey(row.parkedKey())
                && retries(row) < retries
                && row.lastTriedAt().isAfter(staleUntil);
    }

    private int retry(Layout.Attachment attachment, RetrySchedule schedule, Predicate<ParkedRow> applies, int limit) {
        List<ParkedRow> due = oldestFirst(attachment)
                .filter(row -> row.requestCount() == null && applies.test(row))
                .filter(row -> schedule.isDue(row.lastTriedAt(), retries(row)))
                .limit(limit)
                .toList();
        for (ParkedRow row : due) {
            undoLog.put(scheduledRetries, row.parkedKey(), retries(row) + 1);
            requestRetry(row);
        }
        return due.size();
    }

    Optional<Count> attempts(Layout.Attachment attachment, long entity, Instant now) {
        ParkedKey key = new ParkedKey(attachment.no(), entity);
        return Optional.ofNullable(entities.get(key)).map(row -> {
            Tally count = Objects.requireNonNull(counts.get(key));
            return new Count(
                    count.version(),
                    count.failures(),
                    count.summary(),
                    row.cause().retryable() || row.isRejected(),
                    row.cause().cause(),
                    Duration.between(Objects.requireNonNullElse(count.undecidedSince(), now), now));
        });
    }

    void endAttempts(Layout.Attachment attachment, int partition, @Nullable Long entity, AttemptLimit limit) {
        for (ParkedRow row : oldestFirst(attachment).toList()) {
            ParkedKey key = row.parkedKey();
            if (row.isRejected() || row.partition() != partition || (entity != null && entity != key.entity())) {
                continue;
            }
            Tally count = Objects.requireNonNull(counts.get(key));
            boolean isUsedUp = count.failures() >= limit.calls();
            PendingRequest request = row.requestCount();
            if (limit.hasFallback()
                    && count.summary() == null
                    && (isUsedUp || (count.failures() > 0 && !row.cause().retryable()))) {
                undoLog.put(
                        counts,
                        key,
                        new Tally(
                                count.version(),
                                count.failures(),
                                row.cause().cause().split("\n", -1)[0],
                                count.undecidedSince()));
                undoLog.put(fallbackAttempts, key, count.failures());
                undoLog.put(otherFailures, key, 0);
                undoLog.remove(scheduledRetries, key);
                ParkedRow retried = row.retryable(true, request);
                undoLog.put(
                        entities,
                        key,
                        request != null
                                ? retried
                                : retried.asked(new PendingRequest(requestCount++, Action.REQUEUE, count.version())));
            } else if (!limit.hasFallback() && isUsedUp && row.cause().retryable()) {
                boolean isScheduled = request != null && request.action() == Action.REQUEUE && request.upTo() == 0;
                undoLog.remove(otherFailures, key);
                undoLog.put(entities, key, row.retryable(false, isScheduled ? null : request));
            }
        }
    }

    Rejections rejections(Layout.Attachment attachment) {
        List<ParkedRow> rejected =
                rows(attachment).filter(ParkedRow::isRejected).toList();
        long waiting =
                rejected.stream().filter(row -> row.requestCount() == null).count();
        return new Rejections(
                counted(waiting),
                counted(rejected.size() - waiting),
                counted(rows(attachment).count() - rejected.size()));
    }

    void requeueRejected(Layout.Attachment attachment, String except) {
        oldestFirst(attachment)
                .filter(row ->
                        row.isRejected() && !except.equals(row.cause().rejectedBy()) && row.requestCount() == null)
                .toList()
                .forEach(row -> requestManually(row, Action.REQUEUE, row.cause().version()));
    }

    void storeLimit(Layout.Attachment attachment, AttemptLimit limit) {
        if (limit.isDeclared()) {
            undoLog.put(limits, attachment.no(), limit);
        } else {
            undoLog.remove(limits, attachment.no());
        }
    }

    Map<Integer, AttemptLimit> limits() {
        return Map.copyOf(limits);
    }

    Optional<RetryState> retryState(Layout.Attachment attachment, long entity) {
        ParkedKey key = new ParkedKey(attachment.no(), entity);
        return Optional.ofNullable(entities.get(key)).map(row -> {
            Tally count = Objects.requireNonNull(counts.get(key));
            PendingRequest request = row.requestCount();
            return new RetryState(
                    count.failures(),
                    count.summary() != null,
                    row.cause().retryable(),
                    otherFailures.containsKey(key),
                    row.isRejected(),
                    retries(row),
                    row.lastTriedAt(),
                    request == null ? null : request.action());
        });
    }

    private void requestRetry(ParkedRow row) {
        PendingRequest request = new PendingRequest(requestCount++, Action.REQUEUE, 0);
        undoLog.put(entities, row.parkedKey(), row.asked(request));
    }

    /** Moves each entity's last failure back, so that its retry is due earlier. */
    void age(Duration by) {
        Map.copyOf(counts).forEach((key, count) -> {
            Instant since = count.undecidedSince();
            if (since != null) {
                undoLog.put(
                        counts, key, new Tally(count.version(), count.failures(), count.summary(), since.minus(by)));
            }
        });
        for (ParkedRow row : List.copyOf(entities.values())) {
            undoLog.put(
                    entities,
                    row.parkedKey(),
                    new ParkedRow(
                            row.parkedKey(),
                            row.partition(),
                            row.cause(),
                            row.attempts(),
                            row.parkedAt(),
                            row.lastTriedAt().minus(by),
                            row.pending(),
                            row.requestCount()));
        }
    }

    /** Lists the entities that have a request, or that a schedule may requeue. */
    Stream<StoredWait> waits(Layout.Attachment attachment) {
        return oldestFirst(attachment)
                .filter(row -> row.requestCount() != null || row.cause().retryable())
                .map(row -> new StoredWait(
                        row.requestCount() == null ? StoredWait.Kind.SCHEDULED : StoredWait.Kind.RETRY,
                        attachment.child(),
                        retries(row),
                        row.lastTriedAt()));
    }

    private int retries(ParkedRow row) {
        return scheduledRetries.getOrDefault(row.parkedKey(), 0);
    }

    private void requestManually(ParkedRow row, Action action, long upTo) {
        if (action == Action.REQUEUE) {
            Tally count = Objects.requireNonNull(counts.get(row.parkedKey()));
            int limit = limits.getOrDefault(row.parkedKey().attachment(), AttemptLimit.NONE)
                    .calls();
            boolean followsCount = count.summary() == null && count.failures() < limit;
            undoLog.put(scheduledRetries, row.parkedKey(), followsCount ? count.failures() : 0);
            if (otherFailures.containsKey(row.parkedKey())) {
                undoLog.put(otherFailures, row.parkedKey(), 0);
            }
        }
        undoLog.put(entities, row.parkedKey(), row.asked(new PendingRequest(requestCount++, action, upTo)));
    }

    /** Overwrites the causes that may quote erased events, requests a requeue, and returns the number of entities. */
    long requeueErased(ErasureTable erasures, Duration grace, int limit) {
        List<ParkedRow> stale = entities.values().stream()
                .filter(row -> !row.cause().cause().equals(Erasures.CAUSE))
                .filter(row ->
                        erasures.mayQuote(row.cause().entityNo(), row.cause().version(), row.lastTriedAt(), grace))
                .limit(limit)
                .toList();
        for (ParkedRow row : stale) {
            Blocked was = row.cause();
            PendingRequest request = Objects.requireNonNullElseGet(
                    row.requestCount(), () -> new PendingRequest(requestCount++, Action.REQUEUE, was.version()));
            undoLog.put(
                    entities,
                    row.parkedKey(),
                    new ParkedRow(
                            row.parkedKey(),
                            row.partition(),
                            new Blocked(
                                    was.entityNo(),
                                    was.version(),
                                    Erasures.CAUSE,
                                    was.attempts(),
                                    was.answered(),
                                    was.retryable(),
                                    false,
                                    was.rejectedBy()),
                            row.attempts(),
                            row.parkedAt(),
                            row.lastTriedAt(),
                            row.pending() + 1,
                            request));
        }
        List<ParkedKey> quoting = entities.keySet().stream()
                .filter(key -> {
                    Tally count = Objects.requireNonNull(counts.get(key));
                    return (count.summary() != null || (count.failures() > 0 && limits.containsKey(key.attachment())))
                            && erasures.mayQuote(key.entity(), count.version(), Instant.MIN, grace);
                })
                .limit(limit)
                .toList();
        for (ParkedKey key : quoting) {
            Tally count = Objects.requireNonNull(counts.get(key));
            undoLog.put(counts, key, new Tally(count.version(), 0, null, count.undecidedSince()));
        }
        return (long) stale.size() + quoting.size();
    }

    List<ParkedEntity> list(int attachment, int limit, EntityTable stored) {
        return rows(attachment)
                .sorted(Comparator.comparing(ParkedRow::parkedAt)
                        .thenComparingLong(row -> row.parkedKey().entity()))
                .limit(limit)
                .flatMap(row -> listed(row, true, stored).stream())
                .toList();
    }

    List<Map.Entry<Position, ParkedEntity>> search(
            Layout.Attachment attachment,
            Selection selection,
            Position after,
            int limit,
            boolean counted,
            EntityTable stored) {
        return oldestFirst(attachment)
                .filter(row -> OLDEST_FIRST.compare(row.position(), after) > 0)
                .filter(matching(selection, stored))
                .limit(limit)
                .flatMap(row -> listed(row, counted, stored).map(entity -> Map.entry(row.position(), entity)).stream())
                .toList();
    }

    Optional<ParkedEntity> find(Layout.Attachment attachment, long entity, EntityTable stored) {
        return Optional.ofNullable(entities.get(new ParkedKey(attachment.no(), entity)))
                .flatMap(row -> listed(row, true, stored));
    }

    List<ParkedCause> causes(Layout.Attachment attachment, int limit) {
        Map<String, List<ParkedRow>> groups = oldestFirst(attachment)
                .collect(Collectors.groupingBy(ParkedRow::causeKey, LinkedHashMap::new, Collectors.toList()));
        return groups.entrySet().stream()
                .map(group -> {
                    ParkedRow oldest = group.getValue().getFirst();
                    return new ParkedCause(
                            group.getKey(),
                            oldest.cause().cause(),
                            group.getValue().size(),
                            oldest.parkedAt());
                })
                .sorted(Comparator.comparingLong(ParkedCause::entities).reversed())
                .limit(limit)
                .toList();
    }

    private Stream<ParkedRow> oldestFirst(Layout.Attachment attachment) {
        return rows(attachment).sorted(Comparator.comparing(ParkedRow::position, OLDEST_FIRST));
    }

    private Optional<ParkedEntity> listed(ParkedRow row, boolean counted, EntityTable stored) {
        Blocked cause = row.cause();
        return stored.name(cause.entityNo())
                .map(entity -> new ParkedEntity(
                        entity,
                        cause.version(),
                        stored.event(entity, cause.version())
                                .map(event -> event.facts().id())
                                .orElse(new UUID(0, 0)),
                        cause.cause(),
                        row.attempts(),
                        row.parkedAt(),
                        row.lastTriedAt(),
                        counted ? events(row.parkedKey()).size() : 0));
    }

    private Stream<ParkedRow> rows(Layout.Attachment attachment) {
        return rows(attachment.no());
    }

    private Stream<ParkedRow> rows(int attachment) {
        return entities.values().stream().filter(row -> row.parkedKey().attachment() == attachment);
    }

    private NavigableMap<Long, LogTable.LogRow> events(ParkedKey parkedKey) {
        return events.computeIfAbsent(parkedKey, k -> new TreeMap<>());
    }
}
