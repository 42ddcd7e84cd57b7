// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.Settings;
import dev.fanout.documents.internal.definition.Definition;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers how the loads of one child or audit went, and derives the size and time limit of the next. Losing it costs only
 * time. Thread-safe.
 *
 * <p>A load holds the definition's lock, so it gets one second, or four times what recent loads took. A document that exceeds
 * this alone is a suspect. Only a probe, which has the full time and does not hold the lock, declares it failed.
 */
public final class LoadHistory {

    /** A failure divides the batch size by this, and as many successes multiply it. Four failures isolate 1 id in 500. */
    private static final int FACTOR = 8;

    private static final long USUAL_LIMIT = Duration.ofSeconds(1).toNanos();

    /** The time that the SQL of one document may take. A longer {@code handlerTimeout} raises it, but none lowers it. */
    private static final Duration SQL_LIMIT = Duration.ofMinutes(1);

    /** After a failed probe, probes of failing documents are short for this many times as long. */
    private static final int PROBE_PAUSE = 10;

    /** Exceeds the largest page, whose suspects must all fit. */
    private static final int MAX_SUSPECTS = 20_000;

    private static final Duration SHAPE_VALIDITY = Duration.ofSeconds(10);

    /** What is known about a document that has timed out. */
    private static final class Suspect {
        long timedOutAt = System.nanoTime();
        boolean failedBefore;

        @Nullable
        Probe probe;
    }

    /** The result of a probe. The failure is null if the document loaded in time. */
    record Probe(@Nullable String failure) {}

    private final Supplier<Duration> callTimeout;
    private final QueryShapes shapes;
    private final SequencedMap<String, Suspect> suspects = new LinkedHashMap<>();
    private final AtomicLong publishedBytes = new AtomicLong();
    private int batchSize = Integer.MAX_VALUE;
    private int successes;
    private Set<String> lastFailed = Set.of();
    private long recentNanos;
    private long nextFullRetry = System.nanoTime();
    private @Nullable String nextProbe;

    public LoadHistory(OpenDefinition context) {
        this(context, SHAPE_VALIDITY);
    }

    /** Creates a history that keeps its choice between the forms of the query for the given time. */
    public LoadHistory(OpenDefinition context, Duration shapeValidity) {
        this(() -> callTimeout(context.definition(), context.engine().settings()), shapeValidity);
    }

    public LoadHistory(Supplier<Duration> callTimeout) {
        this(callTimeout, SHAPE_VALIDITY);
    }

    private LoadHistory(Supplier<Duration> callTimeout, Duration shapeValidity) {
        this.callTimeout = callTimeout;
        this.shapes = new QueryShapes(shapeValidity);
    }

    /** Returns when the engine interrupts a load. A Java loader is the application's code, which only an interrupt can end. */
    public static Duration callTimeout(Definition definition, Settings settings) {
        Duration handler = settings.handlerTimeout();
        return definition.loader != null || handler.compareTo(SQL_LIMIT) > 0 ? handler : SQL_LIMIT;
    }

    /** Counts the bytes of the loads of a query that have appended documents. */
    public AtomicLong publishedBytes() {
        return publishedBytes;
    }

    QueryShapes shapes() {
        return shapes;
    }

    /** Returns the nanoseconds that the SQL of a load may take at most. */
    long fullLimit() {
        return Math.max(SQL_LIMIT.toNanos(), callNanos());
    }

    private long callNanos() {
        return TimeUnit.NANOSECONDS.convert(callTimeout.get());
    }

    /** Returns the nanoseconds after which the engine's interrupt is near. Its timer starts before the load does. */
    long nearTimeout() {
        return callNanos() / 4 * 3;
    }

    long usualLimit() {
        return Math.min(USUAL_LIMIT, callNanos() / 8);
    }

    synchronized long limit() {
        return Math.min(nearTimeout(), Math.max(usualLimit(), 4 * recentNanos));
    }

    synchronized int batchSize() {
        return batchSize;
    }

    synchronized void succeeded(List<String> ids, long nanos) {
        recentNanos = Math.max(nanos, recentNanos / 2);
        ids.forEach(suspects::remove);
        if (++successes == FACTOR) {
            successes = 0;
            batchSize = (int) Math.min(Integer.MAX_VALUE, (long) batchSize * FACTOR);
        }
    }

    synchronized void failed(List<String> ids, boolean timedOut) {
        successes = 0;
        lastFailed = Set.copyOf(ids);
        if (ids.size() > 1) {
            batchSize = (ids.size() + FACTOR - 1) / FACTOR;
        } else if (timedOut) {
            suspects.computeIfAbsent(ids.getFirst(), id -> new Suspect()).timedOutAt = System.nanoTime();
            if (suspects.size() > MAX_SUSPECTS) {
                suspects.pollFirstEntry();
            }
        } else {
            suspects.remove(ids.getFirst());
        }
    }

    /** Moves the last failed batch to the front, so that the search narrows even if each failure ends the transaction. */
    synchronized void sort(List<String> ids) {
        if (!lastFailed.isEmpty()) {
            ids.sort(Comparator.comparing(id -> !lastFailed.contains(id)));
        }
    }

    synchronized boolean isSuspect(String id) {
        return suspects.containsKey(id);
    }

    /** Lets a child that runs no probes try its older suspects again. */
    public synchronized void expireSuspects() {
        suspects.values().removeIf(suspect -> System.nanoTime() - suspect.timedOutAt > callNanos());
    }

    synchronized void requestProbe(String id) {
        nextProbe = id;
    }

    public synchronized Optional<String> takeProbeRequest() {
        Optional<String> id = Optional.ofNullable(nextProbe);
        nextProbe = null;
        return id;
    }

    synchronized long probeLimit(String id) {
        Suspect suspect = suspects.get(id);
        return suspect == null || !suspect.failedBefore || System.nanoTime() - nextFullRetry >= 0
                ? fullLimit()
                : limit();
    }

    synchronized void probed(String id, long nanos, @Nullable String failure) {
        Suspect suspect = suspects.computeIfAbsent(id, _ -> new Suspect());
        suspect.probe = new Probe(failure);
        long now = System.nanoTime();
        if (failure == null) {
            recentNanos = Math.max(nanos, recentNanos);
        } else if (!suspect.failedBefore || now - nanos - nextFullRetry >= 0) {
            suspect.failedBefore = true;
            nextFullRetry = now + PROBE_PAUSE * nanos;
        }
    }

    synchronized @Nullable Probe takeProbe(String id) {
        Suspect suspect = suspects.get(id);
        if (suspect == null) {
            return null;
        }
        Probe probe = suspect.probe;
        suspect.probe = null;
        return probe;
    }
}
