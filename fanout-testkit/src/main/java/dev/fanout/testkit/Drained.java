// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.Status;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** Waits until the outbox is empty and every child has processed all published events. */
public final class Drained {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private Drained() {}

    /**
     * Waits until an engine is drained.
     *
     * @param fanout the engine; all children that it declares are checked, on whichever node they run
     * @param timeout the maximum time to wait
     * @return the final status, in which every backlog is zero
     * @throws AssertionError if the timeout expires first; the message includes the last status
     */
    public static Status await(Fanout<?> fanout, Duration timeout) {
        AtomicReference<Status> last = new AtomicReference<>(fanout.status());
        try {
            Awaitility.await()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(POLL_INTERVAL)
                    .atMost(timeout)
                    .until(() -> {
                        Status now = fanout.status();
                        last.set(now);
                        return now.isDrained();
                    });
        } catch (ConditionTimeoutException timedOut) {
            throw new AssertionError("not drained after " + timeout + ": " + last.get(), timedOut);
        }
        return Objects.requireNonNull(last.get());
    }
}
