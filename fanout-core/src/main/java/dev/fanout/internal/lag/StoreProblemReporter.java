// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.Projection;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.ForwardingWorker;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.topology.ProjectionCapabilities;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Copies {@link Projection#storeProblems()} to the status, between the steps of a partition's worker.
 *
 * <p>Every partition does this, because each node's projection knows only the faults that it has met. A report expires
 * unless it is repeated, so it ends with the last node that has the problem.
 */
public final class StoreProblemReporter extends ForwardingWorker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(StoreProblemReporter.class);
    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration RENEWAL = Duration.ofSeconds(10);

    private final String child;
    private final Projection projection;
    private final Lag distances;
    private final Platform platform;

    /** Repeats the reports while a slow delivery keeps this worker from doing so. */
    private final StallReporter standIn;

    private volatile Set<Problem> reported = Set.of();
    private volatile long checkAt;
    private long renewAt;
    private boolean failing;

    private StoreProblemReporter(
            Worker delivery, String child, Projection projection, Lag distances, Platform platform) {
        super(delivery);
        this.child = child;
        this.projection = projection;
        this.distances = distances;
        this.platform = platform;
        checkAt = platform.nanoTime();
        renewAt = checkAt;
        standIn = new StallReporter(
                distances,
                platform,
                () -> platform.nanoTime() - checkAt > INTERVAL.toNanos() ? List.copyOf(reported) : List.of());
    }

    /** Wraps the worker of a partition, if the child's declared projection overrides the method. */
    public static Worker wrap(
            Worker delivery, String child, @Nullable Projection declared, Lag distances, Platform platform) {
        return declared != null && ProjectionCapabilities.overrides(declared, "storeProblems")
                ? new StoreProblemReporter(delivery, child, declared, distances, platform)
                : delivery;
    }

    @Override
    public NextStep step() throws Exception {
        if (platform.nanoTime() - checkAt >= 0) {
            checkAt = platform.nanoTime() + INTERVAL.toNanos();
            report(read());
        }
        NextStep next = delivery.step();
        return next.orSooner(new NextStep(Math.max(0, checkAt - platform.nanoTime()), true));
    }

    @SuppressWarnings("MixedMutabilityReturnType") // callers only read
    private Set<Problem> read() {
        try {
            Set<Problem> problems = new LinkedHashSet<>(
                    projection.storeProblems().stream().map(this::withChild).toList());
            failing = false;
            return problems;
        } catch (Throwable failure) {
            if (!failing) {
                LOG.warn("{} cannot read the problems of its store", name(), failure);
            }
            failing = true;
            return reported;
        }
    }

    /** A sink does not know its child's name, which the command needs, and by which a rebuild resolves the report. */
    private Problem withChild(Problem problem) {
        return ProblemKind.of(problem.kind())
                .filter(ProblemKind.OF_INDEX::contains)
                .map(kind ->
                        kind.problem(child, problem.cause(), problem.remedy().replace("CHILD", child)))
                .orElse(problem);
    }

    private void report(Set<Problem> problems) {
        boolean renew = platform.nanoTime() - renewAt >= 0;
        // A changed problem is only replaced, so that no reader sees it end.
        for (Problem problem : reported) {
            if (problems.stream()
                    .noneMatch(other -> other.kind().equals(problem.kind())
                            && other.subject().equals(problem.subject()))) {
                distances.resolve(problem.kind(), problem.subject());
            }
        }
        for (Problem problem : problems) {
            if (renew || !reported.contains(problem)) {
                distances.report(problem, StallReporter.VALIDITY);
            }
        }
        reported = problems;
        if (!problems.isEmpty()) {
            standIn.start();
        }
        if (renew) {
            renewAt = platform.nanoTime() + RENEWAL.toNanos();
        }
    }

    @Override
    public void finish() {
        standIn.stop();
        delivery.finish();
    }
}
