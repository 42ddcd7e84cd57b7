// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.transaction;

import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;

/**
 * Shows handlers that may use Hibernate under the wrong tenant in the status, while this process runs. Such a handler may
 * also be correct, so the start is not refused. Starts a thread only if there is a warning. Thread-safe.
 */
public final class TenancyWarnings implements DisposableBean {

    private static final Logger LOG = LoggerFactory.getLogger(TenancyWarnings.class);
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final Duration VALIDITY = INTERVAL.multipliedBy(3);
    private static final int MAX_SUBJECT = 500;

    private final Set<Problem> problems = new HashSet<>();
    private final CompletableFuture<Fanout<?>> engine = new CompletableFuture<>();
    private final ScheduledExecutorService reporter = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "fanout-tenancy-warnings");
        thread.setDaemon(true);
        return thread;
    });

    /** Creates the reporter without an engine, because the engine's own start can add a warning. */
    public TenancyWarnings() {}

    /**
     * Starts reporting.
     *
     * @param fanout the engine whose status shows the warnings
     */
    public void reportTo(Fanout<?> fanout) {
        engine.complete(fanout);
    }

    /**
     * Logs a warning once, and keeps it in the status.
     *
     * @param subject the name of the bean or child
     * @param cause what can go wrong
     * @param remedy what ends the warning
     */
    @SuppressWarnings("FutureReturnValueIgnored") // report handles its failures
    public synchronized void add(String subject, String cause, String remedy) {
        String shortened = subject.substring(0, Math.min(subject.length(), MAX_SUBJECT));
        Problem problem = new Problem("hibernate_tenant", shortened, Severity.WARNING, cause, remedy);
        if (problems.add(problem)) {
            LOG.warn("{}. {}", FanoutException.oneLine(cause), remedy);
            engine.thenAccept(fanout -> reporter.scheduleWithFixedDelay(
                    () -> report(fanout, problem), 0, INTERVAL.toSeconds(), TimeUnit.SECONDS));
        }
    }

    private static void report(Fanout<?> fanout, Problem problem) {
        try {
            fanout.report(problem, VALIDITY);
        } catch (RuntimeException failure) {
            LOG.debug("the warning was not stored cause={}", FanoutException.oneLine(failure.getMessage()));
        }
    }

    @Override
    public void destroy() {
        reporter.shutdownNow();
    }
}
