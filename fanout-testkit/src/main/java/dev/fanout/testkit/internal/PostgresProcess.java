// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.internal;

import java.io.BufferedReader;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * A running postmaster, as a child process of this JVM.
 *
 * <p>The thread that starts it also reads its log, and MUST live until the last writer of the log exits: the kernel
 * sends the parent-death signal when the starting <em>thread</em> ends, not the JVM. Readiness is detected from the
 * log, because a test connection could reach a different server.
 */
public final class PostgresProcess {

    private static final int LINES_KEPT = 200;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final CompletableFuture<Process> started = new CompletableFuture<>();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Deque<String> log = new ArrayDeque<>();

    private PostgresProcess() {}

    /**
     * Starts a postmaster and waits until it accepts connections.
     *
     * @throws IllegalStateException with the server's log, if it ends instead or takes longer than the limit
     */
    public static PostgresProcess start(List<String> command, Map<String, String> environment, Duration limit) {
        PostgresProcess process = new PostgresProcess();
        Thread thread = new Thread(() -> process.run(command, environment), "fanout-testkit-postgres");
        thread.setDaemon(true);
        thread.start();
        process.awaitReady(command, limit);
        return process;
    }

    /** Returns the postmaster's process id. */
    public long pid() {
        return process().pid();
    }

    /** Returns whether the postmaster is running. */
    public boolean isAlive() {
        return process().isAlive();
    }

    /** Returns whether a process is the postmaster or one of its children. */
    public boolean owns(long pid) {
        return members().anyMatch(member -> member.pid() == pid);
    }

    /** Kills the postmaster and its children with SIGKILL, as when a container is killed. */
    public void kill() {
        // Suspend the postmaster first so that it cannot fork after its children are listed. An orphan would hold the
        // shared memory and block a restart, indefinitely if it waits for a lock held by a killed process.
        signalIfAlive(process().toHandle(), Signal.STOP);
        members().toList().forEach(ProcessHandle::destroyForcibly);
        awaitEnd();
    }

    /** Sends a shutdown signal, and kills the server if it does not exit in time. */
    public void shutDown(Signal signal) {
        if (!isAlive()) {
            return;
        }
        signalAll(Signal.CONT);
        signal.sendTo(pid());
        try {
            awaitEnd();
        } catch (CompletionException survivors) {
            kill();
        }
    }

    /** Sends a signal to the postmaster and every child. */
    public void signalAll(Signal signal) {
        members().forEach(member -> signalIfAlive(member, signal));
    }

    /** Ignores a backend that has exited since it was listed. */
    private static void signalIfAlive(ProcessHandle member, Signal signal) {
        try {
            signal.sendTo(member.pid());
        } catch (IllegalStateException notSent) {
            if (member.isAlive()) {
                throw notSent;
            }
        }
    }

    /** Returns the most recent lines of the server log. */
    public String log() {
        synchronized (log) {
            return String.join("\n", log);
        }
    }

    private void run(List<String> command, Map<String, String> environment) {
        try {
            ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
            builder.environment().putAll(environment);
            Process process = builder.start();
            started.complete(process);
            try (BufferedReader lines = process.inputReader()) {
                lines.lines().forEach(this::recordLine);
            }
            ready.completeExceptionally(new IOException("The process exited with code " + process.waitFor()));
        } catch (IOException | RuntimeException | InterruptedException e) {
            started.completeExceptionally(e);
            ready.completeExceptionally(e);
        } finally {
            ended.complete(null);
        }
    }

    private void recordLine(String line) {
        synchronized (log) {
            log.addLast(line);
            if (log.size() > LINES_KEPT) {
                log.removeFirst();
            }
        }
        if (line.contains("ready to accept")) {
            ready.complete(null);
        }
    }

    private void awaitReady(List<String> command, Duration limit) {
        try {
            ready.get(limit.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException(failure(command, String.valueOf(e.getCause())), e.getCause());
        } catch (TimeoutException e) {
            kill();
            throw new IllegalStateException(failure(command, "The server was not ready after " + limit), e);
        } catch (InterruptedException e) {
            kill();
            Thread.currentThread().interrupt();
            throw new IllegalStateException(failure(command, "Interrupted"), e);
        }
    }

    private String failure(List<String> command, String reason) {
        return "PostgreSQL did not start: " + reason + "\ncommand: " + String.join(" ", command) + "\nlog:\n" + log();
    }

    private Stream<ProcessHandle> members() {
        return Stream.concat(Stream.of(process().toHandle()), process().children());
    }

    private Process process() {
        return started.join();
    }

    // The log reaches end of file when its last writer exits, including orphans.
    private void awaitEnd() {
        ended.copy().orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
    }
}
