// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.FailureKind;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Settings;
import dev.fanout.internal.call.CallThread;
import dev.fanout.internal.call.DeliveryScope;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.call.ReadTrackingList;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.handler.BatchMethod;
import dev.fanout.internal.runtime.SanitizingLogger;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Applies the records of one partition in order, on its own thread. A record leaves the buffer, and {@link #finished()}
 * passes it, only after the projection or the dead-letter topic has acknowledged it.
 *
 * <p>An unspecific failure can mean a poison event or an outage. Before it dead-letters such an event, the worker probes
 * the store with a later event of another entity, and then tries the failing event once more.
 */
final class PartitionWorker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(KafkaProjectionRunner.class);
    private static final Duration INTERRUPT_GRACE = Duration.ofSeconds(1);
    private static final int FIRST_BATCH = 16;

    /** What the workers of a runner share. */
    record Context(
            String group,
            Callable<Projection> projection,
            Function<ConsumerRecord<byte[], byte[]>, Event> decoder,
            Settings settings,
            @Nullable DeadLetters deadLetters,
            boolean skipsDebezium) {

        Duration backoff(int failures) {
            Duration doubled = settings.retryBackoff().multipliedBy(1L << Math.clamp(failures - 1, 0, 30));
            return doubled.compareTo(settings.retryBackoffCap()) < 0 ? doubled : settings.retryBackoffCap();
        }
    }

    /** A buffered record. Once it is in the buffer, only the worker's thread uses the mutable fields. */
    private static final class Entry {
        final ConsumerRecord<byte[], byte[]> record;
        final int bytes;
        boolean done;
        /** All unsuccessful attempts, for the backoff. */
        int attempts;
        /** The attempts that failed without a sign of an outage. */
        int failures;
        /** The calls that included the event, for {@link Fanout#attempt}. */
        int calls;

        Entry(ConsumerRecord<byte[], byte[]> record) {
            this.record = record;
            bytes = Math.max(record.serializedValueSize(), 0);
        }
    }

    private final TopicPartition partition;
    private final Context context;
    private final Settings settings;
    private final Thread thread;

    // Guarded by this.
    private final Deque<Entry> buffer = new ArrayDeque<>();
    private final RecentDeletions deletions = new RecentDeletions();
    private long bufferedBytes;
    private boolean stopped;
    private boolean calling;
    private boolean overdue;
    private long callStartNanos;
    private long ownedUntilNanos = System.nanoTime();
    private long fetchedTo = -1;
    private @Nullable OffsetAndMetadata acknowledged;

    private boolean takesBatches = true;
    private int batchLimit;
    private String loggedState = "";
    private boolean loggedSkip;
    private volatile @Nullable String problem;

    private PartitionWorker(TopicPartition partition, Context context) {
        this.partition = partition;
        this.context = context;
        settings = context.settings();
        batchLimit = Math.min(FIRST_BATCH, settings.slabRecords());
        thread = new CallThread(this::run, "fanout-kafka-" + context.group() + "-" + partition);
        thread.setDaemon(true);
    }

    static PartitionWorker start(TopicPartition partition, Context context) {
        PartitionWorker worker = new PartitionWorker(partition, context);
        worker.thread.start();
        return worker;
    }

    synchronized void add(List<ConsumerRecord<byte[], byte[]>> records) {
        for (ConsumerRecord<byte[], byte[]> record : records) {
            Entry entry = new Entry(record);
            entry.done = deletions.isFollowUp(record.headers());
            buffer.add(entry);
            bufferedBytes += entry.bytes;
            fetchedTo = record.offset() + 1;
        }
        notifyAll();
    }

    /** Sets the consumer's position. Every record before it MUST have been added. */
    synchronized void fetchedTo(long offset) {
        fetchedTo = offset;
    }

    /** Allows calls to start until a time, before which the group cannot give the partition to another member. */
    synchronized void ownedUntil(long nanos) {
        ownedUntilNanos = nanos;
        notifyAll();
    }

    private synchronized boolean mayCall() {
        return !stopped && System.nanoTime() - ownedUntilNanos < 0;
    }

    /** Whether the buffer holds two batches: the running one and the next. */
    synchronized boolean isFull() {
        return buffer.size() >= 2L * settings.slabRecords()
                || (buffer.size() > 1 && bufferedBytes >= 2L * settings.slabBytes());
    }

    /**
     * Returns the offset to commit, or null while the position is unknown. It passes transaction markers and aborted
     * records, which would otherwise count as lag, and as a loss once retention has deleted them.
     */
    synchronized @Nullable OffsetAndMetadata finished() {
        long next = buffer.isEmpty() ? fetchedTo : buffer.element().record.offset();
        if (acknowledged != null && acknowledged.offset() == next) {
            return acknowledged;
        }
        // Without a leader epoch: with that of an earlier record, the next consumer could take the log for truncated.
        return next < 0 ? null : new OffsetAndMetadata(next);
    }

    @Nullable
    String problem() {
        return problem;
    }

    synchronized void interruptIfOverdue() {
        if (calling
                && !overdue
                && System.nanoTime() - callStartNanos
                        > settings.handlerTimeout().toNanos()) {
            overdue = true;
            problem = blockedAt(buffer.element()) + "the call has exceeded handlerTimeout (" + settings.handlerTimeout()
                    + ") and was interrupted. Give the store's client a shorter timeout";
            LOG.warn("{}", problem);
            CallThread.interruptCall(thread);
        }
    }

    /** Lets the running call finish, and starts no other. */
    synchronized void stop() {
        stopped = true;
        notifyAll();
    }

    /** Waits for the thread, without interrupting it. Returns whether it is still running at the deadline. */
    boolean outlasts(long deadlineNanos) {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - System.nanoTime());
            return thread.isAlive();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    void awaitEnd(long deadlineNanos) {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, deadlineNanos - System.nanoTime());
            CallThread.interruptCall(thread);
            thread.join(INTERRUPT_GRACE);
        } catch (InterruptedException e) {
            CallThread.interruptCall(thread);
            Thread.currentThread().interrupt();
        }
        if (thread.isAlive()) {
            LOG.warn("The projection ignores an interrupt and is still running on thread {}", thread.getName());
        }
    }

    private void run() {
        for (List<Entry> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
            Duration delay;
            try {
                delay = deliver(batch);
            } catch (Throwable failure) {
                delay = block(batch.getFirst(), "the runner failed", failure);
            }
            if (removeDone() && delay.isZero()) {
                unblock();
            }
            pause(delay);
        }
    }

    /** Waits for records. Returns an empty list after {@link #stop()}. */
    private synchronized List<Entry> nextBatch() {
        // A follow-up is done when it arrives, and a buffer of only such records would give an empty batch.
        removeDone();
        while (!stopped && (buffer.isEmpty() || !mayCall())) {
            awaitSignal(Long.MAX_VALUE);
            removeDone();
        }
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (Entry entry : buffer) {
            bytes += entry.bytes;
            if (stopped || batch.size() == batchLimit || (bytes > settings.slabBytes() && !batch.isEmpty())) {
                break;
            }
            if (!entry.done) {
                batch.add(entry);
            }
        }
        return batch;
    }

    /** Delivers the batch up to its first undecodable record, and returns the delay before the next delivery. */
    private Duration deliver(List<Entry> batch) {
        List<Event> events = new ArrayList<>(batch.size());
        for (Entry entry : batch) {
            try {
                events.add(context.decoder().apply(entry.record));
            } catch (RuntimeException undecodable) {
                if (events.isEmpty() && isSkipped(entry)) {
                    return skip(batch);
                } else if (events.isEmpty()) {
                    return reject(entry, "the record cannot be decoded", undecodable);
                }
                break;
            }
        }
        long begun = System.nanoTime();
        List<Outcome> outcomes;
        try {
            outcomes = call(events, batch);
        } catch (Throwable failure) {
            // The exception names no event, so halve the batch until it does.
            batchLimit = Math.max(1, events.size() / 2);
            return events.size() > 1 && !isAwaited(failure)
                    ? Duration.ZERO
                    : failed(batch.getFirst(), events.getFirst(), failure);
        }
        for (int i = 0; i < outcomes.size(); i++) {
            if (!outcomes.get(i).acknowledged()) {
                return unacknowledged(batch.get(i), events.get(i), outcomes.get(i), events.size() == 1);
            }
            batch.get(i).done = true;
        }
        if (!takesBatches) {
            batchLimit = 1;
        } else if (events.size() == batchLimit
                && System.nanoTime() - begun < settings.handlerTimeout().toNanos() / 4) {
            batchLimit = (int) Math.min(settings.slabRecords(), 2L * batchLimit);
        }
        return Duration.ZERO;
    }

    private boolean isSkipped(Entry entry) {
        return context.skipsDebezium() && KafkaRecords.isFromDebezium(entry.record.headers());
    }

    /** Skips the Debezium records at the start of the batch. */
    private Duration skip(List<Entry> batch) {
        if (!loggedSkip) {
            loggedSkip = true;
            LOG.info("Group {} skips Debezium's records, starting at {}", context.group(), position(batch.getFirst()));
        }
        batch.stream().takeWhile(this::isSkipped).forEach(entry -> entry.done = true);
        return Duration.ZERO;
    }

    private Duration unacknowledged(Entry entry, Event event, Outcome outcome, boolean alone) {
        return switch (outcome) {
            case Outcome.Retry retry -> {
                problem = blockedAt(entry) + "the projection asked for a retry after " + retry.after();
                yield FailurePolicy.pause(retry);
            }
            case Outcome.Unknown(String why) ->
                block(
                        entry,
                        "this release cannot handle " + describe(event) + "; deploy one that can",
                        new FanoutException(why));
            case Outcome.Park(String why) ->
                reject(entry, "the projection parked " + describe(event), new FanoutException(why));
            case Outcome.Failed(Throwable cause) -> failedOutcome(entry, event, cause, alone);
            case Outcome.Done _, Outcome.Skip _ -> throw new IllegalArgumentException(outcome + " is acknowledged");
        };
    }

    private Duration failedOutcome(Entry entry, Event event, Throwable cause, boolean alone) {
        if (isAwaited(cause)) {
            return failed(entry, event, cause);
        }
        // A bulk write may report the failure of the whole request on its first event, so judge the event alone.
        batchLimit = 1;
        return alone ? failed(entry, event, cause) : block(entry, describe(event) + " failed", cause);
    }

    private Duration failed(Entry entry, Event event, Throwable cause) {
        if (isAwaited(cause)) {
            return block(entry, "the store is unavailable", cause);
        }
        String reason = describe(event) + " failed";
        if (FailureKind.of(cause) == FailureKind.UNDECODABLE) {
            return reject(entry, reason, cause);
        }
        entry.failures++;
        boolean lacksOnlyProbe = entry.failures >= settings.attempts();
        if (context.deadLetters() != null && lacksOnlyProbe && probe(event.entity()) && mayCall()) {
            // The probe may have been the first call after an outage.
            Outcome again = callAlone(event, entry);
            if (again.acknowledged()) {
                entry.done = true;
                return Duration.ZERO;
            }
            if (again instanceof Outcome.Failed(Throwable repeated) && !isAwaited(repeated)) {
                return reject(entry, reason, repeated);
            }
        }
        return block(entry, reason, cause);
    }

    /** Delivers another entity's next event ahead of the failing one, and returns whether the store applied it. */
    private boolean probe(EntityRef failingEntity) {
        Set<EntityRef> seen = new HashSet<>(Set.of(failingEntity));
        Entry chosen = null;
        for (Entry entry : buffered()) {
            try {
                // Prefer the least tried event, because another poison event would never succeed.
                if (!entry.done
                        && seen.add(context.decoder().apply(entry.record).entity())
                        && (chosen == null || entry.failures < chosen.failures)) {
                    chosen = entry;
                }
            } catch (RuntimeException undecodable) {
                LOG.debug("Not probing with the undecodable record at {}", position(entry));
            }
        }
        if (chosen == null) {
            return false;
        }
        Outcome outcome = callAlone(context.decoder().apply(chosen.record), chosen);
        chosen.done = outcome.acknowledged();
        chosen.failures++;
        return outcome instanceof Outcome.Done;
    }

    /** Handles a record that a retry cannot help. */
    private Duration reject(Entry entry, String reason, Throwable cause) {
        DeadLetters deadLetters = context.deadLetters();
        if (deadLetters == null) {
            return block(entry, reason + "; fix the cause, or set a dead-letter topic", cause);
        }
        try {
            deadLetters.send(entry.record, cause);
        } catch (FanoutException notWritten) {
            return block(entry, reason + ", and its dead letter was not written", notWritten);
        }
        entry.done = true;
        LOG.warn(
                "Group {} copied {} to the dead-letter topic {}: {}: {}",
                context.group(),
                position(entry),
                deadLetters.topic(),
                reason,
                summary(cause));
        return Duration.ZERO;
    }

    private Duration block(Entry entry, String reason, Throwable cause) {
        problem = blockedAt(entry) + reason + ": " + summary(cause)
                + FailureKind.transientRule(cause)
                        .map(rule -> " [transient: " + rule + "]")
                        .orElse("");
        String state = entry.record.offset() + reason;
        if (!state.equals(loggedState)) {
            loggedState = state;
            LOG.warn("{}", problem, cause);
        }
        entry.attempts++;
        return context.backoff(entry.attempts);
    }

    private void unblock() {
        problem = null;
        if (!loggedState.isEmpty()) {
            loggedState = "";
            LOG.info("Group {} continues in {}", context.group(), partition);
        }
    }

    private Outcome callAlone(Event event, Entry entry) {
        try {
            return call(List.of(event), List.of(entry)).getFirst();
        } catch (Throwable failure) {
            return Outcome.failed(failure);
        }
    }

    /** Returns at least one outcome. A projection that takes single events gets only the first. */
    private List<Outcome> call(List<Event> events, List<Entry> entries) throws Exception {
        beginCall();
        List<Outcome> outcomes;
        try {
            Projection projection = context.projection().call();
            takesBatches = BatchMethod.takesBatches(projection, false);
            List<Event> passed = takesBatches ? List.copyOf(events) : List.of(events.getFirst());
            entries.subList(0, passed.size()).forEach(entry -> entry.calls++);
            ReadTrackingList tracked = new ReadTrackingList(passed);
            outcomes = DeliveryScope.call(
                    Optional::empty,
                    null,
                    (event, stored) -> {},
                    () -> DeliveryScope.Sending.ALL,
                    event -> entries.get(Math.max(0, passed.indexOf(event))).calls,
                    () -> HandlerCall.run(passed, () -> projection.apply(tracked)));
            if (outcomes != null && CallThread.hasNoticed() && !tracked.reportsInterrupt(outcomes)) {
                throw new InterruptedException("the projection acknowledged events after the interrupt");
            }
        } catch (Throwable failure) {
            if (endCall()) {
                throw interrupted(failure);
            }
            throw failure;
        }
        boolean interrupted = endCall();
        if (outcomes == null
                || outcomes.isEmpty()
                || outcomes.size() > events.size()
                || outcomes.stream().anyMatch(Objects::isNull)) {
            throw new FanoutException("apply must return 1 to " + events.size() + " outcomes, none of them null");
        }
        return outcomes.stream()
                .map(outcome -> interrupted && outcome instanceof Outcome.Failed failed
                        ? Outcome.failed(interrupted(failed.cause()))
                        : outcome)
                .toList();
    }

    /** A failure that the runner may have caused is no evidence against the event. */
    private static OutageException interrupted(Throwable failure) {
        return new OutageException("The call exceeded handlerTimeout, or the partition was released", failure);
    }

    private synchronized void beginCall() {
        calling = true;
        overdue = false;
        callStartNanos = System.nanoTime();
    }

    /** Returns whether the runner may have interrupted the call. */
    private synchronized boolean endCall() {
        calling = false;
        CallThread.endCall(overdue);
        return overdue || stopped;
    }

    private synchronized List<Entry> buffered() {
        return mayCall() ? List.copyOf(buffer) : List.of();
    }

    /** Returns whether the offset advanced. */
    private synchronized boolean removeDone() {
        Entry last = null;
        while (!buffer.isEmpty() && buffer.element().done) {
            last = buffer.remove();
            bufferedBytes -= last.bytes;
        }
        if (last != null) {
            acknowledged = new OffsetAndMetadata(last.record.offset() + 1, last.record.leaderEpoch(), "");
        }
        return last != null;
    }

    private synchronized void pause(Duration delay) {
        long deadline = System.nanoTime() + delay.toNanos();
        while (!stopped && deadline - System.nanoTime() > 0) {
            awaitSignal(deadline - System.nanoTime());
        }
    }

    private void awaitSignal(long nanos) {
        try {
            TimeUnit.NANOSECONDS.timedWait(this, nanos);
        } catch (InterruptedException e) {
            LOG.debug("{} continues after an interrupt; only stop() ends it", thread.getName());
        }
    }

    private String blockedAt(Entry entry) {
        return "Group " + context.group() + " is blocked at " + position(entry) + " and keeps trying: ";
    }

    private String position(Entry entry) {
        return "topic " + partition.topic() + ", partition " + partition.partition() + ", offset "
                + entry.record.offset();
    }

    /** A dead letter loses the entity's order and gets no retry, so the runner waits out what suggests an outage. */
    private static boolean isAwaited(Throwable failure) {
        FailureKind kind = FailureKind.of(failure);
        return kind == FailureKind.OUTAGE || kind == FailureKind.LIKELY_OUTAGE;
    }

    private static String summary(Throwable failure) {
        return FanoutException.oneLine(
                Fanout.describeFailure(failure).lines().findFirst().orElse(""));
    }

    private static String describe(Event event) {
        return event.entity() + " version " + event.version();
    }
}
