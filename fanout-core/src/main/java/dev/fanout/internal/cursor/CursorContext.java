// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cursor;

import dev.fanout.FanoutListener;
import dev.fanout.Settings;
import dev.fanout.internal.await.WaiterRegistry;
import dev.fanout.internal.cluster.UnknownEvent;
import dev.fanout.internal.failure.RetryScheduler;
import dev.fanout.internal.lag.HandlerTimes;
import dev.fanout.internal.lag.PartitionFailureBuffer;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.ratelimit.RateLimiter;
import dev.fanout.internal.runtime.Deadline;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.store.Platform;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The collaborators that all cursors of a node share.
 *
 * @param unknownEventHandler receives the child's name and the reason when a projection reports an unknown event
 * @param erasures rises when the workers must drop the events that they hold, because some were erased
 * @param rateLimiter the rate limits of the node; null for none
 * @param runningSuspect the timeout of the running call whose event was in a crash, if there is one
 */
public record CursorContext(
        MemoryBudget memoryBudget,
        Settings settings,
        FanoutListener listener,
        LeaseGuard leaseGuard,
        WaiterRegistry waiterRegistry,
        PartitionFailureBuffer failureBuffer,
        BiConsumer<String, UnknownEvent> unknownEventHandler,
        Platform platform,
        AtomicLong erasures,
        @Nullable RateLimiter rateLimiter,
        HandlerTimes handlerTimes,
        RetryScheduler retryScheduler,
        AtomicReference<@Nullable Deadline> runningSuspect) {}
