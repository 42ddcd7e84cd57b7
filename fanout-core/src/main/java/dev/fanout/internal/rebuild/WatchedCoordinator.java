// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Rebuild.State;
import dev.fanout.Status.Problem;
import dev.fanout.internal.lag.StallReporter;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.ForwardingWorker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reports a coordinator whose steps fail or hang while it compares or drops a generation. No event waits in those
 * states, so the lag does not show it.
 */
final class WatchedCoordinator extends ForwardingWorker {
    private static final Duration STALLED_AFTER = Duration.ofMinutes(1);
    private static final String NO_RETURN = "a call has not returned";

    private final Rebuilding rebuild;
    private final Platform platform;
    private final StallReporter reporter;
    private volatile @Nullable Unfinished unfinished;

    /** The steps since the last one that succeeded. */
    private record Unfinished(long since, String cause) {}

    private WatchedCoordinator(Worker coordinator, Rebuilding rebuild, Storage<?> store) {
        super(coordinator);
        this.rebuild = rebuild;
        this.platform = store.platform();
        this.reporter = new StallReporter(store, this::problem);
    }

    static Worker wrap(Worker coordinator, Rebuilding rebuild, Storage<?> store) {
        return rebuild.state() == State.COMPARING || rebuild.state() == State.DROPPING
                ? new WatchedCoordinator(coordinator, rebuild, store)
                : coordinator;
    }

    @Override
    public NextStep step() throws Exception {
        reporter.start();
        Unfinished current = Objects.requireNonNullElse(unfinished, new Unfinished(platform.nanoTime(), NO_RETURN));
        unfinished = current;
        try {
            NextStep next = delivery.step();
            unfinished = null;
            return next;
        } catch (Throwable failure) {
            // Only the class: erasure does not clear a reported problem, and the message may quote stored data.
            unfinished = new Unfinished(
                    current.since(), "it fails with " + failure.getClass().getName());
            throw failure;
        }
    }

    private Optional<Problem> problem() {
        String activity = rebuild.state() == State.COMPARING ? "comparing" : "dropping";
        return Optional.ofNullable(unfinished)
                .filter(steps -> platform.nanoTime() - steps.since() >= STALLED_AFTER.toNanos())
                .map(steps -> ProblemKind.REBUILD_STALLED.problem(
                        rebuild.child(),
                        activity + " generation " + rebuild.generation() + " makes no progress: " + steps.cause(),
                        "See the logs or the thread dump of the node that owns " + name() + ". The rebuild retries."));
    }

    @Override
    public void finish() {
        reporter.stop();
        super.finish();
    }
}
