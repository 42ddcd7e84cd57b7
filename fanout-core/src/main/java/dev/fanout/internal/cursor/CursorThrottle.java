// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.ChildSpec;
import dev.fanout.internal.delivery.BatchPlan;
import dev.fanout.internal.delivery.BatchPlan.Due;
import dev.fanout.internal.delivery.BatchSizer;
import dev.fanout.internal.delivery.ProjectionInvoker;
import dev.fanout.internal.log.RecordSourceKind;
import dev.fanout.internal.ratelimit.RateLimiter;
import dev.fanout.internal.ratelimit.TokenBucket;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.spi.Layout.Attachment;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies a child's rate limit to one partition. A step {@linkplain #acquire acquires} permits before it delivers, and
 * {@linkplain #release releases} them afterwards. Without permits the step ends, so a throttled cursor holds no thread
 * and no connection. Without a limit, every method passes its input through.
 *
 * <p>After a failed call, the delivery repeats the call's events singly to find the one that fails. Those calls do not
 * wait, or a poison event would never be found. Later reservations pay for them.
 */
final class CursorThrottle {

    /** A waiting cursor checks this often whether the limit has changed. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(1);

    /** Leaves enough other entities in a batch to distinguish a poison event from an outage. */
    private static final int MIN_BATCH = 64;

    private final @Nullable RateLimiter limiter;
    private final String child;
    private final boolean rebuilding;
    private final ChildSpec<?> spec;
    private final ProjectionInvoker invoker;
    private final BatchSizer batchSizer;

    private @Nullable TokenBucket bucket;
    private TokenBucket.Ticket ticket = new TokenBucket.Ticket();

    /** The number of events that wait for permits. */
    private int pending;

    private int taken;
    private int left;
    private long passedBefore;
    private boolean retriesFirst;

    CursorThrottle(
            @Nullable RateLimiter limiter,
            Attachment attachment,
            RecordSourceKind source,
            ChildSpec<?> spec,
            ProjectionInvoker invoker,
            BatchSizer batchSizer) {
        this.limiter = spec.kind() == ChildSpec.Kind.QUEUE ? null : limiter;
        this.child = attachment.declared();
        this.rebuilding = attachment.isCopy() || source == RecordSourceKind.HISTORY;
        this.spec = spec;
        this.invoker = invoker;
        this.batchSizer = batchSizer;
    }

    /** Returns whether events are known to wait for permits, so that reading them again would be in vain. */
    boolean mustWait() {
        if (bucket != null) {
            bucket.dropExpired(ticket);
        }
        return pending > 0 && !request(pending);
    }

    /** Returns when a waiting cursor should ask again, or {@link NextStep#ON_SIGNAL} if nothing waits. */
    NextStep nextStep() {
        if (pending == 0 || bucket == null) {
            return NextStep.ON_SIGNAL;
        }
        Duration wait = bucket.waitTime();
        return NextStep.idleFor(wait.compareTo(LONGEST_WAIT) < 0 ? wait : LONGEST_WAIT);
    }

    /** Takes permits for up to {@code events} events. Returns how many may be delivered; 0 if the cursor has to wait. */
    int acquire(int events) {
        if (!request(events)) {
            return 0;
        }
        if (bucket == null) {
            return events;
        }
        taken = bucket.collect(ticket, events);
        left = taken;
        passedBefore = invoker.eventsPassed();
        return taken;
    }

    private boolean request(int events) {
        TokenBucket current = limiter == null ? null : limiter.childBucket(child, rebuilding);
        if (current != bucket) {
            bucket = current;
            invoker.excludeUnreadEvents(current != null);
            ticket = new TokenBucket.Ticket();
        }
        boolean granted = current == null || current.request(ticket, events);
        pending = granted ? 0 : events;
        return granted;
    }

    /** Cuts the chunks of a step to the acquired permits. */
    Iterator<List<Due>> limit(Iterator<List<Due>> chunks, BatchPlan plan, Set<Long> failing) {
        if (taken == 0) {
            return chunks;
        }
        boolean cut = taken < plan.due().size();
        // Retries come last in a step, so under a backlog they would never get a permit. They get every second step.
        List<Due> retries = plan.due().stream()
                .filter(one -> failing.contains(one.entityNo()))
                .toList();
        retriesFirst = cut && !retriesFirst && !retries.isEmpty();
        Iterator<List<Due>> source = retriesFirst ? List.of(retries).iterator() : chunks;
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return left > 0 && source.hasNext();
            }

            @Override
            public List<Due> next() {
                List<Due> chunk = source.next();
                List<Due> permitted = chunk.size() <= left ? chunk : oldest(chunk, plan);
                left -= permitted.size();
                return permitted;
            }
        };
    }

    /** A latest-only child's event is as old as the first that it supersedes, or a busy entity would always come last. */
    private List<Due> oldest(List<Due> chunk, BatchPlan plan) {
        return !spec.isLatestOnly()
                ? chunk.subList(0, left)
                : chunk.stream()
                        .sorted(Comparator.comparingInt(plan::firstIndex))
                        .limit(left)
                        .sorted(Comparator.comparingInt(Due::index))
                        .toList();
    }

    /** Takes one of the acquired permits for an event outside the chunks. Returns false if none is left. */
    boolean tryProbe() {
        return taken == 0 || left-- > 0;
    }

    /** Ends the delivery of a batch. If the permits did not cover it, the cursor waits for more and reads smaller batches. */
    void release(BatchPlan plan) {
        int due = plan.due().size();
        if (taken > 0 && taken < due) {
            pending = due - taken;
            // A latest-only child skips more events in a large batch.
            if (!spec.isLatestOnly()) {
                batchSizer.limit((int) Math.max(MIN_BATCH, 2L * taken * plan.size() / due));
            }
        }
        release();
    }

    /** Ends a delivery, and charges the events that the projection has received. */
    void release() {
        if (taken > 0 && bucket != null) {
            // A child stream has no projection.
            bucket.settle(
                    taken,
                    spec.kind() == ChildSpec.Kind.STREAM ? taken : (int) (invoker.eventsPassed() - passedBefore));
        }
        taken = 0;
    }

    /** Returns the permits of a step that found nothing due, so that another partition can use them. */
    void returnUnused() {
        if (pending == 0) {
            close();
        }
    }

    /** Leaves the queue, and returns any permits that were set aside. */
    void close() {
        if (bucket != null) {
            bucket.collect(ticket, 0);
        }
    }
}
