// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.LogManager;

/** The entry point of {@code fanout.jar}. Run it with {@code --help} to list the commands. */
public final class Main {

    private Main() {}

    /**
     * Runs one command and exits the JVM with the command's exit code.
     *
     * @param args the command and its arguments
     */
    public static void main(String[] args) {
        // The default streams use the locale's encoding, which turns non-ASCII text into '?' under LANG=C.
        PrintStream out = new PrintStream(new FileOutputStream(FileDescriptor.out), true, UTF_8);
        PrintStream err = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);
        System.setErr(err);
        List<String> arguments = List.of(args);
        Map<String, String> environment = System.getenv();
        configureLogging(arguments.contains("--verbose"));
        if (environment.containsKey("HOME") && !environment.containsKey("PGPASSFILE")) {
            // libpq looks for .pgpass in HOME. The driver looks in user.home, which ignores HOME.
            System.setProperty("user.home", environment.get("HOME"));
        }
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        System.exit(new Cli(new Terminal(out, err, in, isInteractive()), environment).run(arguments));
    }

    private static void configureLogging(boolean verbose) {
        // The driver logs through java.util.logging, and its warnings can quote connection settings.
        LogManager.getLogManager().reset();
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", verbose ? "info" : "off");
        // A migration names the sessions that it waits for.
        System.setProperty(
                "org.slf4j.simpleLogger.log.dev.fanout.postgres.internal.schema.Migrations", verbose ? "info" : "warn");
        // The console logs every write request.
        System.setProperty("org.slf4j.simpleLogger.log.dev.fanout.console", "info");
        System.setProperty("org.slf4j.simpleLogger.showDateTime", "true");
        System.setProperty("org.slf4j.simpleLogger.dateTimeFormat", "yyyy-MM-dd'T'HH:mm:ssXXX");
        System.setProperty("org.slf4j.simpleLogger.showThreadName", "false");
    }

    private static boolean isInteractive() {
        return Optional.ofNullable(System.console()).filter(Console::isTerminal).isPresent();
    }
}
