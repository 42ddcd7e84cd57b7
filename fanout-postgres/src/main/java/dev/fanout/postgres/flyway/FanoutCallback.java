// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.flyway;

import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.postgres.SqlFailedException;
import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.schema.HostedMigration;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.flywaydb.core.api.callback.Callback;
import org.flywaydb.core.api.callback.Context;
import org.flywaydb.core.api.callback.Event;
import org.jspecify.annotations.Nullable;

/**
 * Migrates fanout's schema whenever Flyway 11 or later runs {@code migrate}, on Flyway's connection. Immutable.
 *
 * <pre>{@code
 * Flyway.configure().dataSource(owner).callbacks(new FanoutCallback("fanout", application)).load().migrate();
 * }</pre>
 *
 * <p>Before the application's migrations, even if none is pending, the callback creates or upgrades the schema with the SQL,
 * locks and history of {@code fanout migrate}. After them, it grants the application's role the privileges to run fanout, so a
 * migration may create that role.
 *
 * <p>The application must declare {@code flyway-core} and {@code flyway-database-postgresql}. Flyway drops this callback if the
 * package {@code db.callback} holds another one. Move that class to another package, and pass both to {@code callbacks}.
 *
 * <p>In Spring Boot, set {@code fanout.migration=flyway}.
 */
// MUST be compiled against the newest Flyway, whose Callback is generic and needs the compiler's bridge methods.
public final class FanoutCallback implements Callback {

    private final @Nullable SchemaName schema;
    private final @Nullable DataSource application;
    private final Settings settings;
    private final List<StreamSpec> streams;

    /**
     * Creates a callback for Flyway's command line and build plugins. It reads two Flyway placeholders: {@code fanout_schema},
     * by default {@code fanout}, and {@code fanout_role}, the application's role. Without the latter, it grants nothing.
     */
    public FanoutCallback() {
        this(null, null, Settings.defaults(), List.of());
    }

    /**
     * Creates a callback for an application that runs Flyway itself.
     *
     * @param schema the name of fanout's schema
     * @param application the data source that fanout will run on, whose role receives the privileges
     * @throws IllegalArgumentException if the schema's name is not a plain lower-case name
     */
    public FanoutCallback(String schema, DataSource application) {
        this(
                new SchemaName(Objects.requireNonNull(schema, "schema")),
                Objects.requireNonNull(application, "application"),
                Settings.defaults(),
                List.of());
    }

    private FanoutCallback(
            @Nullable SchemaName schema,
            @Nullable DataSource application,
            Settings settings,
            List<StreamSpec> streams) {
        this.schema = schema;
        this.application = application;
        this.settings = settings;
        this.streams = streams;
    }

    /**
     * Returns a callback that also stores new streams and entity types, so that a migration can call {@code emit} for them.
     *
     * @param settings the engine's settings, which hold the default retention
     * @param streams the streams, exactly as the engine declares them
     * @return the new callback
     */
    public FanoutCallback streams(Settings settings, List<StreamSpec> streams) {
        return new FanoutCallback(
                schema, application, Objects.requireNonNull(settings, "settings"), List.copyOf(streams));
    }

    @Override
    public boolean supports(Event event, @Nullable Context context) {
        return event == Event.BEFORE_MIGRATE || event == Event.AFTER_MIGRATE;
    }

    /** Returns false, because an upgrade that waits for locks uses several transactions. */
    @Override
    public boolean canHandleInTransaction(Event event, Context context) {
        return false;
    }

    @Override
    public void handle(Event event, Context context) {
        Map<String, String> placeholders = context.getConfiguration().getPlaceholders();
        SchemaName name =
                schema != null ? schema : new SchemaName(placeholders.getOrDefault("fanout_schema", "fanout"));
        try (HostedMigration migration = new HostedMigration("Flyway", context.getConnection(), name)) {
            if (event == Event.BEFORE_MIGRATE) {
                migration.refuseSharedHistory(context.getConfiguration().getTable());
                migration.migrate(settings, streams);
            } else if (application == null) {
                String role = placeholders.getOrDefault("fanout_role", "");
                if (!role.isEmpty()) {
                    migration.grantTo(role);
                }
            } else if (!application.equals(context.getConfiguration().getDataSource())) {
                // With Flyway's own pool there is nothing to grant, and perhaps no free connection.
                migration.grantTo(migration.roleOf(application));
            }
        } catch (SQLException e) {
            throw new SqlFailedException("preparing schema " + name.value() + " for the application", e);
        }
    }

    @Override
    public String getCallbackName() {
        return "fanout";
    }
}
