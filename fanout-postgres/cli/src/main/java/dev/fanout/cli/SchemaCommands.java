// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.postgres.PostgresStore;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The commands that install and check the schema. */
final class SchemaCommands {

    private SchemaCommands() {}

    private static Exit current(Session session, String state) {
        return session.succeed(
                Json.object("schema", session.schema(), "current", true), "OK: " + session.target() + " " + state);
    }

    @Command(name = "migrate", description = "Create the schema, or upgrade it to this release.")
    static final class Migrate implements Action {
        @Override
        public Exit run(Session session) {
            session.migrate();
            return current(session, "is migrated to this release");
        }
    }

    @Command(name = "validate", description = "Check that the schema matches this release.")
    static final class Validate implements Action {
        @Override
        public Exit run(Session session) {
            session.fanout().children().list();
            return current(session, "matches this release");
        }
    }

    @Command(name = "schema", description = "Print the SQL that installs or upgrades the schema. Does not connect.")
    static final class Script implements Action {
        @Option(
                names = "--role-prefix",
                paramLabel = "PREFIX",
                description = "The prefix of the roles. Default: the schema's name.")
        @Nullable
        String rolePrefix;

        @Option(
                names = "--from-version",
                paramLabel = "N",
                description = "Print the upgrade from this version instead.")
        @Nullable
        Integer fromVersion;

        @Override
        public Exit run(Session session) {
            if (fromVersion != null && rolePrefix != null) {
                throw CommandFailure.usage("an upgrade keeps the existing roles", "Remove --role-prefix.");
            }
            String schema = session.schema();
            String sql = fromVersion != null
                    ? PostgresStore.upgradeScript(schema, fromVersion)
                    : rolePrefix != null ? PostgresStore.script(schema, rolePrefix) : PostgresStore.script(schema);
            session.output().document(Json.object("schema", schema, "sql", sql), sql);
            return Exit.OK;
        }
    }
}
