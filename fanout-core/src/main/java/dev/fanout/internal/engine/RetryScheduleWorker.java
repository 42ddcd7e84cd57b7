// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.Settings;
import dev.fanout.internal.cluster.Resource.PartitionResource;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.failure.Recovery;
import dev.fanout.internal.failure.RetryScheduler;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.InstanceEntity;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildRegistry;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Requeues the parked entities and dead items of children with a {@linkplain ChildSpec#retrySchedule retry schedule}, as
 * an operator would. Every node that declares such a child polls. The store counts the retries, so the worker needs
 * neither state nor a lease.
 *
 * <p>It also requeues the entities that other children have parked, on the default schedule. One query finds those children,
 * so the cost of an idle node does not depend on their number.
 *
 * <p>A retry that succeeds suggests that an outage has ended. The child's other entities then get their next retry early,
 * unless that would use up their {@link ChildSpec#maxAttempts() attempts}.
 *
 * <p>A node that takes over a partition may run a fixed handler. Unless the child limits its attempts, the worker
 * then retries the partition's waiting entities. Doing so at the start instead would let the old release fail them again.
 */
final class RetryScheduleWorker implements Worker, RetryScheduler {

    private static final SanitizingLogger LOG = SanitizingLogger.of(RetryScheduleWorker.class);
    private static final int BATCH_SIZE = 5_000;

    /** Smaller, because each of these entities is unparked in its own transaction. */
    private static final int INSTANCE_BATCH_SIZE = 100;

    private static final int POLLS_PER_INTERVAL = 10;
    private static final long MIN_POLL_MILLIS = 100;
    private static final long MAX_POLL_MILLIS = 30_000;

    /** The time between polls while an entity waits for an automatic retry. */
    private static final Duration TRANSIENT_POLL = Duration.ofSeconds(3);

    private final Storage<?> store;
    private final Settings settings;
    private final ChildRegistry<?> children;
    private final Supplier<Layout> layout;
    private final Queue<PartitionResource<?>> takenOver = new ConcurrentLinkedQueue<>();
    private final Runnable signal;
    private final Runnable onRequested;

    /** The attachments that have entities which wait for an automatic retry. */
    private final Map<Integer, Recovery> waiting = new ConcurrentHashMap<>();

    private volatile @Nullable Deadline transientPoll;

    /**
     * Creates the worker.
     *
     * @param signal requests a step
     * @param onRequested runs after the worker has requeued entities
     */
    RetryScheduleWorker(
            Storage<?> store,
            Settings settings,
            ChildRegistry<?> children,
            Supplier<Layout> layout,
            Runnable signal,
            Runnable onRequested) {
        this.signal = signal;
        this.onRequested = onRequested;
        this.settings = settings;
        this.store = store;
        this.children = children;
        this.layout = layout;
    }

    /** Returns the distinct policies of this node's children. */
    List<FailurePolicy> policies() {
        return children.all().stream()
                .map(child -> FailurePolicy.of(child, settings))
                .distinct()
                .toList();
    }

    @Override
    public void parked(Layout.Attachment attachment, long callBegun) {
        Recovery recovery = waiting.putIfAbsent(attachment.no(), new Recovery());
        if (recovery == null) {
            transientPoll = null;
            signal.run();
        } else {
            recovery.failed(callBegun, store.platform().forRetries().nanoTime());
        }
    }

    @Override
    public void recovered(Layout.Attachment attachment, int scheduledRetries) {
        Recovery recovery = waiting.get(attachment.no());
        if (recovery != null
                && recovery.add(scheduledRetries, store.platform().forRetries().nanoTime())) {
            signal.run();
        }
    }

    /** Records that this node has begun to run a partition. Thread-safe. */
    void tookOver(PartitionResource<?> partition) {
        takenOver.add(partition);
        signal.run();
    }

    private void handleTakeovers(Parked retries) {
        // A partition stays in the queue if the store fails.
        for (PartitionResource<?> next = takenOver.peek(); next != null; next = takenOver.peek()) {
            FailurePolicy policy = FailurePolicy.of(next.spec(), settings);
            if (policy.retriesAtTakeover()) {
                retryTakenOver(retries, next, policy);
            }
            takenOver.remove();
        }
    }

    private void retryTakenOver(Parked retries, PartitionResource<?> partition, FailurePolicy policy) {
        Layout.Attachment attachment = partition.attachment();
        int entities = retries.retryNow(
                attachment,
                partition.partition().partition(),
                !policy.retriesTransient(),
                FailurePolicy.TRANSIENT_SCHEDULE.size(),
                FailurePolicy.STALE_AFTER);
        if (policy.retriesTransient()) {
            List<Duration> now = Collections.nCopies(FailurePolicy.TRANSIENT_SCHEDULE.size(), Duration.ZERO);
            entities += retryForInstances(retries, attachment, now, false, BATCH_SIZE);
        }
        if (entities > 0) {
            LOG.info("retrying after a takeover child={} entities={}", attachment.child(), entities);
        }
    }

    private Optional<FailurePolicy> policy(Layout.Attachment attachment) {
        return children.find(attachment.declared())
                .filter(child -> !attachment.paused())
                .map(child -> FailurePolicy.of(child, settings));
    }

    @Override
    public NextStep step() {
        Parked retries = store.parked();
        Optional<Duration> shortest = policies().stream()
                .flatMap(policy -> policy.schedule().stream())
                .min(Comparator.naturalOrder());
        boolean more = false;
        for (Layout.Attachment attachment : layout.get().attachments()) {
            List<Duration> schedule =
                    policy(attachment).map(FailurePolicy::schedule).orElse(List.of());
            if (!schedule.isEmpty()) {
                more |= retry(retries, attachment, schedule);
            }
        }
        NextStep next = more
                ? NextStep.NOW
                : shortest.map(RetryScheduleWorker::nextPoll).orElse(NextStep.ON_SIGNAL);
        next = policies().stream().anyMatch(FailurePolicy::retriesTransient)
                ? next.orSooner(pollTransient(retries))
                : next;
        // Last, so that a due retry counts. Otherwise frequent restarts would keep the retries from ending.
        handleTakeovers(retries);
        return next;
    }

    private NextStep pollTransient(Parked retries) {
        long now = store.platform().forRetries().nanoTime();
        List<Duration> schedule = FailurePolicy.TRANSIENT_SCHEDULE;
        Deadline poll = transientPoll;
        boolean isDue = poll == null || poll.isExpired(now);
        if (isDue) {
            List<Integer> stored = retries.waitingAttachments(schedule.size(), FailurePolicy.STALE_AFTER);
            waiting.keySet().retainAll(stored);
            stored.forEach(attachment -> waiting.putIfAbsent(attachment, new Recovery()));
        }
        Duration wait = Duration.ofMillis(MAX_POLL_MILLIS);
        for (Layout.Attachment attachment : layout.get().attachments()) {
            Recovery recovery = waiting.get(attachment.no());
            if (recovery != null
                    && policy(attachment)
                            .filter(FailurePolicy::retriesTransient)
                            .isPresent()) {
                wait = TRANSIENT_POLL;
                retryTransient(retries, attachment, isDue ? schedule : List.of());
                if (policy(attachment).filter(own -> !own.limit().isDeclared()).isPresent()) {
                    retryTransient(retries, attachment, recovery.takeSchedule(now));
                }
            }
        }
        if (poll != null && !isDue) {
            return NextStep.idleFor(poll.remaining(now));
        }
        transientPoll = new Deadline(now, wait);
        return NextStep.after(wait);
    }

    private void retryTransient(Parked retries, Layout.Attachment attachment, List<Duration> schedule) {
        int entities = schedule.isEmpty()
                ? 0
                : retries.retryTransient(attachment, schedule, FailurePolicy.STALE_AFTER, BATCH_SIZE)
                        + retryForInstances(retries, attachment, schedule, true, INSTANCE_BATCH_SIZE);
        if (entities > 0) {
            LOG.info("retrying transient failures child={} entities={}", attachment.child(), entities);
            onRequested.run();
        }
    }

    /** Retries the entities that the filter functions of a queue's instances have parked, and returns their number. */
    private int retryForInstances(
            Parked retries, Layout.Attachment queue, List<Duration> schedule, boolean counts, int limit) {
        if (!queue.isQueue()) {
            return 0;
        }
        List<InstanceEntity> due =
                retries.takeWaitingInstanceEntities(queue.child(), schedule, FailurePolicy.STALE_AFTER, counts, limit);
        due.forEach(one -> store.blocks().unparkOnSchedule(queue.child(), one.instance(), one.entity()));
        return due.size();
    }

    private static NextStep nextPoll(Duration interval) {
        long millis = interval.toMillis() / POLLS_PER_INTERVAL;
        return NextStep.after(Duration.ofMillis(Math.clamp(millis, MIN_POLL_MILLIS, MAX_POLL_MILLIS)));
    }

    /** Returns whether a batch was full. */
    private boolean retry(Parked retries, Layout.Attachment attachment, List<Duration> schedule) {
        String child = attachment.child();
        int entities = retries.retryParked(attachment, schedule, BATCH_SIZE);
        int items = 0;
        List<InstanceEntity> ofInstances = List.of();
        if (attachment.isQueue()) {
            items = retries.retryDead(child, schedule, BATCH_SIZE);
            ofInstances = retries.takeDueInstanceEntities(child, schedule, INSTANCE_BATCH_SIZE);
        }
        for (InstanceEntity due : ofInstances) {
            store.blocks().unparkOnSchedule(child, due.instance(), due.entity());
        }
        if (entities + items + ofInstances.size() > 0) {
            LOG.info("requeued on schedule child={} entities={} items={}", child, entities + ofInstances.size(), items);
        }
        return entities == BATCH_SIZE || items == BATCH_SIZE || ofInstances.size() == INSTANCE_BATCH_SIZE;
    }

    @Override
    public String name() {
        return "retry-schedule";
    }
}
