// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The engine's timeouts, intervals and size limits. Immutable; start from {@link #defaults()}.
 *
 * <p>Each setter returns a copy. It throws {@link IllegalArgumentException} if a duration or size is not positive, a
 * duration is over a year, or the lease is shorter than three heartbeat intervals. A setter with another range says
 * so.
 *
 * <p>Nodes may have different settings, even different lease lengths. A relay appears {@code STUCK} to nodes whose
 * {@link #heartbeatInterval()} is shorter by more than {@link LagLimits#late()}.
 */
public final class Settings implements Cloneable {

    private Duration pollInterval = Duration.ofSeconds(1);
    private Duration awakeFor = Duration.ofMillis(100);
    private Duration relayLinger = Duration.ZERO;
    private WakeMode wakeMode = WakeMode.ADAPTIVE;
    private Duration reconcileInterval = Duration.ofSeconds(1);
    private Duration heartbeatInterval = Duration.ofSeconds(2);
    private Duration leaseLength = Duration.ofSeconds(10);
    private int slabRecords = 4096;
    private int slabBytes = 4 << 20;
    private Duration linger = Duration.ofMillis(25);
    private Duration checkpointInterval = Duration.ofMillis(200);
    private Duration retryBackoff = Duration.ofSeconds(1);
    private Duration retryBackoffCap = Duration.ofMinutes(1);
    private int payloadBytes = 1 << 20;
    private long batchBytes = Runtime.getRuntime().maxMemory() / 5;
    private Duration handlerTimeout = Duration.ofMinutes(1);
    private boolean poolLimiter = true;
    private int attempts = 5;
    private Duration undecidedFor = Duration.ofMinutes(15);
    private List<Duration> retrySchedule = List.of();
    private Duration streamRetention = Duration.ofDays(7);
    private Duration retentionFloor = Duration.ofHours(1);
    private Duration historyRetention = Duration.ZERO;
    private long memoryBytes = Math.min(256L << 20, Runtime.getRuntime().maxMemory() / 8);

    private Settings() {}

    /**
     * Returns the defaults.
     *
     * @return the settings
     */
    public static Settings defaults() {
        return new Settings();
    }

    private Settings with(Consumer<Settings> change) {
        Settings copy;
        try {
            copy = (Settings) clone();
        } catch (CloneNotSupportedException impossible) {
            throw new IllegalStateException(impossible);
        }
        change.accept(copy);
        copy.check();
        return copy;
    }

    private void check() {
        if (Objects.requireNonNull(linger, "linger").isNegative()) {
            throw new IllegalArgumentException("linger " + linger + ": use zero or more");
        }
        Bounds.atMostOneYear("linger", linger);
        if (Objects.requireNonNull(checkpointInterval, "checkpointInterval").isNegative()) {
            throw new IllegalArgumentException("checkpointInterval " + checkpointInterval + ": use zero or more");
        }
        Bounds.atMostOneYear("checkpointInterval", checkpointInterval);
        if (leaseLength.toMillis() < 100 || leaseLength.compareTo(Duration.ofDays(1)) > 0) {
            throw new IllegalArgumentException("leaseLength " + leaseLength + ": use at least 100 ms, at most a day");
        }
        if (leaseLength.compareTo(heartbeatInterval.multipliedBy(3)) < 0) {
            throw new IllegalArgumentException(
                    "leaseLength " + leaseLength + " is shorter than three heartbeats of " + heartbeatInterval
                            + ": one lost heartbeat would cost the lease. Lengthen the lease first, or shorten it last");
        }
    }

    /**
     * {@return how often the relay polls without being woken} This bounds the delay after a lost notification and does
     * not affect normal latency. The default is 1 second.
     */
    public Duration pollInterval() {
        return pollInterval;
    }

    /**
     * Sets {@link #pollInterval()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings pollInterval(Duration value) {
        return with(copy -> copy.pollInterval = Bounds.positive("pollInterval", value));
    }

    /**
     * {@return how long the relay keeps polling after a busy period before it waits for notifications again} A relay that
     * receives no notifications keeps polling for this long after every event. The default is 100 ms.
     */
    public Duration awakeFor() {
        return awakeFor;
    }

    /**
     * Sets {@link #awakeFor()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings awakeFor(Duration value) {
        return with(copy -> copy.awakeFor = Bounds.positive("awakeFor", value));
    }

    /**
     * {@return how long the relay may wait to fill a batch, like Kafka's {@code linger.ms}} Larger batches cost the
     * database less per event, and appends skip NOTIFY while the relay waits. A full batch ends the wait, and so does a
     * caller in {@code awaitApplied} on any node. An idle relay publishes the first event immediately.
     *
     * <p>The default is zero, with which the load decides: the relay does not wait below about 200 commits a second,
     * waits 5 ms above that, and waits up to 25 ms under heavy load.
     *
     * <p>The setting applies to all lanes, and a child stream adds the latency again. The relay checks for a batch of
     * {@link #slabRecords()} every 25 ms, so at a few events a second, a linger of a second costs more than none.
     */
    public Duration relayLinger() {
        return relayLinger;
    }

    /**
     * Sets {@link #relayLinger()}.
     *
     * @param value at most 10 seconds, or zero to let the load decide
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings relayLinger(Duration value) {
        if (Objects.requireNonNull(value, "relayLinger").isNegative() || value.compareTo(Duration.ofSeconds(10)) > 0) {
            throw new IllegalArgumentException("relayLinger " + value
                    + ": use a positive time of at most 10 seconds, or zero to let the load decide");
        }
        return with(copy -> copy.relayLinger = value);
    }

    /** {@return when an append notifies the relay} The default is {@link WakeMode#ADAPTIVE}. */
    public WakeMode wakeMode() {
        return wakeMode;
    }

    /**
     * Sets {@link #wakeMode()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings wakeMode(WakeMode value) {
        return with(copy -> copy.wakeMode = Objects.requireNonNull(value, "wakeMode"));
    }

    /** {@return how often a node compares its assigned work with its running workers} The default is 1 second. If it equals {@link #pollInterval()}, the node compares 5% sooner, so that the same query can replace idle polls. */
    public Duration reconcileInterval() {
        return reconcileInterval;
    }

    /**
     * Sets {@link #reconcileInterval()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings reconcileInterval(Duration value) {
        return with(copy -> copy.reconcileInterval = Bounds.positive("reconcileInterval", value));
    }

    /** {@return how often a node sends a heartbeat} The default is 2 seconds, or five heartbeats per lease. */
    public Duration heartbeatInterval() {
        return heartbeatInterval;
    }

    /**
     * Sets {@link #heartbeatInterval()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings heartbeatInterval(Duration value) {
        return with(copy -> copy.heartbeatInterval = Bounds.positive("heartbeatInterval", value));
    }

    /**
     * {@return how long this node may miss heartbeats before other nodes consider it dead} Nodes may use different
     * values, from 100 ms to a day. The default is 10 seconds, which outlasts a full garbage collection or a brief
     * network failure.
     */
    public Duration leaseLength() {
        return leaseLength;
    }

    /**
     * Sets {@link #leaseLength()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings leaseLength(Duration value) {
        return with(copy -> copy.leaseLength = Bounds.positive("leaseLength", value));
    }

    /**
     * {@return the maximum number of records in a batch that a relay publishes or a cursor reads} The default is 4096;
     * larger batches are no faster.
     */
    public int slabRecords() {
        return slabRecords;
    }

    /**
     * Sets {@link #slabRecords()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings slabRecords(int value) {
        return with(copy -> copy.slabRecords = Bounds.positive("slabRecords", value));
    }

    /**
     * {@return the maximum payload bytes in a batch that a relay publishes or a cursor reads} A larger record forms a
     * batch by itself. The default is 4 MiB.
     */
    public int slabBytes() {
        return slabBytes;
    }

    /**
     * Sets {@link #slabBytes()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings slabBytes(int value) {
        return with(copy -> copy.slabBytes = Bounds.positive("slabBytes", value));
    }

    /**
     * {@return how long a busy cursor may wait for more records when its batch is far from full} An idle cursor never
     * waits. The default is 25 ms.
     */
    public Duration linger() {
        return linger;
    }

    /**
     * Sets {@link #linger()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings linger(Duration value) {
        return with(copy -> copy.linger = value);
    }

    /**
     * {@return how long the checkpoint of an external projection may be deferred under sustained traffic} One
     * checkpoint then covers many small batches, and a crash repeats the events of up to this long. Sporadic events are
     * checkpointed immediately, and so is a child for which a caller waits in {@code awaitApplied}. This also
     * applies to a projection with a transaction per event, but not to other transactional projections, queues and child
     * streams. In a backlog, each checkpoint is written while the next
     * batch is delivered. Zero checkpoints every batch before the next. The default is 200 ms.
     */
    public Duration checkpointInterval() {
        return checkpointInterval;
    }

    /**
     * Sets {@link #checkpointInterval()}.
     *
     * @param value the new value; may be zero
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings checkpointInterval(Duration value) {
        return with(copy -> copy.checkpointInterval = value);
    }

    /**
     * {@return the delay before the first retry} It doubles with each failure, with jitter. The default is 1 second.
     *
     * <p>While healthy events wait, retries that fail again get at most a quarter of the handler's time, and of a
     * partition's rate permits. First attempts that time out do occupy threads, so give your client a short timeout. If
     * a batch or a transaction fails as a whole, the engine delivers single events for a while to find the failing one.
     *
     * <p>If nothing succeeds, a partition with default settings makes about 370 calls in the first minute, 60 in the
     * second, 30 in the fifth, and finally 12 a minute, whatever the backlog. With one call at a time, the first minute
     * has up to 480, because the backoff restarts when the engine begins to try later events. Once a retry succeeds,
     * the others follow without waiting for their turn.
     */
    public Duration retryBackoff() {
        return retryBackoff;
    }

    /**
     * Sets {@link #retryBackoff()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings retryBackoff(Duration value) {
        return with(copy -> copy.retryBackoff = Bounds.positive("retryBackoff", value));
    }

    /** {@return the maximum delay between retries} The default is 1 minute. */
    public Duration retryBackoffCap() {
        return retryBackoffCap;
    }

    /**
     * Sets {@link #retryBackoffCap()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings retryBackoffCap(Duration value) {
        return with(copy -> copy.retryBackoffCap = Bounds.positive("retryBackoffCap", value));
    }

    /**
     * {@return the maximum size of a payload with its headers, and of a state} The size is the UTF-8 length as read
     * from the database: numbers have no exponent, and a space follows each comma and colon. The default is 1 MiB. Keep
     * larger data in an object store and put its address in the event.
     */
    public int payloadBytes() {
        return payloadBytes;
    }

    /**
     * Sets {@link #payloadBytes()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings payloadBytes(int value) {
        return with(copy -> copy.payloadBytes = Bounds.positive("payloadBytes", value));
    }

    /**
     * {@return the maximum size in bytes of one {@code append} call} Payloads, headers and states count with their size
     * as JSON, and each event adds 512 bytes, so the limit also bounds the number of events. A call with a single event
     * is limited only by {@link #payloadBytes()}. The default is a fifth of the JVM's maximum heap, or about 33,000
     * events of 1 kB with {@code -Xmx256m}.
     */
    public long batchBytes() {
        return batchBytes;
    }

    /**
     * Sets {@link #batchBytes()}. Lower it where many threads append large batches at the same time.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings batchBytes(long value) {
        return with(copy -> copy.batchBytes = Bounds.positive("batchBytes", value));
    }

    /**
     * {@return how long one call of a projection or filter function may take before it is interrupted and counts as
     * failed} The default is 1 minute. A call has one event, unless the projection overrides the batch method. The
     * engine then sizes batches so that a call takes about a second.
     *
     * <p>The result depends on what the call does after the interrupt:
     *
     * <ul>
     *   <li>If it throws or returns a failure, it has timed out. A batch that reports the interrupted event as failed
     *       keeps its earlier events.
     *   <li>If it returns normally, but has caught the interrupt or read its flag, it has timed out, even if it
     *       finished its work. The same holds if the interrupt closed a channel, or made
     *       {@code ExecutorService.close()} cancel its tasks.
     *   <li>If it finishes without noticing the interrupt, because it was in a socket read, a statement, a lock, a
     *       parallel stream or {@code CompletableFuture.join()}, it is acknowledged once.
     * </ul>
     *
     * <p>A single statement on the delivery's own connection must end within the timeout, or within a shorter
     * {@code socketTimeout}. Otherwise the call loses that connection, and is repeated.
     */
    public Duration handlerTimeout() {
        return handlerTimeout;
    }

    /**
     * Sets {@link #handlerTimeout()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings handlerTimeout(Duration value) {
        return with(copy -> copy.handlerTimeout = Bounds.positive("handlerTimeout", value));
    }

    /**
     * {@return whether handlers wait instead of taking the last connections of the application's HikariCP pool} The
     * default is true, which keeps those connections for requests and nested transactions.
     *
     * @since 0.9.0
     */
    public boolean poolLimiter() {
        return poolLimiter;
    }

    /**
     * Sets {@link #poolLimiter()}. Without the limiter, handlers borrow like requests and can empty the pool, and fanout
     * accesses no private field of HikariCP.
     *
     * @param value false to turn the limiter off
     * @return a copy with the new value
     * @since 0.9.0
     */
    @CheckReturnValue
    public Settings poolLimiter(boolean value) {
        return with(copy -> copy.poolLimiter = value);
    }

    /**
     * {@return how many times an event may fail, while other events succeed, before its entity is parked} The default
     * is 5, which takes about 15 seconds with the default backoff and outlasts most transient failures.
     */
    public int attempts() {
        return attempts;
    }

    /**
     * Sets {@link #attempts()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings attempts(int value) {
        return with(copy -> copy.attempts = Bounds.positive("attempts", value));
    }

    /**
     * {@return how long an event may keep failing before its entity is parked, if the child has no other events to
     * deliver} Without other events, fanout cannot distinguish a poison event from an outage of the store. The default
     * is 15 minutes, which outlasts most outages.
     */
    public Duration undecidedFor() {
        return undecidedFor;
    }

    /**
     * Sets {@link #undecidedFor()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings undecidedFor(Duration value) {
        return with(copy -> copy.undecidedFor = Bounds.positive("undecidedFor", value));
    }

    /** {@return the retry schedule of every child that declares none} The default is empty. */
    public List<Duration> retrySchedule() {
        return retrySchedule;
    }

    /**
     * Gives every child of this process that declares no {@linkplain ChildSpec#retrySchedule retry schedule} this one. Like
     * a child's own schedule, it also requeues what is already parked or dead.
     *
     * @param intervals each from 1 ms to 365 days; the last one repeats
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings retrySchedule(List<Duration> intervals) {
        return with(copy -> copy.retrySchedule = Bounds.retryIntervals("retrySchedule", intervals));
    }

    /**
     * {@return how long published records are kept if the stream declares no retention} The default is 7 days. A
     * record that a child has not read stays longer, unless the child declares {@link ChildSpec#dropBehind()}.
     */
    public Duration streamRetention() {
        return streamRetention;
    }

    /**
     * Sets {@link #streamRetention()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings streamRetention(Duration value) {
        return with(copy -> copy.streamRetention = Bounds.positive("streamRetention", value));
    }

    /**
     * {@return the minimum retention that a stream may declare} Regardless of this setting, a stream keeps its records
     * for an hour more than the longest delay of its children. The default is 1 hour, so that a redeployment, a store
     * restart or a mistaken time unit does not lose records.
     */
    public Duration retentionFloor() {
        return retentionFloor;
    }

    /**
     * Sets {@link #retentionFloor()}. Intended for tests: in production, a lower value saves little disk space and
     * risks losing records.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings retentionFloor(Duration value) {
        return with(copy -> copy.retentionFloor = Bounds.positive("retentionFloor", value));
    }

    /**
     * {@return the age at which events are pruned from the history in the background} The default is zero, which turns
     * pruning off. Only the node that owns the retention lease prunes, so give all nodes the same value.
     *
     * <p>An event is kept if an attached projection would need it for a rebuild, if it is its entity's newest, or if it
     * awaits delivery or is still in a log, as with an unforced {@link Rebuilds#pruneHistory}. Idempotency keys are
     * removed with their events.
     */
    public Duration historyRetention() {
        return historyRetention;
    }

    /**
     * Sets {@link #historyRetention()}.
     *
     * @param value zero, or from {@link #retentionFloor()} to {@link StreamSpec#LONGEST_RETENTION}; the minimum is
     *     checked when the engine is built
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings historyRetention(Duration value) {
        if (Objects.requireNonNull(value, "historyRetention").isNegative()
                || value.compareTo(StreamSpec.LONGEST_RETENTION) > 0) {
            throw new IllegalArgumentException("historyRetention " + value + ": use at most "
                    + StreamSpec.LONGEST_RETENTION.toDays() + " days, or zero to keep the history");
        }
        return with(copy -> copy.historyRetention = value);
    }

    /**
     * {@return how many bytes of records a node keeps in memory, for all children together} The default is an eighth of
     * the maximum heap, and at most 256 MiB, which is enough for 60 cursors with full batches.
     *
     * <p>One sixteenth caches records that the node's relay published or that several cursors read. The rest is divided
     * evenly among all partitions of the children that the node can run. If a share is less than {@link #slabBytes()},
     * batches shrink to fit. A cursor holds one batch, or up to four while it reads ahead of failing entities or a
     * tenant's backlog. The limit excludes a single record larger than the share, the failure causes of entities in
     * retry backoff, and memory that projections allocate.
     */
    public long memoryBytes() {
        return memoryBytes;
    }

    /**
     * Sets {@link #memoryBytes()}.
     *
     * @param value the new value
     * @return a copy with the new value
     */
    @CheckReturnValue
    public Settings memoryBytes(long value) {
        return with(copy -> copy.memoryBytes = Bounds.positive("memoryBytes", value));
    }
}
