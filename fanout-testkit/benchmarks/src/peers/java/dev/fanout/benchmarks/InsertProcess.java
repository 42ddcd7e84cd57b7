// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import dev.fanout.Fanout;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.modulith.events.ApplicationModuleListener;

/**
 * Runs {@link InsertApplication}s in a JVM of its own, which can load another build of fanout. A
 * request is a line with a handler class, a JDBC URL and a number of events, and its answer is the rate of that backlog.
 */
final class InsertProcess implements AutoCloseable {

    private static final Pattern MODULE = Pattern.compile(".*/(fanout-(?:core|postgres)(?:/.*)?/target)/.+");

    private final Process process;
    private final PrintStream requests;
    private final BufferedReader answers;

    InsertProcess(String classPath, Duration window, String... options) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Dlogging.level.root=warn",
                // A flight recording would announce itself on the standard output, which carries the answers.
                "-Xlog:jfr+startup=off"));
        command.addAll(List.of(options));
        command.addAll(List.of("-cp", classPath, InsertProcess.class.getName(), window.toString()));
        try {
            process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        requests = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
        answers = process.inputReader(StandardCharsets.UTF_8);
    }

    /** Returns the JVM options in {@code bench.transactions.options}, which are for the process with fanout's handler. */
    static String[] options() {
        String options = System.getProperty("bench.transactions.options", "").strip();
        return options.isEmpty() ? new String[0] : options.split(" +", -1);
    }

    private static String locationOf(Class<?> type) throws URISyntaxException {
        return Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI())
                .toString();
    }

    /** Returns this class path with the classes of a compiled checkout, or unchanged if {@code checkout} is blank. */
    static String classPath(String checkout) {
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

    /** Returns the rate of a backlog. With 0 events, it is sized to last for the window. */
    double rate(Class<?> handler, String url, long events) {
        return ask(handler.getName() + " " + url + " " + events);
    }

    void closeApplications() {
        ask("");
    }

    private double ask(String request) {
        requests.println(request);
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

    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        System.setOut(System.err);
        System.err.println(
                "# a process with " + locationOf(Fanout.class) + " and " + locationOf(ApplicationModuleListener.class));
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        Map<String, InsertApplication> applications = new HashMap<>();
        try {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.isEmpty()) {
                    applications.values().forEach(InsertApplication::close);
                    applications.clear();
                    out.println(0);
                    continue;
                }
                String[] request = line.split(" ", -1);
                Class<?> handler = Class.forName(request[0]);
                InsertApplication application = applications.computeIfAbsent(
                        request[1], url -> new InsertApplication(handler, new InsertWorkload(url, () -> 0)));
                long events = Long.parseLong(request[2]);
                out.println(events == 0 ? application.rate(Duration.parse(args[0])) : application.rate(events));
            }
        } finally {
            applications.values().forEach(InsertApplication::close);
        }
    }
}
