// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit;

import dev.fanout.Codec;
import dev.fanout.Settings;
import dev.fanout.internal.store.Declaration;
import dev.fanout.internal.store.Storage;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.internal.ThreadLeakDetector;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * JUnit 5 extension that gives each test class a fresh, migrated database on a real PostgreSQL server, and checks the
 * class for leaked connections and threads.
 *
 * <p>Most tests use {@link FanoutTest @FanoutTest}. To migrate another schema or use durable settings, register the
 * extension:
 *
 * <pre>{@code
 * @RegisterExtension
 * static final PostgresExtension POSTGRES = PostgresExtension.create()
 *         .migratedBy("shop", dataSource -> Flyway.configure().dataSource(dataSource).load().migrate());
 *
 * @Test
 * void an_order_is_found(TestDatabase database) { ... }
 * }</pre>
 *
 * <p>Test constructors and methods may take a {@link TestDatabase}, a {@link DataSource} or a {@link PostgresServer}.
 * The server starts on first use and is shared by the whole run; {@link PostgresServer} describes how it is selected.
 * The database is cloned from a template that is migrated once per run. The class's methods and nested classes share
 * it; {@link TestDatabase#reset()} replaces it with a fresh clone.
 *
 * <p>After the class and its {@code @AfterAll} methods finish, the extension waits up to two seconds, then fails the
 * class if a database connection is still open or a new thread is still alive. It closes pools from {@link
 * TestDatabase#pool} itself. The thread check covers non-daemon threads and daemon threads whose name starts with
 * {@code fanout}; it cannot distinguish the threads of classes that run in parallel.
 *
 * <p>Immutable; each configuration method returns a new extension.
 */
public final class PostgresExtension implements BeforeAllCallback, AfterAllCallback, ParameterResolver {

    private static final Namespace NAMESPACE = Namespace.create(PostgresExtension.class);
    private static final Duration GRACE = Duration.ofSeconds(2);

    private final Durability durability;
    private final String template;
    private final Consumer<? super DataSource> migration;

    /** Creates an extension with the schema of {@link PostgresStore}, as used by {@link FanoutTest}. */
    public PostgresExtension() {
        this(Durability.NONE, "fanout", PostgresExtension::migrate);
    }

    private static void migrate(DataSource dataSource) {
        try (PostgresStore store = PostgresStore.of(dataSource)) {
            Storage.of(store)
                    .lifecycle()
                    .open(new Declaration(List.of(), List.of(), Codec.defaultCodec(), Settings.defaults()));
        }
    }

    private PostgresExtension(Durability durability, String template, Consumer<? super DataSource> migration) {
        this.durability = durability;
        this.template = template;
        this.migration = migration;
    }

    /**
     * Creates an extension to register with {@code @RegisterExtension} in a static field.
     *
     * @return the same as {@link #PostgresExtension()}
     */
    public static PostgresExtension create() {
        return new PostgresExtension();
    }

    /**
     * Sets the migration that creates the schema.
     *
     * @param name the template's name; all classes in the run that use this name share the template created by the
     *     first
     * @param migrate migrates an empty database
     * @return a new extension
     */
    public PostgresExtension migratedBy(String name, Consumer<? super DataSource> migrate) {
        return new PostgresExtension(
                durability, Objects.requireNonNull(name, "name"), Objects.requireNonNull(migrate, "migrate"));
    }

    /**
     * Selects a server that flushes commits to disk before acknowledging them, as in production.
     *
     * @return a new extension
     */
    public PostgresExtension durable() {
        return new PostgresExtension(Durability.FULL, template, migration);
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        Store store = context.getStore(NAMESPACE);
        if (store.get(ClassScope.class, ClassScope.class) != null) {
            return;
        }
        TestDatabase database = template(context).newDatabase();
        store.put(ClassScope.class, new ClassScope(context.getUniqueId(), database, ThreadLeakDetector.begin()));
    }

    @Override
    public void afterAll(ExtensionContext context) {
        ClassScope scope = scope(context);
        if (scope.owner().equals(context.getUniqueId())) {
            scope.end();
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return List.of(TestDatabase.class, DataSource.class, PostgresServer.class)
                .contains(type(parameter));
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        TestDatabase database = scope(context).database();
        if (type(parameter) == TestDatabase.class) {
            return database;
        }
        return type(parameter) == DataSource.class ? database.dataSource() : database.server();
    }

    private static Class<?> type(ParameterContext parameter) {
        return parameter.getParameter().getType();
    }

    private static ClassScope scope(ExtensionContext context) {
        ClassScope scope = context.getStore(NAMESPACE).get(ClassScope.class, ClassScope.class);
        if (scope == null) {
            throw new IllegalStateException(
                    "A PostgresExtension field must be static, because the database is shared by the test class");
        }
        return scope;
    }

    // JUnit closes the root store's values in reverse order of creation, so templates close before their server.
    private DatabaseTemplate template(ExtensionContext context) {
        Store run = context.getRoot().getStore(NAMESPACE);
        PostgresServer server = run.getOrComputeIfAbsent(
                durability,
                wanted -> wanted == Durability.FULL ? PostgresServer.startDurable() : PostgresServer.start(),
                PostgresServer.class);
        return run.getOrComputeIfAbsent(
                new TemplateKey(durability, template), key -> server.template(migration), DatabaseTemplate.class);
    }

    private record TemplateKey(Durability durability, String name) {}

    private record ClassScope(String owner, TestDatabase database, ThreadLeakDetector threads) {

        void end() {
            database.disconnect();
            List<Backend> backends = Databases.backendsAfter(database.server(), database.name(), GRACE);
            List<Thread> leaked = threads.leftAfter(GRACE);
            database.close();
            if (!backends.isEmpty() || !leaked.isEmpty()) {
                throw new AssertionError(
                        "The test class left behind:\n" + describe(backends) + ThreadLeakDetector.describe(leaked));
            }
        }

        private static String describe(List<Backend> backends) {
            return backends.stream().map(each -> "connection " + each + "\n").collect(Collectors.joining());
        }
    }
}
