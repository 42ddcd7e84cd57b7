// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.ClosedException;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.runtime.SanitizingLogger;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Logs one line when a problem starts, changes its severity or ends. Every node logs all problems, because a stalled node
 * cannot log its own. Runs on the lag monitor's worker, and reuses the status that it has read.
 */
public final class ProblemLogger {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ProblemLogger.class);

    /** Bounds the queries where short lag limits make the monitor poll often. */
    private static final long MIN_INTERVAL = Duration.ofSeconds(1).toNanos();

    /**
     * These wait for one lease. Nodes are briefly absent at a start, a restart and the end of an outage, and a switchover marks
     * children until their nodes have proved that it lost nothing.
     */
    private static final Set<String> OFTEN_BRIEF = Set.of(
            ProblemKind.NO_NODES.id(),
            ProblemKind.DEAD_NODE.id(),
            ProblemKind.UNOWNED.id(),
            ProblemKind.NEEDS_REBUILD.id());

    /** The causes of these can quote the application's rows, which MUST NOT reach the log. */
    private static final Set<String> QUOTING_ROWS = Set.of(
            ProblemKind.AUDIT_FAILING.id(), ProblemKind.AUDIT_REPAIR_REFUSED.id(),
            ProblemKind.DOCUMENT_REFRESH.id(), ProblemKind.DOCUMENT_SWEEP.id());

    private record Key(String kind, String subject) {}

    private final Engine<?> engine;
    private final Map<Key, Severity> logged = new LinkedHashMap<>();
    private final Map<Key, Long> firstSeen = new HashMap<>();
    private long checkedAt;
    private int restarts;

    public ProblemLogger(Engine<?> engine) {
        this.engine = engine;
        this.checkedAt = engine.store().platform().nanoTime();
    }

    /** Finds the problems of a status, and logs how they differ from the previous ones. */
    public void update(Status status) {
        long now = engine.store().platform().nanoTime();
        if (now - checkedAt < MIN_INTERVAL) {
            return;
        }
        checkedAt = now;
        if (restarts != engine.restarts()) {
            // The time for which the node was stopped confirms nothing.
            restarts = engine.restarts();
            firstSeen.clear();
        }
        Map<Key, Problem> current = new LinkedHashMap<>();
        try {
            for (Problem problem : new DefaultInspector(engine).problems(status)) {
                current.putIfAbsent(new Key(problem.kind(), problem.subject()), problem);
            }
        } catch (ClosedException closing) {
            return;
        }
        logged.keySet().stream()
                .filter(key -> !current.containsKey(key))
                .forEach(key -> LOG.info("problem ended kind={} subject={}", key.kind(), key.subject()));
        logged.keySet().retainAll(current.keySet());
        firstSeen.keySet().retainAll(current.keySet());
        current.forEach((key, problem) -> {
            if (isConfirmed(key, now)) {
                logIfChanged(key, problem);
            }
        });
    }

    private boolean isConfirmed(Key key, long now) {
        return !OFTEN_BRIEF.contains(key.kind())
                || now - firstSeen.computeIfAbsent(key, first -> now)
                        >= engine.engineConfig().settings().leaseLength().toNanos();
    }

    private void logIfChanged(Key key, Problem problem) {
        Severity before = logged.put(key, problem.severity());
        if (before != problem.severity()) {
            log(
                    problem.severity(),
                    "problem {} kind={} subject={} summary={} remedy={} cause={}",
                    before == null ? "started" : "changed",
                    key.kind(),
                    key.subject(),
                    problem.summary(),
                    problem.remedy(),
                    QUOTING_ROWS.contains(key.kind()) ? "see `fanout status`" : problem.cause());
        }
    }

    private static void log(Severity severity, String format, Object... arguments) {
        switch (severity) {
            case ERROR -> LOG.error(format, arguments);
            case WARNING -> LOG.warn(format, arguments);
            case ADVICE -> LOG.info(format, arguments);
        }
    }
}
