// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Fanout;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures shared transactions in a JVM of its own, which can load another build of fanout. The process answers each line,
 * a JDBC URL, with the rate of one backlog in that database.
 */
final class SharedTransactionsProcess implements AutoCloseable {

    private static final Pattern MODULE = Pattern.compile(".*/(fanout-(?:core|postgres)(?:/.*)?/target)/[^/]+");

    private final Process process;
    private final PrintStream requests;
    private final BufferedReader answers;

    /** Starts the process with the classes of a compiled checkout, or with this build's if {@code checkout} is blank. */
    SharedTransactionsProcess(String checkout, Duration window) {
        try {
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                            "-cp",
                            classPath(checkout),
                            SharedTransactionsProcess.class.getName(),
                            window.toString())
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        requests = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
        answers = process.inputReader(StandardCharsets.UTF_8);
    }

    private static String classPath(String checkout) {
        List<String> entries = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            Matcher module = MODULE.matcher(entry);
            if (checkout.isBlank() || !module.matches()) {
                entries.add(entry);
                continue;
            }
            Path classes = Path.of(checkout, module.group(1), "classes");
            if (!Files.isDirectory(classes)) {
                throw new IllegalArgumentException(classes + " does not exist; compile the checkout in bench.baseline");
            }
            entries.add(classes.toString());
        }
        return String.join(File.pathSeparator, entries);
    }

    double rate(String url) {
        requests.println(url);
        try {
            String answer = answers.readLine();
            if (answer == null) {
                throw new IllegalStateException("the process has failed; see its output above");
            }
            return Double.parseDouble(answer);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        requests.close();
        process.onExit().join();
    }

    public static void main(String[] args) throws IOException {
        System.err.println("# shared transactions of "
                + Fanout.class.getProtectionDomain().getCodeSource().getLocation());
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        String line = in.readLine();
        while (line != null) {
            String url = line;
            try (InsertApplication application =
                    new InsertApplication(InsertApplication.Shared.class, new InsertWorkload(url, () -> 0))) {
                for (; url.equals(line); line = in.readLine()) {
                    System.out.println(application.rate(Duration.parse(args[0])));
                }
            }
        }
    }
}
