// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.testkit.internal.Launcher;
import dev.fanout.testkit.internal.PostgresBinaries;
import dev.fanout.testkit.internal.PostgresProcess;
import dev.fanout.testkit.internal.PostgresSource;
import dev.fanout.testkit.internal.ScratchDirectory;
import dev.fanout.testkit.internal.SharedMemory;
import dev.fanout.testkit.internal.Signal;
import dev.fanout.testkit.internal.TestProperty;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A dedicated PostgreSQL server for tests, run from binaries in a Maven artifact. It needs no installation and works as
 * root or as an ordinary user.
 *
 * <p>The postmaster is a child process of this JVM, so {@link #kill()} sends a real SIGKILL and, on Linux, the server
 * exits even if this JVM is killed. It listens only on the loopback interface, on a free port that stays the same
 * across {@link #restart()}.
 *
 * <p>Any thread may call its methods, but not concurrently.
 */
public final class EmbeddedPostgres implements PostgresServer {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedPostgres.class);

    private final Launcher launcher;
    private final PostgresBinaries binaries;
    private final ScratchDirectory scratch;
    private final Map<String, String> settings;
    private final Thread atExit = new Thread(this::discard, "fanout-testkit-exit");
    private volatile boolean hookRemoved;
    private volatile int port;
    private volatile @Nullable PostgresProcess process;

    private EmbeddedPostgres(
            Launcher launcher, PostgresBinaries binaries, ScratchDirectory scratch, Map<String, String> settings) {
        this.launcher = launcher;
        this.binaries = binaries;
        this.scratch = scratch;
        this.settings = settings;
    }

    /**
     * Starts a fast, non-durable server, which may lose data in a crash.
     *
     * @return the server
     */
    public static EmbeddedPostgres start() {
        return builder().start();
    }

    /** {@return a builder for configuring a server} */
    public static Builder builder() {
        return new Builder();
    }

    @Override
    public String jdbcUrl(String database) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + database;
    }

    @Override
    public String user() {
        return PostgresBinaries.USER;
    }

    @Override
    public String password() {
        return "";
    }

    @Override
    public String maintenanceDatabase() {
        return "postgres";
    }

    /** {@return the listening port, which does not change on restart} */
    public int port() {
        return port;
    }

    /**
     * Returns the postmaster's process id.
     *
     * @return the process id
     * @throws IllegalStateException if the server is stopped
     */
    public long pid() {
        return running().pid();
    }

    /**
     * Returns whether the server is running, even if paused.
     *
     * @return false after {@link #kill()}, {@link #stop()} and {@link #close()}
     */
    public boolean isRunning() {
        PostgresProcess current = process;
        return current != null && current.isAlive();
    }

    /** {@return the most recent lines of the server log since the last start} */
    public String log() {
        PostgresProcess current = process;
        return current == null ? "" : current.log();
    }

    /** Kills the postmaster and backends with SIGKILL. Unacknowledged writes that were not yet on disk may be lost. */
    public void kill() {
        running().kill();
    }

    /** Performs a fast shutdown: closes connections, rolls back open transactions and flushes all data to disk. */
    public void stop() {
        running().shutDown(Signal.INT);
    }

    /**
     * Restarts the server with the same data and port, stopping it first if it is running. A killed server performs
     * crash recovery.
     *
     * @throws IllegalStateException if the server does not start; the message includes its log
     */
    public void restart() {
        if (isRunning()) {
            stop();
        }
        SharedMemory.awaitFree(data());
        process = launch(port);
    }

    /** Suspends all server processes with their connections open, to simulate a frozen machine. */
    public void pause() {
        running().signalAll(Signal.STOP);
    }

    /** Resumes a paused server. */
    public void resume() {
        running().signalAll(Signal.CONT);
    }

    /**
     * Suspends one backend, or the postmaster, with its connection open.
     *
     * @param pid the process id, as returned by {@code pg_backend_pid()}
     * @throws IllegalArgumentException if the process does not belong to this server
     */
    public void pause(long pid) {
        signal(pid, Signal.STOP);
    }

    /**
     * Resumes a paused backend or postmaster.
     *
     * @param pid the process id
     * @throws IllegalArgumentException if the process does not belong to this server
     */
    public void resume(long pid) {
        signal(pid, Signal.CONT);
    }

    /**
     * Keeps the server running while the JVM shuts down, for a caller whose own shutdown hook still needs it. That caller must
     * {@link #close()} it.
     */
    public void removeShutdownHook() {
        Runtime.getRuntime().removeShutdownHook(atExit);
        hookRemoved = true;
    }

    /** Performs an immediate shutdown and deletes the data. Idempotent. */
    @Override
    public void close() {
        try {
            if (!hookRemoved) {
                Runtime.getRuntime().removeShutdownHook(atExit);
            }
        } catch (IllegalStateException shuttingDown) {
            return;
        }
        discard();
    }

    @Override
    public String toString() {
        return "PostgreSQL embedded on port " + port;
    }

    private void open(boolean standby) {
        binaries.copyClusterTo(data(), standby);
        process = launchOnFreePort();
        Runtime.getRuntime().addShutdownHook(atExit);
    }

    private void discard() {
        PostgresProcess current = process;
        if (current != null) {
            current.shutDown(Signal.QUIT);
        }
        scratch.close();
    }

    private PostgresProcess launchOnFreePort() {
        for (int attempt = 1; ; attempt++) {
            port = Ports.free();
            try {
                return launch(port);
            } catch (IllegalStateException e) {
                // Another process may have taken the port before the server could bind it.
                if (attempt == 5 || Ports.isFree(port)) {
                    throw e;
                }
            }
        }
    }

    private PostgresProcess launch(int onPort) {
        long begin = System.nanoTime();
        PostgresCommand command = new PostgresCommand(binaries.program("postgres"), data(), onPort, settings);
        PostgresProcess launched = PostgresProcess.start(
                launcher.launching(command.arguments()), PostgresBinaries.environment(), Duration.ofMinutes(1));
        try {
            Databases.requireDataDirectory(this, data());
        } catch (RuntimeException e) {
            launched.kill();
            throw e;
        }
        LOG.info("PostgreSQL started for tests: port={} pid={} millis={}", onPort, launched.pid(), millisSince(begin));
        return launched;
    }

    private static long millisSince(long begin) {
        return Duration.ofNanos(System.nanoTime() - begin).toMillis();
    }

    private void signal(long pid, Signal signal) {
        if (!running().owns(pid)) {
            throw new IllegalArgumentException("Process " + pid + " is not one of " + this);
        }
        signal.sendTo(pid);
    }

    private PostgresProcess running() {
        PostgresProcess current = process;
        if (current == null || !current.isAlive()) {
            throw new IllegalStateException(this + " is not running; restart() starts it again.");
        }
        return current;
    }

    private Path data() {
        return scratch.path().resolve("data");
    }

    /** Configures and starts a server. Not thread-safe. */
    public static final class Builder {

        private final Map<String, String> settings = new LinkedHashMap<>(Map.of("max_connections", "200"));
        private Durability durability = Durability.NONE;
        private @Nullable Path directory;
        private @Nullable Path bin = PostgresSource.installedBinaries().orElse(null);
        private boolean standby;

        private Builder() {}

        /**
         * Makes the server flush commits to disk before acknowledging them, as in production. The data is then stored
         * in the user's cache directory, because the temporary directory may be in memory. Off by default.
         *
         * @return this builder
         */
        public Builder durable() {
            return durability(Durability.FULL);
        }

        /**
         * Sets a PostgreSQL setting, overriding any default of this class.
         *
         * @param name the setting's name, such as {@code wal_level}
         * @param value its value
         * @return this builder
         */
        public Builder set(String name, String value) {
            settings.put(Objects.requireNonNull(name, "name"), Objects.requireNonNull(value, "value"));
            return this;
        }

        /**
         * Sets the directory under which the data directory is created.
         *
         * @param parent a directory, created if it is missing
         * @return this builder
         */
        public Builder in(Path parent) {
            directory = Objects.requireNonNull(parent, "parent");
            return this;
        }

        /**
         * Runs the programs of an installed PostgreSQL instead of those on the class path, which are built without JIT.
         * The server still gets its own data directory and port. The default is the directory in the system property
         * {@code fanout.test.postgres.bin} or the environment variable {@code FANOUT_TEST_POSTGRES_BIN}, if either is set.
         *
         * @param bin the directory that contains {@code postgres} and {@code initdb}, such as {@code /usr/lib/postgresql/17/bin}
         * @return this builder
         */
        public Builder binaries(Path bin) {
            this.bin = Objects.requireNonNull(bin, "bin");
            return this;
        }

        /**
         * Makes the server a hot standby of another embedded server. It replays the primary's WAL from the beginning
         * and is read-only until {@code select pg_promote()} promotes it.
         *
         * @param primary the port of the primary, or of a proxy in front of it. The primary must still have all of its
         *     WAL, so it must have just started or have a large {@code wal_keep_size}
         * @return this builder
         */
        public Builder standbyOf(int primary) {
            standby = true;
            return set("primary_conninfo", "host=127.0.0.1 port=" + primary + " user=" + PostgresBinaries.USER);
        }

        /**
         * Starts the server.
         *
         * @return the server, ready for connections
         * @throws IllegalStateException if the server does not start; the message includes its log
         */
        public EmbeddedPostgres start() {
            TestProperty.setIfAbsent();
            Launcher launcher = Launcher.forPostgres();
            PostgresBinaries binaries =
                    bin == null ? PostgresBinaries.find(launcher) : PostgresBinaries.installed(bin, launcher);
            ScratchDirectory scratch = scratch(launcher);
            try {
                EmbeddedPostgres server = new EmbeddedPostgres(launcher, binaries, scratch, allSettings());
                server.open(standby);
                return server;
            } catch (RuntimeException e) {
                scratch.close();
                throw e;
            }
        }

        Builder durability(Durability chosen) {
            durability = chosen;
            return this;
        }

        private Map<String, String> allSettings() {
            Map<String, String> all = new LinkedHashMap<>(durability.settings());
            all.putAll(settings);
            return all;
        }

        private ScratchDirectory scratch(Launcher launcher) {
            if (directory != null) {
                return ScratchDirectory.in(directory);
            }
            return durability == Durability.FULL
                    ? ScratchDirectory.onDisk(launcher)
                    : ScratchDirectory.temporary(launcher);
        }
    }
}
