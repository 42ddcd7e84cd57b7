// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.console.Console;
import dev.fanout.console.ConsoleServer;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Serves the web console until the process ends. */
@Command(
        name = "console",
        description = "Serve the web console on 127.0.0.1 until Ctrl-C.",
        footer = "%nThe login token is FANOUT_CONSOLE_TOKEN, or else a random one.")
final class ConsoleCommand implements Action {

    @Option(names = "--port", paramLabel = "PORT", description = "The port. Default: any free port.")
    int port;

    @Option(names = "--writable", description = "Allow changes, such as requeue and rebuild.")
    boolean writable;

    @Option(names = "--show-payloads", description = "Show event payloads.")
    boolean showPayloads;

    @Override
    public Exit run(Session session) {
        Console console = Console.builder(session.fanout())
                .writable(writable)
                .showPayloads(showPayloads)
                .build();
        String token = session.environment().get("FANOUT_CONSOLE_TOKEN");
        CommandFailure.requireDecoded("FANOUT_CONSOLE_TOKEN", token);
        try (ConsoleServer server = ConsoleServer.start(console, port, token)) {
            // A configured token outlives the process, so it must not reach a service's log.
            URI login = token == null ? server.loginUri() : server.loginUri().resolve("login?token=TOKEN");
            session.output()
                    .result(
                            Json.object(
                                    "url",
                                    login,
                                    "port",
                                    server.port(),
                                    "writable",
                                    writable,
                                    "showPayloads",
                                    showPayloads),
                            "The " + (writable ? "writable" : "read-only") + " console runs until Ctrl-C. Open:",
                            login + (token == null ? "" : " (replace TOKEN with the value of FANOUT_CONSOLE_TOKEN)"));
            while (Durations.pause(Durations.UNLIMITED)) {
                // The server's own threads handle the requests.
            }
            // Closing waits for those threads, and would not wait with the flag set.
            Thread.interrupted();
            return Exit.OK;
        } catch (UncheckedIOException e) {
            throw new CommandFailure(Exit.FAILED, Objects.requireNonNullElse(e.getMessage(), "cannot listen"), "", e);
        }
    }
}
