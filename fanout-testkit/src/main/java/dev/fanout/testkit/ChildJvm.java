// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.internal.Launcher;
import dev.fanout.testkit.internal.LineProcess;
import dev.fanout.testkit.internal.Signal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Runs a main class from the test class path in a separate JVM, for tests that need a second process, such as crash
 * tests.
 *
 * <p>Communication is line-based: {@link #awaitLine} waits for the child's output, which includes standard error, and
 * {@link #send} writes to its standard input. The child is killed when this JVM shuts down normally, and on Linux also
 * when this JVM is killed. Thread-safe.
 */
public final class ChildJvm implements AutoCloseable {

    private final String name;
    private final LineProcess process;
    private final Thread atExit = new Thread(this::kill, "fanout-testkit-exit");

    private ChildJvm(String name, LineProcess process) {
        this.name = name;
        this.process = process;
    }

    /**
     * Creates a builder for a child JVM.
     *
     * @param main a class with a {@code main} method
     * @return a builder
     */
    public static Builder running(Class<?> main) {
        return new Builder(main.getName());
    }

    /** {@return the child's process id} */
    public long pid() {
        return process.pid();
    }

    /** {@return whether the process is alive, even if paused} */
    public boolean isAlive() {
        return process.isAlive();
    }

    /**
     * Waits for a matching line of output. The search starts after the previously awaited line.
     *
     * @param regex the pattern to find in a line
     * @param limit the maximum time to wait
     * @return the match, with its groups
     * @throws AssertionError if the child exits or the limit expires first; the message includes the child's output
     */
    public MatchResult awaitLine(String regex, Duration limit) {
        return process.awaitLine(Pattern.compile(regex), limit)
                .orElseThrow(() -> failure("printed no line matching '" + regex + "' within " + limit));
    }

    /**
     * Writes a line to the child's standard input.
     *
     * @param line the line, without a terminator
     */
    public void send(String line) {
        process.send(line);
    }

    /**
     * Sends SIGKILL and waits for the process to exit. Its shutdown hooks do not run and its buffers are not flushed.
     */
    public void kill() {
        process.kill();
    }

    /** Sends SIGTERM, which lets the child's shutdown hooks run. */
    public void terminate() {
        process.terminate();
    }

    /** Suspends the process with its connections open, to simulate a long GC pause or a frozen machine. */
    public void pause() {
        Signal.STOP.sendTo(pid());
    }

    /** Resumes a paused process. */
    public void resume() {
        Signal.CONT.sendTo(pid());
    }

    /**
     * Waits for the process to exit.
     *
     * @param limit the maximum time to wait
     * @return the exit code
     * @throws AssertionError if the limit expires first; the message includes the child's output
     */
    public int awaitExit(Duration limit) {
        return process.awaitExit(limit).orElseThrow(() -> failure("is still running after " + limit));
    }

    /** {@return the standard output and standard error received so far, interleaved} */
    public String output() {
        return process.output();
    }

    /** Kills the process if it is still running. */
    @Override
    public void close() {
        kill();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException shuttingDown) {
            return;
        }
        process.awaitEndOfOutput();
    }

    @Override
    public String toString() {
        return name + " (pid " + pid() + ")";
    }

    private AssertionError failure(String what) {
        String state = process.isOutputComplete() ? " and has ended" : "";
        return new AssertionError(this + " " + what + state + ". Its output:\n" + output());
    }

    /** Configures and starts a child JVM. Not thread-safe. */
    public static final class Builder {

        /** Halves startup time. The process is too short-lived to benefit from the C2 compiler. */
        private static final String ONE_COMPILER = "-XX:TieredStopAtLevel=1";

        private final String main;
        private final List<String> options = new ArrayList<>();
        private final List<String> arguments = new ArrayList<>();

        private Builder(String main) {
            this.main = main;
        }

        /**
         * Adds JVM options, such as {@code -Xmx128m}. By default the child uses only the C1 compiler, for fast startup;
         * {@code -XX:TieredStopAtLevel=4} restores Java's default.
         *
         * @param more the options
         * @return this builder
         */
        public Builder options(String... more) {
            options.addAll(List.of(more));
            return this;
        }

        /**
         * Sets a system property.
         *
         * @param property its name
         * @param value its value
         * @return this builder
         */
        public Builder property(String property, String value) {
            options.add("-D" + Objects.requireNonNull(property, "property") + "=" + value);
            return this;
        }

        /**
         * Adds arguments of the main class.
         *
         * @param more the arguments
         * @return this builder
         */
        public Builder arguments(String... more) {
            arguments.addAll(List.of(more));
            return this;
        }

        /**
         * Starts the JVM. This method may return before the main class is running.
         *
         * @return the JVM
         */
        public ChildJvm start() {
            ChildJvm child = new ChildJvm(main, LineProcess.start(command(), "fanout-testkit-child"));
            Runtime.getRuntime().addShutdownHook(child.atExit);
            return child;
        }

        private List<String> command() {
            List<String> command = new ArrayList<>(Launcher.tiedToParent());
            command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            command.add(ONE_COMPILER);
            command.addAll(List.of("-cp", System.getProperty("java.class.path"), "-Dfile.encoding=UTF-8"));
            command.addAll(options);
            command.add(main);
            command.addAll(arguments);
            return command;
        }
    }
}
