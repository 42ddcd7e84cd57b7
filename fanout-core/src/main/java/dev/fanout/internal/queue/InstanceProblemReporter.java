// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.queue;

import dev.fanout.FanoutListener;
import dev.fanout.Queue.State;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.internal.store.Queues.Behind;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reports saturated, failing and hanging queue instances to the log and the listener. */
record InstanceProblemReporter(String queue, int partition, FanoutListener listener, WarningThrottle warnings) {

    private static final SanitizingLogger LOG = SanitizingLogger.of(QueueDelivery.class);

    /** Reports the failures and the lagging instances of a committed plan. */
    void report(EnqueuePlan enqueuePlan, IndexedInstanceCache instanceCache) {
        enqueuePlan.failures().forEach(this::failed);
        for (Behind behind : enqueuePlan.lagging().values()) {
            CachedInstance instance = instanceCache.find(behind.instance());
            if (behind.state() == State.SATURATED && instance != null) {
                LOG.debug("queue={} instance={} is saturated at position={}", queue, instance, behind.position());
                listener.instanceSaturated(queue, instance.tenant(), instance.id());
            } else if (behind.state() == State.FAILING && behind.attempts() == 1) {
                warnThrottled(
                        "has an instance whose filter function fails",
                        "queue={} partition={} instance={} waits, since its function fails for all: {}",
                        queue,
                        partition,
                        instance,
                        FailureText.firstLine(String.valueOf(behind.cause())));
            }
        }
    }

    private void failed(EnqueuePlan.InstanceFilterFailure filterFailure) {
        CachedInstance instance = filterFailure.instance();
        listener.instanceFailed(
                queue, instance.tenant(), instance.id(), filterFailure.attempts(), filterFailure.cause());
        if (filterFailure.parked()) {
            String why = FailureText.summary(filterFailure.cause());
            warnThrottled(
                    "parked an entity for an instance, see Queue.parked(..)",
                    "queue={} partition={} instance={} parked entity={} version={} after attempts={}, since its function fails;"
                            + " it is retried for three days, and Queue.parked(..) can requeue or discard it: {}",
                    queue,
                    partition,
                    instance,
                    filterFailure.event().entity(),
                    filterFailure.event().version(),
                    filterFailure.attempts(),
                    why);
            listener.instanceParked(queue, instance.tenant(), instance.id(), why);
        }
    }

    /** Reports a call of an instance's filter function that has ignored its interrupt. */
    void hangs(CachedInstance instance, Duration elapsed) {
        warnThrottled(
                "has an instance whose filter function hangs",
                "queue={} partition={} instance={} elapsed={} a call of its filter function was interrupted and does not"
                        + " return; the instance gets no events from this partition until it does: take a thread dump, and"
                        + " restart the process if the call cannot be unblocked",
                queue,
                partition,
                instance,
                elapsed);
        listener.hanging(queue, partition, elapsed);
    }

    private void warnThrottled(String what, String format, @Nullable Object... arguments) {
        warnings.warn(LOG, "queue=" + queue + " " + what, format, arguments);
    }

    /** Reports records that retention removed before lagging instances reached them. */
    void lost(Map<Long, Long> lost, IndexedInstanceCache instanceCache) {
        new TreeMap<>(lost).forEach((instance, records) -> {
            warnThrottled(
                    "lost records for an instance",
                    "queue={} partition={} instance={} lost={} records had been removed before it caught up with them",
                    queue,
                    partition,
                    instanceCache.find(instance),
                    records);
            listener.lost(queue, partition, records);
        });
    }
}
