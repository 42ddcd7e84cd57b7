// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.internal.runtime.PoolLimiter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** Adds up the time that this process spends in handlers, for the {@link SlowHandlerReporter}. Thread-safe. */
public final class HandlerTimes {

    private final Map<Source, Meter> meters = new LinkedHashMap<>();
    private final PoolLimiter poolLimiter;

    public HandlerTimes(PoolLimiter poolLimiter) {
        this.poolLimiter = poolLimiter;
    }

    /** Returns the limiter that admits the handlers' calls, and adds up how long they wait. */
    public PoolLimiter poolLimiter() {
        return poolLimiter;
    }

    /**
     * A partition of a projection, or a consumer of a queue.
     *
     * @param number the partition, or the consumer's number in this process
     * @param concurrency how many calls may run at a time
     * @param strictOrder whether the start would refuse a higher concurrency
     * @param takesLists whether the handler takes lists, which rules out a higher concurrency too
     */
    public record Source(
            String child, Kind kind, int number, int concurrency, boolean strictOrder, boolean takesLists) {}

    /** The kinds of handler, which differ in how they scale. */
    public enum Kind {
        PLAIN,
        TRANSACTIONAL,
        SERIAL,
        CONSUMER
    }

    /** The calls of one source. */
    public static final class Meter {
        final Source source;
        final LongAdder calls = new LongAdder();
        final LongAdder nanos = new LongAdder();

        private Meter(Source source) {
            this.source = source;
        }

        /** Records a call that has ended. */
        public void add(long callNanos) {
            calls.increment();
            nanos.add(callNanos);
        }
    }

    /** Returns the meter of a source, which successive workers of a partition share. */
    public synchronized Meter meter(Source source) {
        return meters.computeIfAbsent(source, Meter::new);
    }

    /** Removes the meter of a consumer that has stopped. */
    public synchronized void remove(Meter meter) {
        meters.remove(meter.source);
    }

    /** Returns the mean nanoseconds per call of the slowest projection, or 0 before its first call has ended. */
    public long slowestProjection() {
        return meters().stream()
                .filter(meter -> meter.source.kind() != Kind.CONSUMER)
                .mapToLong(meter -> meter.nanos.sum() / Math.max(1, meter.calls.sum()))
                .max()
                .orElse(0);
    }

    synchronized List<Meter> meters() {
        return List.copyOf(meters.values());
    }
}
