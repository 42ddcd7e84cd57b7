// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.EntityRef;
import dev.fanout.Status.Problem;
import dev.fanout.internal.consumer.FailingInstances.Streak;
import dev.fanout.internal.lag.StallReporter;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.spi.Claims.Line;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.ProblemKind;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Names a consumer's {@link FailingInstances} in the status, and forgets those that have no items any more. Not thread-safe. */
final class FailingInstanceReporter {

    private static final SanitizingLogger LOG = SanitizingLogger.of(FailingInstanceReporter.class);
    private static final long INTERVAL = Duration.ofSeconds(5).toNanos();
    private static final int MAX_NAMED = 5;

    private final String queue;
    private final FailingInstances failing;
    private final ItemClaimer itemClaimer;
    private final Store<?> store;
    private final long reportAfter;

    private boolean watching;
    private boolean reported;
    private long checkAt;

    FailingInstanceReporter(
            String queue, FailingInstances failing, ItemClaimer itemClaimer, Store<?> store, Duration late) {
        this.queue = queue;
        this.failing = failing;
        this.itemClaimer = itemClaimer;
        this.store = store;
        this.reportAfter = AsyncCalls.nanos(late);
    }

    /** Returns the nanoseconds until {@link #update} has work; {@link Long#MAX_VALUE} for never. */
    long dueIn() {
        return watching ? checkAt - store.platform().nanoTime() : Long.MAX_VALUE;
    }

    void update(boolean paused) {
        long now = store.platform().nanoTime();
        if (watching && now - checkAt < 0) {
            return;
        }
        try {
            if (watching) {
                List<Line> lines = failing.lines();
                Set<Line> waiting = paused ? Set.of() : Set.copyOf(itemClaimer.withWaitingItems(lines));
                lines.stream().filter(line -> !waiting.contains(line)).forEach(failing::forget);
                report(now);
            }
        } catch (RuntimeException failure) {
            // A report must not keep the consumer from working. Claims report an unreachable database.
            LOG.debug("queue={} could not report the failing instances", queue, failure);
        }
        watching = reported || !failing.isEmpty();
        checkAt = now + Math.min(INTERVAL, reportAfter);
    }

    private void report(long now) {
        List<Streak> down = failing.down().stream()
                .filter(streak -> now - streak.since() >= reportAfter / 2)
                .toList();
        if (!down.isEmpty() && now - down.get(0).since() >= reportAfter && !failing.mayShareTarget()) {
            reported = true;
            store.distances().report(problem(down), StallReporter.VALIDITY);
        } else if (reported) {
            store.distances().resolve(ProblemKind.QUEUE_INSTANCES_FAILING.id(), queue);
            reported = false;
        }
    }

    private Problem problem(List<Streak> down) {
        String names = down.stream()
                .limit(MAX_NAMED)
                .map(Streak::line)
                .map(line -> line.id()
                        + (line.tenant().equals(EntityRef.DEFAULT_TENANT) ? "" : " of tenant " + line.tenant()))
                .collect(Collectors.joining(", "));
        return ProblemKind.QUEUE_INSTANCES_FAILING.problem(
                queue,
                "every call fails for " + names
                        + (down.size() > MAX_NAMED ? " and " + (down.size() - MAX_NAMED) + " more" : "")
                        + "; the first failed with: "
                        + FailureText.statusLine(String.valueOf(down.get(0).cause())),
                "Run `fanout queue failing " + queue
                        + "`. The retries are automatic; pause or remove an instance that stays down.");
    }
}
