// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.consumer;

import dev.fanout.internal.lag.HandlerOutageStatusStore;
import dev.fanout.internal.runtime.AsyncCalls;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.WarningThrottle;
import dev.fanout.spi.Platform;
import dev.fanout.spi.internal.FailureFacts.Kind;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Logs, and publishes to the status, that nothing succeeds in one consumer. For use by one thread at a time. */
final class HandlerOutageReporter {

    private static final SanitizingLogger LOG = SanitizingLogger.of(HandlerOutageReporter.class);

    /** Long enough for a consumer to get past a few dozen poison items without a warning. */
    private static final long WARN_AFTER = Duration.ofSeconds(5).toNanos();

    private final String queue;
    private final HandlerOutageStatusStore handlerOutageStatusStore;
    private final long reportAfter;
    private final WarningThrottle warnings;
    private final Platform platform;

    private boolean failing;
    private boolean warned;
    private boolean reported;
    private long since;
    private long checkAt;
    private String cause = "";
    private Kind kind = Kind.OTHER;

    HandlerOutageReporter(
            String queue,
            HandlerOutageStatusStore handlerOutageStatusStore,
            Duration late,
            WarningThrottle warnings,
            Platform platform) {
        this.queue = queue;
        this.handlerOutageStatusStore = handlerOutageStatusStore;
        this.reportAfter = AsyncCalls.nanos(late);
        this.warnings = warnings;
        this.platform = platform;
    }

    /** Records a failure that may be an outage. */
    void failed(String cause, Kind kind) {
        this.kind = kind;
        this.cause = cause;
        if (!failing) {
            failing = true;
            since = platform.nanoTime();
            checkAt = since + Math.min(WARN_AFTER, reportAfter);
        }
    }

    /** Records that an item succeeded, or that the consumer stops. */
    void ended() {
        if (failing) {
            failing = false;
            checkAt = platform.nanoTime();
        }
        if (warned) {
            warned = false;
            LOG.info("queue={} the consumer is no longer starved", queue);
        }
    }

    /** Returns the nanoseconds until {@link #update} has work; {@link Long#MAX_VALUE} for never. */
    long dueIn() {
        return failing || reported ? checkAt - platform.nanoTime() : Long.MAX_VALUE;
    }

    /**
     * Logs and stores what is due.
     *
     * @param stillFailing false if the failed items are gone, for example because another consumer has handled them
     */
    void update(BooleanSupplier stillFailing) {
        if (dueIn() > 0) {
            return;
        }
        try {
            if (failing && !stillFailing.getAsBoolean()) {
                ended();
            }
            long elapsed = platform.nanoTime() - since;
            if (failing && !warned) {
                warn(elapsed);
            }
            if (failing && elapsed >= reportAfter) {
                reported = true;
                handlerOutageStatusStore.report(queue, Duration.ofNanos(elapsed), cause, kind);
            } else if (reported) {
                handlerOutageStatusStore.clear(queue);
                reported = false;
            }
        } catch (RuntimeException failure) {
            // A report must not keep the consumer from working or stopping. Claims report an unreachable database.
            LOG.debug("queue={} could not store the consumer's state", queue, failure);
        }
        long now = platform.nanoTime();
        long untilLate = since + reportAfter - now;
        long refresh = HandlerOutageStatusStore.REFRESH.toNanos();
        checkAt = now + (untilLate > 0 ? Math.min(untilLate, refresh) : refresh);
    }

    private void warn(long elapsed) {
        warned = true;
        warnings.warn(
                LOG,
                "queue=" + queue + " is starved",
                "queue={} is starved: the handler keeps failing and no item has succeeded for {} s. The consumer"
                        + " backs off and keeps the items; check what the handler depends on. Last failure: {}",
                queue,
                Duration.ofNanos(elapsed).toSeconds(),
                FailureText.firstLine(cause));
    }
}
