// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.schema;

import dev.fanout.postgres.internal.jdbc.SchemaName;
import dev.fanout.postgres.internal.jdbc.Statements;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Generates the install and upgrade scripts that a DBA runs instead of letting the library migrate. */
public final class DdlScript {

    /** How long an upgrade tries to get its locks. */
    static final Duration LOCK_PATIENCE = Duration.ofMinutes(10);

    /** How long one transaction of the library tries. A longer one would hold back vacuum. */
    private static final Duration ROUND = Duration.ofSeconds(15);

    /** At most 54 characters, because PostgreSQL truncates names to 63 and the longest suffix has 9. */
    private static final Pattern ROLE_PREFIX = Pattern.compile("(?!pg(_|$))[a-z_][a-z0-9_]{0,53}");

    /** Matches a grant on objects in the install script, up to its grantees. */
    private static final Pattern OBJECT_GRANT = Pattern.compile("(?m)^grant [^;$]+ on [^;]+?\\sto (?=\\$\\{roles})");

    private final List<Migration> all = Migration.all();
    private final SchemaName schema;
    private final Statements statements;

    public DdlScript(SchemaName schema) {
        this.schema = schema;
        this.statements = new Statements(schema);
    }

    /**
     * Returns the install script with roles named after the schema. It warns if another database uses those roles.
     *
     * @return SQL for psql, to be run in one transaction
     */
    public String text() {
        return install(schema.value());
    }

    /**
     * Returns the install script with roles that the caller names. It warns if another database uses those roles.
     *
     * @param rolePrefix the first part of the three role names
     * @return SQL for psql, to be run in one transaction
     * @throws IllegalArgumentException if the prefix does not give valid role names
     */
    public String text(String rolePrefix) {
        if (!ROLE_PREFIX.matcher(rolePrefix).matches()) {
            throw new IllegalArgumentException("invalid role prefix '" + rolePrefix
                    + "': use 1 to 54 lower-case letters, digits or '_', and don't start with a digit or 'pg_'");
        }
        return install(rolePrefix);
    }

    /**
     * Returns the script with the migrations that follow a version.
     *
     * @param fromVersion the version that the schema has
     * @return SQL for psql, to be run in one transaction
     * @throws IllegalArgumentException if this release has no such version
     */
    public String upgrade(int fromVersion) {
        String from = Integer.toString(fromVersion);
        List<String> versions = all.stream().map(Migration::version).toList();
        if (!versions.contains(from)) {
            throw new IllegalArgumentException("unknown schema version " + from + ": this release knows " + versions
                    + "; for a new schema use PostgresStore.script()");
        }
        return statements.text("script/upgrade-head.sql").replace("${from}", from)
                + online(versions.indexOf(from) + 1, LOCK_PATIENCE, "warning");
    }

    /**
     * Returns the migrations from an index on, for a schema that may be in use. The SQL fails with lock_not_available as
     * soon as it finds a long transaction in its way, so that the caller can log that and try again.
     */
    String upgradeRound(int from) {
        return online(from, ROUND, "exception");
    }

    private String online(int from, Duration patience, String blockerLevel) {
        MigrationLocks locks = MigrationLocks.of(
                new Definitions(Statements::raw).expand(Migration.rawText(all.subList(from, all.size()))));
        return statements
                .text("script/migrate-online.sql")
                .replace("${from}", Integer.toString(from))
                .replace("${altered}", locks.altered())
                .replace("${extended}", locks.extended())
                .replace("${patience}", Long.toString(patience.toSeconds()))
                .replace("${misowned}", KnownMigrations.misownedObjects(statements.get("schema/misowned-objects")))
                .replace("${level}", blockerLevel)
                .replace("${migrations}", migrations(from));
    }

    /** Returns the migrations from an index on, each followed by its history row, and then the definitions that they name. */
    String migrations(int from) {
        StringBuilder sql = new StringBuilder();
        for (int i = from; i < all.size(); i++) {
            sql.append('\n').append(all.get(i).sql(statements)).append('\n').append(historyRow(i + 1, all.get(i)));
        }
        return new Definitions(statements::text).expand(sql.toString())
                + statements.text("script/version-comment.sql").replace("${version}", Integer.toString(all.size()));
    }

    /** Returns the SQL that records the first migrations as applied. */
    String historyRows(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> historyRow(i + 1, all.get(i)))
                .collect(Collectors.joining());
    }

    /** Returns the SQL that creates the history table unless it exists. */
    String historyTable() {
        return statements.text("script/history.sql");
    }

    /** Returns the SQL that gives one role, named by a quoted identifier, the privileges of all roles of the install script. */
    String grantsTo(String role) {
        return OBJECT_GRANT
                .matcher(statements.text("script/grants.sql"))
                .results()
                .map(grant -> grant.group() + role + ";\n")
                .collect(Collectors.joining());
    }

    private String install(String rolePrefix) {
        return (statements.text("script/head.sql")
                        + historyTable()
                        + migrations(0)
                        + statements.text("script/grants.sql"))
                .replace("${roles}", rolePrefix);
    }

    private String historyRow(int rank, Migration migration) {
        return statements
                .text("script/history-row.sql")
                .replace("${rank}", Integer.toString(rank))
                .replace("${version}", rank <= Migrations.ALWAYS_REQUIRED ? "'" + migration.version() + "'" : "null")
                .replace("${description}", migration.description())
                .replace("${script}", migration.script())
                .replace("${checksum}", Integer.toString(migration.checksum()));
    }
}
