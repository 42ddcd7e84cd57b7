// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.FanoutException;
import dev.fanout.Rate;
import dev.fanout.StoreUnavailableException;
import dev.fanout.UnknownChildException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Parses the arguments, runs the command, and turns every failure into a message and an exit code. */
record Cli(Terminal terminal, Map<String, String> environment) {

    int run(List<String> arguments) {
        RootCommand options = new RootCommand();
        Secrets secrets = new Secrets(arguments);
        Output output = new Output(terminal, options, secrets);
        try (Session session = new Session(options, environment, output, secrets)) {
            for (int i = 0; i < arguments.size(); i++) {
                CommandFailure.requireDecoded("argument " + (i + 1), arguments.get(i));
            }
            return execute(parser(options).parseArgs(arguments.toArray(String[]::new)), session)
                    .code();
        } catch (RuntimeException e) {
            CommandFailure failure = explain(e);
            output.note("fanout: " + failure.getMessage());
            if (!failure.remedy().isEmpty()) {
                output.note(failure.remedy());
            }
            // The message of a parser's exception quotes the arguments.
            if (options.verbose && !(e instanceof ParameterException)) {
                StringWriter trace = new StringWriter();
                e.printStackTrace(new PrintWriter(trace));
                trace.toString().lines().forEach(line -> output.note(line.replace("\t", "    ")));
            }
            return failure.exit().code();
        }
    }

    static CommandLine parser(RootCommand options) {
        return new CommandLine(options)
                .registerConverter(Duration.class, text -> Durations.parse(text, Duration.ofMillis(1)))
                .registerConverter(Rate.class, Cli::parseRate)
                // An id may start with '@' or '-'.
                .setExpandAtFiles(false)
                .setPosixClusteredShortOptionsAllowed(false);
    }

    private static Rate parseRate(String text) {
        try {
            return Rate.parse(text);
        } catch (IllegalArgumentException invalid) {
            throw new CommandLine.TypeConversionException(invalid.getMessage());
        }
    }

    private Exit execute(ParseResult parsed, Session session) {
        List<CommandLine> path = parsed.asCommandLineList();
        CommandLine command = path.getLast();
        if (parsed.isVersionHelpRequested()) {
            String version =
                    Objects.requireNonNullElse(Cli.class.getPackage().getImplementationVersion(), "unpackaged");
            return session.succeed(Json.object("version", version), "fanout " + version);
        }
        if (path.stream().anyMatch(CommandLine::isUsageHelpRequested)) {
            terminal.out().print(command.getUsageMessage(Ansi.OFF));
            return Exit.OK;
        }
        if (command.getCommand() instanceof Action action) {
            return action.run(session);
        }
        terminal.err().print(command.getUsageMessage(Ansi.OFF));
        return Exit.USAGE;
    }

    private static CommandFailure explain(RuntimeException e) {
        String message = String.valueOf(e.getMessage());
        return switch (e) {
            case CommandFailure failure -> failure;
            case UnmatchedArgumentException unmatched -> CommandFailure.usage(describe(unmatched), seeHelp(unmatched));
            case ParameterException invalid -> CommandFailure.usage(message, seeHelp(invalid));
            case StoreUnavailableException _ ->
                new CommandFailure(Exit.UNREACHABLE, message, "Repeat the command when the database is available.");
            case UnknownChildException _ ->
                CommandFailure.failed(message, "The status command lists the handlers and queues.");
            case FanoutException _, IllegalArgumentException _, IllegalStateException _ -> {
                boolean fromServer = e.getCause() instanceof SQLException;
                yield CommandFailure.failed(
                        message, fromServer ? "The doctor command checks the role and the server." : "");
            }
            default -> CommandFailure.failed(e.toString(), "Repeat the command with --verbose for the stack trace.");
        };
    }

    /** Quotes only the name of a command or a long option, because any other argument may be a password. */
    private static String describe(UnmatchedArgumentException e) {
        String first = e.getUnmatched().isEmpty() ? "" : e.getUnmatched().getFirst();
        String name = first.split("=", 2)[0];
        if (name.matches("--[a-z-]+")) {
            return "unknown option " + name;
        }
        if (first.startsWith("-")) {
            return "unknown option; if it is an id, put -- before the first argument that is not an option";
        }
        if (e.getCommandLine().getSubcommands().isEmpty()) {
            return "too many arguments";
        }
        List<String> similar = e.getSuggestions();
        return "unknown command" + (similar.isEmpty() ? "" : "; the closest is " + similar.getFirst());
    }

    private static String seeHelp(ParameterException e) {
        return "See: " + e.getCommandLine().getCommandSpec().qualifiedName() + " --help";
    }
}
