// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.internal.call.FanoutThread;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;

/**
 * Shows the starter's advice in the status while this process runs. It is for declarations that are probably wrong but
 * may be correct, and so are not refused. Starts a thread only if there is a warning. Thread-safe.
 */
public final class StatusWarnings implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(StatusWarnings.class);
    private static final Duration INTERVAL = Duration.ofSeconds(8);
    private static final Duration VALIDITY = INTERVAL.multipliedBy(3);
    private static final int MAX_SUBJECT = 500;

    private final Set<Problem> problems = new HashSet<>();
    private final CompletableFuture<Fanout<?>> engine = new CompletableFuture<>();
    private final ScheduledExecutorService reporter =
            Executors.newSingleThreadScheduledExecutor(FanoutThread.factory("fanout-status-warnings"));

    /** Creates the reporter without an engine, because the engine's own start can add a warning. */
    public StatusWarnings() {}

    /**
     * Starts reporting.
     *
     * @param fanout the engine whose status shows the warnings
     */
    public void reportTo(Fanout<?> fanout) {
        engine.complete(fanout);
    }

    /**
     * Keeps a warning in the status.
     *
     * @param kind the kind of problem
     * @param subject the name of the bean, child or documents
     * @param cause what can go wrong
     * @param remedy what ends the warning
     */
    public void addAdvice(String kind, String subject, String cause, String remedy) {
        String shortened = subject.substring(0, Math.min(subject.length(), MAX_SUBJECT));
        add(new Problem(kind, shortened, Severity.WARNING, cause, remedy), () -> true);
    }

    /** Keeps a warning in the status while its cause lasts. */
    @SuppressWarnings("FutureReturnValueIgnored") // report handles its failures
    public synchronized void add(Problem problem, BooleanSupplier lasts) {
        if (problems.add(problem)) {
            engine.thenAccept(fanout -> reporter.scheduleWithFixedDelay(
                    () -> report(fanout, problem, lasts), 0, INTERVAL.toSeconds(), TimeUnit.SECONDS));
        }
    }

    private static void report(Fanout<?> fanout, Problem problem, BooleanSupplier lasts) {
        try {
            if (lasts.getAsBoolean()) {
                fanout.report(problem, VALIDITY);
            }
        } catch (RuntimeException failure) {
            LOG.debug("the warning was not stored cause={}", FanoutException.oneLine(failure.getMessage()));
        }
    }

    @Override
    public void destroy() {
        reporter.shutdownNow();
    }
}
