// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Fanout;
import dev.fanout.Status;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.testkit.internal.SearchIndexes;
import dev.fanout.testkit.internal.TestProperty;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.function.Executable;

/**
 * Leaves an engine with nothing to deliver: waits until its children have processed all events, or deletes the events.
 *
 * <p>fanout accepts emptied tables without {@code data_lost}, and starts on a schema-only dump, only if the system
 * property {@code dev.fanout.test} is {@code true}. The test starter, the testkit's servers and the first call of this
 * class set it. Set it yourself if you use none of these, if a test cleans its own database before it calls this class,
 * or in a JVM that your test starts. Use {@code -Ddev.fanout.test=true} or Surefire's {@code systemPropertyVariables},
 * because Spring's property files do not set it.
 */
public final class Drained {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    static {
        TestProperty.setIfAbsent();
    }

    private Drained() {}

    /**
     * Waits until an engine is drained, and refreshes its search indexes. It does not wait for a queue's consumer, for
     * an instance that is catching up, or for the backfill and refreshes of documents.
     *
     * @param fanout the engine; all children that it declares are checked, on whichever node they run
     * @param timeout the maximum time to wait
     * @return the final status, in which every backlog is zero
     * @throws AssertionError if the timeout expires first; the message starts with the children that have a backlog and
     *     their causes, and ends with the last status
     */
    public static Status await(Fanout<?> fanout, Duration timeout) {
        AtomicReference<Status> last = new AtomicReference<>(EngineAccess.lag(fanout));
        try {
            Awaitility.await()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(POLL_INTERVAL)
                    .atMost(timeout)
                    .until(() -> {
                        Status now = EngineAccess.lag(fanout);
                        last.set(now);
                        return now.isDrained();
                    });
        } catch (ConditionTimeoutException timedOut) {
            Status status = Objects.requireNonNull(last.get());
            throw new AssertionError(
                    BacklogCauses.describe(fanout, status) + "\nnot drained after " + timeout + ": " + status,
                    timedOut);
        }
        SearchIndexes.refresh(fanout);
        return EngineAccess.withHealth(fanout, Objects.requireNonNull(last.get()));
    }

    /**
     * Resets fanout without a cleaner. Empty the application's tables first, or their documents are delivered again.
     *
     * @param fanout an engine on PostgreSQL
     * @param others the other engines on the same database and schema
     * @see #reset(Executable, Fanout, Fanout...)
     */
    public static void reset(Fanout<?> fanout, Fanout<?>... others) {
        reset(() -> {}, fanout, others);
    }

    /**
     * Deletes all of fanout's data between two tests. Stops deliveries and queue consumers, runs the cleaner, deletes the events,
     * entities, timers, queue items, failures and the record of published documents, and starts again what was running.
     *
     * <p>Afterwards no child or consumer receives an earlier event, versions start at 1, and every document is new. Streams,
     * children, queue instances and rate limits remain, but only declared instances survive a cleaner that empties fanout's
     * tables. A subscription receives a gap.
     *
     * @param cleaner empties the application's tables and stores while no handler runs; it may empty fanout's tables too
     * @param fanout an engine on PostgreSQL, whose role may truncate fanout's tables
     * @param others the other engines on the same database and schema
     * @throws IllegalArgumentException if an engine is not on PostgreSQL
     * @throws IllegalStateException if a node of another process is alive in the schema, a handler or an open transaction blocks
     *     the reset for 30 seconds, or the cleaner throws a checked exception
     */
    public static void reset(Executable cleaner, Fanout<?> fanout, Fanout<?>... others) {
        List<Fanout<?>> engines = new ArrayList<>(List.of(others));
        engines.addFirst(Objects.requireNonNull(fanout, "fanout"));
        EngineReset.run(Objects.requireNonNull(cleaner, "cleaner"), engines);
    }
}
