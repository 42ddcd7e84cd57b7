// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.Inspector;
import dev.fanout.LagLimits;
import dev.fanout.Settings;
import dev.fanout.StartRefusedException;
import dev.fanout.Work;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.MigrationMode;
import dev.fanout.postgres.PostgresStore;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.ds.PGSimpleDataSource;

/** Gives one command its output and its database. Connects on first use, and never starts the engine. */
final class Session implements AutoCloseable {

    /** The store's refusal of an old schema. Its remedy names Java methods, so this class replaces it. */
    private static final Pattern BEHIND = Pattern.compile("has (\\d+) of the (\\d+) migrations");

    private static final String LOCK_NOT_AVAILABLE = "55P03";

    private final RootCommand options;
    private final Map<String, String> environment;
    private final Output output;
    private final Secrets secrets;
    private @Nullable PGSimpleDataSource source;
    private @Nullable HikariDataSource pool;
    private @Nullable Fanout<Connection> fanout;

    Session(RootCommand options, Map<String, String> environment, Output output, Secrets secrets) {
        this.options = options;
        this.environment = environment;
        this.output = output;
        this.secrets = secrets;
    }

    Output output() {
        return output;
    }

    /** Prints a command's result, and returns the exit code of a success. */
    Exit succeed(Map<String, Object> json, String... lines) {
        return succeed(json, List.of(lines));
    }

    Exit succeed(Map<String, Object> json, List<String> lines) {
        output.result(json, lines);
        return Exit.OK;
    }

    String schema() {
        return options.schema;
    }

    Map<String, String> environment() {
        return environment;
    }

    /** Returns an unpooled data source, after one successful login. */
    PGSimpleDataSource dataSource() {
        if (source != null) {
            return source;
        }
        PGSimpleDataSource resolved = ConnectionSettings.resolve(options.url, environment());
        // Masking a password that is also a visible name would reveal it, and garble the message.
        List<@Nullable String> visible =
                Arrays.asList("fanout", schema(), resolved.getUser(), resolved.getDatabaseName());
        for (String password : new String[] {resolved.getPassword(), resolved.getSslPassword()}) {
            if (password != null && !visible.contains(password)) {
                secrets.add(password);
            }
        }
        // The engine would wait for an unreachable database. A command fails at once.
        try {
            logIn(resolved);
        } catch (SQLException e) {
            String reason = e.getCause() instanceof UnknownHostException ? "unknown host" : firstSentence(e);
            throw new CommandFailure(
                    Exit.UNREACHABLE, "cannot connect to " + describe(resolved) + ": " + reason, remedy(e), e);
        }
        source = resolved;
        return resolved;
    }

    /**
     * Tries each host alone after a failure, because the driver may have spent its timeout on a silent one. It then remembers
     * which hosts answer.
     */
    private void logIn(PGSimpleDataSource all) throws SQLException {
        try {
            all.getConnection().close();
        } catch (SQLException failure) {
            String[] hosts = all.getServerNames();
            for (int i = 0; hosts.length > 1 && i < hosts.length && "08001".equals(failure.getSQLState()); i++) {
                PGSimpleDataSource one = ConnectionSettings.resolve(options.url, environment());
                one.setServerNames(new String[] {hosts[i]});
                one.setPortNumbers(new int[] {all.getPortNumbers()[i]});
                try {
                    one.getConnection().close();
                    return;
                } catch (SQLException alsoThis) {
                    failure.addSuppressed(alsoThis);
                }
            }
            throw failure;
        }
    }

    private static String firstSentence(SQLException e) {
        String message = String.valueOf(e.getMessage()).split("\\. |\n", 2)[0];
        Throwable cause = e.getCause();
        return message.endsWith("failed.") && cause != null ? String.valueOf(cause.getMessage()) : message;
    }

    private static String remedy(SQLException e) {
        String state = String.valueOf(e.getSQLState());
        if (state.startsWith("28") || String.valueOf(e.getMessage()).contains("password")) {
            return "Check the user, and give the password in the URL, in PGPASSWORD or in ~/.pgpass.";
        }
        return state.equals("3D000")
                ? "Check the database's name in the URL or in PGDATABASE."
                : "Check the host, the port and the TLS settings, and that the server is running.";
    }

    /** Names the schema, the database and the server, for messages. */
    String target() {
        return "schema " + schema() + " of " + describe(dataSource());
    }

    private static String describe(PGSimpleDataSource source) {
        StringJoiner addresses = new StringJoiner(",");
        for (int i = 0; i < source.getServerNames().length; i++) {
            addresses.add(source.getServerNames()[i] + ":" + source.getPortNumbers()[i]);
        }
        return "database " + source.getDatabaseName() + " at " + addresses;
    }

    /** Returns an engine whose opening has checked the schema and written nothing. */
    Fanout<Connection> fanout() {
        return fanout(LagLimits.defaults());
    }

    /** As {@link #fanout()}. The limits apply only if this call opens the engine. */
    Fanout<Connection> fanout(LagLimits limits) {
        return fanout != null ? fanout : open(limits);
    }

    /** Runs work in a transaction, and reports a checked exception with the given message. */
    boolean inTransaction(String message, Work<Connection, Boolean> work) {
        try {
            return fanout().inTransaction(work);
        } catch (RuntimeException failure) {
            throw failure;
        } catch (Exception failure) {
            throw new FanoutException(message, failure);
        }
    }

    /** Creates or upgrades the schema. Opens the store without an engine, whose build() returns before a slow upgrade ends. */
    void migrate() {
        Declaration nothing = new Declaration(List.of(), List.of(), new LazyCodec(), Settings.defaults());
        try (PostgresStore store = store(builder -> builder.migration(MigrationMode.MIGRATE))) {
            try {
                Storage.of(store).lifecycle().open(nothing);
            } catch (StartRefusedException e) {
                if (!(e.getCause() instanceof SQLException sql && LOCK_NOT_AVAILABLE.equals(sql.getSQLState()))) {
                    throw e;
                }
                // An engine also makes two attempts to get the locks.
                Storage.of(store).lifecycle().open(nothing);
            }
        }
    }

    private PostgresStore store(UnaryOperator<PostgresStore.Builder> mode) {
        HikariDataSource connections = new HikariDataSource();
        pool = connections;
        PostgresStore.Builder store =
                mode.apply(PostgresStore.builder(connections).schema(schema()));
        connections.setDataSource(dataSource());
        connections.setPoolName("fanout-cli");
        connections.setMaximumPoolSize(4);
        connections.setMinimumIdle(0);
        connections.setConnectionTimeout(Math.max(10, dataSource().getLoginTimeout()) * 1000L);
        connections.setInitializationFailTimeout(-1);
        return store.direct(dataSource()).build();
    }

    private Fanout<Connection> open(LagLimits limits) {
        try {
            fanout = Fanout.builder(store(PostgresStore.Builder::administrative))
                    .codec(new LazyCodec())
                    .lagLimits(limits)
                    .build();
            return fanout;
        } catch (StartRefusedException e) {
            throw explain(e);
        }
    }

    private RuntimeException explain(StartRefusedException e) {
        Matcher behind = BEHIND.matcher(String.valueOf(e.getMessage()));
        if (!behind.find()) {
            return e;
        }
        if (behind.group(1).equals("0")) {
            return new CommandFailure(
                    Exit.FAILED,
                    "fanout is not installed in " + target(),
                    "Check the database and --schema. To install it there, run: " + command("migrate"),
                    e);
        }
        return new CommandFailure(
                Exit.FAILED,
                target() + " is at version " + behind.group(1) + ", and this release needs " + behind.group(2),
                "Use the jar of the application's release. If you are upgrading the application, run: "
                        + command("migrate"),
                e);
    }

    /** Returns the names of the children that are attached or paused. */
    List<String> attached() {
        return fanout().children().list().stream()
                .filter(child -> child.state() != Children.State.DETACHED)
                .map(Children.Child::name)
                .toList();
    }

    void requireAttached(String child) {
        if (!attached().contains(child)) {
            throw notAttached(child);
        }
    }

    Optional<Inspector.Child> child(String name) {
        return fanout().inspect().topology().children().stream()
                .filter(one -> one.stored().name().equals(name))
                .findFirst();
    }

    /** Returns a stored stream, or fails with the names of all. */
    Inspector.Stream stream(String name) {
        List<Inspector.Stream> streams = fanout().inspect().topology().streams();
        return CommandFailure.requireNamed(streams, Inspector.Stream::name, name, "there is no stream", "Streams");
    }

    boolean isQueue(String name) {
        return child(name).filter(one -> one.kind() == Inspector.Kind.QUEUE).isPresent();
    }

    CommandFailure notAttached(String child) {
        return CommandFailure.failed("no handler or queue '" + child + "' is attached", "Attached: " + attached());
    }

    /** Returns a command line to paste into a shell. It omits --url, which can hold the password. */
    String command(String commandAndOptions, String... arguments) {
        List<String> words = new ArrayList<>(List.of("fanout", commandAndOptions));
        if (!schema().equals(RootCommand.DEFAULT_SCHEMA)) {
            words.add("--schema=" + Text.shellWord(schema()));
        }
        if (Stream.of(arguments).anyMatch(argument -> argument.startsWith("-"))) {
            words.add("--");
        }
        Stream.of(arguments).map(Text::shellWord).forEach(words::add);
        return String.join(" ", words);
    }

    @Override
    public void close() {
        // An interrupt ends watch and tail. With the flag still set, HikariCP would leave its threads running.
        boolean interrupted = Thread.interrupted();
        if (fanout != null) {
            fanout.close(Duration.ofSeconds(1));
        }
        if (pool != null) {
            pool.close();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
