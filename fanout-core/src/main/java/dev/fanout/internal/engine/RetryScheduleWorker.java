// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Parked.Wish;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.ScheduledRetries;
import dev.fanout.spi.internal.ScheduledRetries.InstanceEntity;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Requeues the parked entities and dead items of children with a {@linkplain ChildSpec#retrySchedule retry schedule}, as
 * an operator would. Every node that declares such a child polls. The store counts the retries, so the worker needs
 * neither state nor a lease.
 */
final class RetryScheduleWorker implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(RetryScheduleWorker.class);
    private static final int BATCH_SIZE = 5_000;

    /** Smaller, because each of these entities is unparked in its own transaction. */
    private static final int INSTANCE_BATCH_SIZE = 100;

    private static final int POLLS_PER_INTERVAL = 10;
    private static final long MIN_POLL_MILLIS = 100;
    private static final long MAX_POLL_MILLIS = 30_000;

    private final Store<?> store;
    private final ChildRegistry<?> children;
    private final Supplier<Layout> layout;

    RetryScheduleWorker(Store<?> store, ChildRegistry<?> children, Supplier<Layout> layout) {
        this.store = store;
        this.children = children;
        this.layout = layout;
    }

    /** Returns the shortest declared interval, or empty if no child has a schedule. */
    Optional<Duration> shortestInterval() {
        return children.all().stream()
                .flatMap(child -> child.retryIntervals().stream())
                .min(Comparator.naturalOrder());
    }

    @Override
    public NextStep step() {
        ScheduledRetries retries = store.extension(ScheduledRetries.class).orElse(null);
        if (retries == null) {
            LOG.warn(
                    "retrySchedule has no effect on store={}; requeue by hand",
                    store.getClass().getName());
            return NextStep.ON_SIGNAL;
        }
        boolean more = false;
        for (Layout.Attachment attachment : layout.get().attachments()) {
            List<Duration> schedule = children.find(attachment.declared())
                    .map(ChildSpec::retryIntervals)
                    .orElse(List.of());
            if (!schedule.isEmpty() && !attachment.paused()) {
                more |= retry(retries, attachment, schedule);
            }
        }
        return more
                ? NextStep.NOW
                : shortestInterval().map(RetryScheduleWorker::nextPoll).orElse(NextStep.ON_SIGNAL);
    }

    private static NextStep nextPoll(Duration interval) {
        long millis = interval.toMillis() / POLLS_PER_INTERVAL;
        return NextStep.after(Duration.ofMillis(Math.max(MIN_POLL_MILLIS, Math.min(millis, MAX_POLL_MILLIS))));
    }

    /** Returns whether a batch was full. */
    private boolean retry(ScheduledRetries retries, Layout.Attachment attachment, List<Duration> schedule) {
        String child = attachment.child();
        int entities = retries.retryParked(attachment, schedule, BATCH_SIZE);
        int items = 0;
        List<InstanceEntity> ofInstances = List.of();
        if (attachment.kind().equals(ChildSpec.Kind.QUEUE.name())) {
            items = retries.retryDead(child, schedule, BATCH_SIZE);
            ofInstances = retries.takeDueInstanceEntities(child, schedule, INSTANCE_BATCH_SIZE);
        }
        for (InstanceEntity due : ofInstances) {
            store.queues()
                    .blocks()
                    .unpark(child, due.entity().tenant(), due.instance(), Optional.of(due.entity()), Wish.REQUEUE);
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
