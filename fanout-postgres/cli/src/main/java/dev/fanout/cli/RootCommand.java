// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static picocli.CommandLine.ScopeType.INHERIT;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Lists the commands, and holds the options that all of them accept. */
@Command(
        name = "fanout",
        description = "Inspects and operates the fanout installation in a PostgreSQL database.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            StatusCommands.Once.class,
            StatusCommands.Watch.class,
            DoctorCommand.class,
            ResolveCommand.class,
            ParkedCommands.class,
            SettingsCommand.class,
            RetryCommand.class,
            ChildCommands.Pause.class,
            ChildCommands.Resume.class,
            ChildCommands.Delay.class,
            ChildCommands.Detach.class,
            RateCommands.class,
            RebuildCommand.class,
            QueueCommands.class,
            DocumentCommands.class,
            AuditCommands.class,
            TraceCommand.class,
            TailCommand.class,
            RepartitionCommand.class,
            HistoryPolicyCommand.class,
            TimersCommand.class,
            CancelTimerCommand.class,
            RunScheduleCommand.class,
            FindCommand.class,
            EraseCommand.class,
            RestoredCommand.class,
            UpgradedCommand.class,
            SchemaCommands.Migrate.class,
            SchemaCommands.Validate.class,
            SchemaCommands.Script.class,
            ConsoleCommand.class,
            CompletionCommand.class
        },
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:Success, or healthy",
            "1:Warning; with --strict, also advice",
            "2:Critical, such as a stuck handler",
            "3:The database is unreachable, or refuses the login",
            "4:The command failed or was refused",
            "5:A destructive command was not confirmed",
            "6:The wait timed out or is blocked; the operation continues",
            "64:Invalid arguments or connection settings"
        })
final class RootCommand {

    static final String DEFAULT_SCHEMA = "fanout";

    @Option(
            names = "--url",
            scope = INHERIT,
            paramLabel = "URL",
            description = "A postgres:// or JDBC URL. Default: DATABASE_URL, then PGHOST and the other PG* variables.")
    @Nullable
    String url;

    @Option(names = "--schema", scope = INHERIT, paramLabel = "NAME", description = "The schema. Default: fanout.")
    String schema = DEFAULT_SCHEMA;

    @Option(names = "--json", scope = INHERIT, description = "Print JSON.")
    boolean json;

    @Option(names = "--verbose", scope = INHERIT, description = "Print logs and stack traces to standard error.")
    boolean verbose;

    @Option(
            names = {"-h", "--help"},
            scope = INHERIT,
            usageHelp = true,
            description = "Print this help.")
    boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Print the version.")
    boolean version;
}
