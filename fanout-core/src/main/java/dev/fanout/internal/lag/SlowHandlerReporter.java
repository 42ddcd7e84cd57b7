// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.lag.HandlerTimes.Kind;
import dev.fanout.internal.lag.HandlerTimes.Meter;
import dev.fanout.internal.lag.HandlerTimes.Source;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.ratelimit.ThrottledChildren;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StoredCauses;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Reports that a child with a backlog spends most of its time in its handler, and what would keep up. Only the process
 * that calls the handler knows this, so it stores a report that expires. The report is no problem by itself: the status
 * hides it, and the inspector uses it to explain a child that is late.
 *
 * <p>The whole backlog arrived within the age of its oldest event, which gives the arrival rate. That rate times the
 * handler's time per event is the number of calls that must run at a time (Little's law).
 */
public final class SlowHandlerReporter {

    /** A child that only matches the arrival rate would never catch up. */
    private static final double HEADROOM = 1.25;

    private static final String ORDER = " Calls must be thread-safe, and keep order only within each entity.";

    private static final int MAX_INSTANCES = 1_000;
    private static final int MAX_ITEMS = 100_000;

    /** The start of a backlog that is read to tell whether it is on few entities. */
    private static final int SAMPLE_RECORDS = 500;

    private static final long SAMPLE_BYTES = 1 << 20;

    private final Storage<?> store;
    private final Supplier<Optional<Layout>> layout;
    private final HandlerTimes times;

    /** Half the late limit, so that the report is stored by the time the child is late. */
    private final Duration reportAfter;

    private Map<Meter, Sample> samples = Map.of();
    private Map<Meter, Sample> lastPoll = Map.of();

    /** Totals at one time, or their growth over a period. {@code done} counts log records, or a consumer's items. */
    private record Sample(long time, long calls, long nanos, long done, long waited) {

        Sample minus(Sample earlier) {
            return new Sample(
                    time - earlier.time,
                    calls - earlier.calls,
                    nanos - earlier.nanos,
                    done - earlier.done,
                    waited - earlier.waited);
        }

        /** Returns whether calls waited for room in the connection pool for most of the period. */
        boolean gaveWay() {
            return 2 * waited > time;
        }

        /** Returns the average number of calls that ran at a time. */
        double running() {
            return (double) nanos / Math.max(1, time);
        }

        /** Returns the calls that must run at a time to keep up with the events of a backlog. */
        double needed(long events, Duration age) {
            return HEADROOM * events * nanos / done / Math.max(1, age.toMillis()) / 1e6;
        }
    }

    SlowHandlerReporter(Storage<?> store, Supplier<Optional<Layout>> layout, HandlerTimes times, Duration late) {
        this.layout = layout;
        this.store = store;
        this.times = times;
        this.reportAfter = late.dividedBy(2);
    }

    /** Returns whether a stored problem is a report of this class. */
    public static boolean isReport(Problem problem) {
        return ProblemKind.LATE.is(problem) && problem.cause().startsWith(StoredCauses.SLOW_HANDLER);
    }

    /** Compares the meters with the previous poll. A period is extended until a call has ended and is checkpointed. */
    void poll(Status status, long now) {
        Map<Meter, Sample> next = new LinkedHashMap<>();
        Map<Meter, Sample> thisPoll = new HashMap<>();
        Map<String, Runnable> reports = new LinkedHashMap<>();
        for (Meter meter : times.meters()) {
            Source source = meter.source;
            boolean consumer = source.kind() == Kind.CONSUMER;
            Status.Child own = consumer
                    ? null
                    : partitions(status, source).stream()
                            .filter(partition -> partition.partition() == source.number())
                            .findFirst()
                            .orElse(null);
            long calls = meter.calls.sum();
            Sample current = new Sample(
                    now,
                    calls,
                    meter.nanos.sum(),
                    own == null ? calls : own.position(),
                    times.poolLimiter().waitedNanos(source.child()));
            Sample earlier = samples.getOrDefault(meter, current);
            Sample period = current.minus(earlier);
            boolean complete = period.calls() > 0 && period.done() > 0;
            boolean idle = own != null && own.lag().events() == 0;
            next.put(meter, complete || idle || period.done() < 0 ? current : earlier);
            thisPoll.put(meter, current);
            if (!consumer && (own == null || own.lag().age().compareTo(reportAfter) <= 0)) {
                continue;
            }
            // A handler that waits for the pool may never complete a period.
            if (current.minus(lastPoll.getOrDefault(meter, current)).gaveWay() || (complete && period.gaveWay())) {
                reports.put(source.child(), () -> reportPool(source, period));
            } else if (complete && (period.running() > 0.5 || source.kind() == Kind.SERIAL)) {
                // A partition of a serial handler spends most of its time waiting for the others.
                reports.put(
                        source.child(),
                        own == null
                                ? () -> reportConsumer(source, period)
                                : () -> report(
                                        source, period, remedy(source, period, own, partitions(status, source))));
            }
        }
        samples = next;
        lastPoll = thisPoll;
        reports.values().forEach(Runnable::run);
    }

    private static List<Status.Child> partitions(Status status, Source source) {
        return status.children().stream()
                .filter(partition -> partition.child().equals(source.child()))
                .toList();
    }

    /** Never advises more partitions as the remedy, because a repartition leaves the backlog where it is. */
    private String remedy(Source source, Sample period, Status.Child own, List<Status.Child> partitions) {
        if (source.takesLists()) {
            return "Make the handler faster, for example with one bulk write per list and a larger maxBatch.";
        }
        if (source.strictOrder()) {
            return "Make the handler faster, or remove strictOrder or joins(true) and raise its concurrency, which keeps order only within each entity.";
        }
        List<Double> backlogs = partitions.stream()
                .filter(partition -> partition.equals(own) || partition.lag().events() > 0)
                .map(partition ->
                        period.needed(partition.lag().events(), partition.lag().age()))
                .toList();
        if (hasIdleThreads(source, period)) {
            return isOnFewEntities(source, own)
                    ? "Make the handler faster. The backlog is on few entities, and the events of an entity run one at a time."
                    : "Most threads are idle. Check for calls that hang or fail"
                            + poolAdvice(source, source.concurrency() * backlogs.size()) + ".";
        }
        // The busiest partition decides, because events are not spread evenly.
        return advice(source, Collections.max(backlogs), backlogs.size());
    }

    /** By default, transactional calls share half of the pool, and a child leaves one of those connections to the others. */
    private static String poolAdvice(Source source, int calls) {
        return source.kind() == Kind.PLAIN ? "" : ", and a maximumPoolSize of at least " + 2 * (calls + 1);
    }

    /** One item that is retried makes a queue old, so the backlog must also take long to handle. */
    private void reportConsumer(Source source, Sample period) {
        store.claims().statistics(MAX_INSTANCES, MAX_ITEMS).stream()
                .filter(queue ->
                        queue.queue().equals(source.child()) && queue.age().compareTo(reportAfter) > 0)
                .filter(queue -> (double) queue.items() * period.time() / period.done() > reportAfter.toNanos())
                .forEach(queue -> report(
                        source,
                        period,
                        hasIdleThreads(source, period)
                                ? "If all threads are busy, raise the concurrency. Otherwise few entities have most items, or inFlight is below all consumers' total concurrency."
                                : advice(source, period.needed(queue.items(), queue.age()), 1)));
    }

    private static long running(Source source, Sample period) {
        return Math.max(1, Math.min(source.concurrency(), Math.round(period.running())));
    }

    private static boolean hasIdleThreads(Source source, Sample period) {
        return 2 * running(source, period) <= source.concurrency();
    }

    /** Returns whether one entity has so large a share of the backlog that half of the threads must be idle. */
    private boolean isOnFewEntities(Source source, Status.Child own) {
        List<LogRecord> backlog = layout.get()
                .flatMap(known -> known.attachment(source.child()))
                .map(child -> store.log()
                        .read(
                                new StreamPartition(child.stream(), own.partition()),
                                own.position(),
                                SAMPLE_RECORDS,
                                SAMPLE_BYTES,
                                child.delay())
                        .records())
                .orElse(List.of());
        Map<Long, Integer> events = new HashMap<>();
        int most = 0;
        for (LogRecord record : backlog) {
            most = Math.max(most, events.merge(record.entityNo(), 1, Integer::sum));
        }
        return most > 3 && 2 * backlog.size() <= most * source.concurrency();
    }

    private static String advice(Source source, double needed, int partitions) {
        boolean isConsumer = source.kind() == Kind.CONSUMER;
        int most = isConsumer ? 1000 : 256;
        int target = (int) Math.min(most, needed > source.concurrency() ? Math.ceil(needed) : 2 * source.concurrency());
        String also = isConsumer
                ? ", and set inFlight to concurrency times replicas"
                : poolAdvice(source, target * partitions);
        if (needed <= most && (source.kind() == Kind.TRANSACTIONAL || source.kind() == Kind.SERIAL)) {
            return "Take a list, or use concurrency(" + target + ") (in Spring, `concurrency = \"" + target + "\"`)"
                    + also + ". That risks lost updates, keeping order only within each entity.";
        }
        return needed > most
                ? "Make the handler faster: even concurrency(" + most + ") would not keep up."
                : "To catch up, use concurrency(" + target + ") (in Spring, `concurrency = \"" + target + "\"`)" + also
                        + "." + ORDER;
    }

    private void reportPool(Source source, Sample period) {
        store(
                source,
                period,
                StoredCauses.SLOW_HANDLER
                        + "longer because it waits for the connection pool; connections held: "
                        + times.poolLimiter().describeHolders(),
                "Raise the pool's maximumPoolSize, or hold connections for less time. If requests may wait, set Settings.poolLimiter(false) or fanout.pool-limiter=false.");
    }

    private void report(Source source, Sample period, String remedy) {
        long perCall = period.nanos() / period.calls();
        String cause = StoredCauses.SLOW_HANDLER
                + String.format(Locale.ROOT, perCall < 10_000_000 ? "%.2f" : "%.0f", perCall / 1e6)
                + " ms per call, and "
                + (source.kind() == Kind.SERIAL
                        ? "runs 1 at a time across all partitions"
                        : "uses " + running(source, period) + " of " + source.concurrency() + " threads on average");
        store(source, period, cause, remedy);
    }

    private void store(Source source, Sample period, String cause, String remedy) {
        if (ThrottledChildren.read(store).limitOf(source.child(), false).isPresent()) {
            return;
        }
        long perCall = period.nanos() / Math.max(1, period.calls());
        store.lag()
                .report(
                        ProblemKind.LATE.problem(source.child(), cause, remedy),
                        StallReporter.VALIDITY.plusNanos(2 * perCall));
    }
}
