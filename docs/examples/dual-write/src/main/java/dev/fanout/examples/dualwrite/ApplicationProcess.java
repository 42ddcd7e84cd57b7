// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The experiment's handle on one {@link Application} process. */
final class ApplicationProcess implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Process process;
    private final Path log;
    private final Thread reader;
    private final Map<String, Semaphore> replies = Map.of(
            Application.READY, new Semaphore(0),
            Application.COMMITTED, new Semaphore(0),
            Application.SETTLED, new Semaphore(0));

    /** Starts a process, which exits when its standard input is closed. */
    ApplicationProcess(List<String> arguments, Path log, Consumer<Signal> signals) throws IOException {
        this.log = log;
        List<String> command = new ArrayList<>(Programs.ownSession());
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xmx192m",
                "-cp",
                System.getProperty("java.class.path"),
                Application.class.getName()));
        command.addAll(arguments);
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        reader = Threads.start(
                "application-output",
                () -> process.inputReader(UTF_8).lines().forEach(line -> {
                    Semaphore reply = replies.get(line);
                    if (reply != null) {
                        reply.release();
                    } else if (line.startsWith("signal ")) {
                        signals.accept(Signal.parse(line));
                    }
                }));
    }

    void send(String line) throws IOException {
        try {
            process.getOutputStream().write((line + "\n").getBytes(UTF_8));
            process.getOutputStream().flush();
        } catch (IOException ended) {
            throw new IOException("An application process has ended. See " + log, ended);
        }
    }

    void await(String reply, int times) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!Objects.requireNonNull(replies.get(reply)).tryAcquire(times, 100, TimeUnit.MILLISECONDS)) {
            if (!process.isAlive() || System.nanoTime() - deadline > 0) {
                throw new IllegalStateException("An application process did not report '" + reply + "'. See " + log);
            }
        }
    }

    /** Sends SIGKILL, and reads the rest of the output. */
    void kill() {
        // Process.destroyForcibly would also close the stream that may still hold signals.
        process.toHandle().destroyForcibly();
        process.onExit().join();
        try {
            reader.join();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        kill();
    }
}
