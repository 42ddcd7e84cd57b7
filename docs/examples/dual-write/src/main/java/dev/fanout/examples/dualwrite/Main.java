// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs the experiment, prints its tables and draws its chart. */
public final class Main {

    private static final String BEGIN = "<!-- results: written by the experiment -->\n";
    private static final String END = "<!-- end of results -->";

    private Main() {}

    /**
     * Runs the experiment on temporary PostgreSQL and Redis servers.
     *
     * @param args the seed, the output directory, whether to update the manual, and the manual's directory
     * @throws Exception if a server or an application process fails
     */
    public static void main(String[] args) throws Exception {
        if (args.length != 4 || !args[0].matches("-?\\d{1,18}")) {
            exit("Usage: Main SEED OUTPUT_DIRECTORY true|false MANUAL_DIRECTORY. The seed is a whole number.");
        }
        if (!RedisServer.isInstalled()) {
            exit(RedisServer.MISSING);
        }
        Plan plan = Plan.full(Long.parseLong(args[0]));
        Path directory = Path.of(args[1]);
        System.out.println("Injecting faults for about four minutes. The applications log to " + directory);
        List<Result> results = Experiment.run(plan, directory);

        String tables = Report.of(plan, results);
        String chart = Chart.of(plan, results);
        System.out.println("\n" + tables);
        Files.writeString(directory.resolve("results.md"), tables);
        Files.write(directory.resolve("divergences.csv"), csv(results));
        System.out.println("The chart is " + Files.writeString(directory.resolve("dual-write.svg"), chart));
        if (Boolean.parseBoolean(args[2])) {
            Path page = Path.of(args[3], "examples", "dual-write", "README.md");
            Files.writeString(page, replaceResults(Files.readString(page), tables));
            Files.writeString(Path.of(args[3], "images", "dual-write.svg"), chart);
        }
    }

    static String replaceResults(String page, String tables) {
        int from = page.indexOf(BEGIN);
        int to = page.indexOf(END);
        if (from < 0 || to < from) {
            throw new IllegalStateException("The manual's page needs the lines " + BEGIN.strip() + " and " + END);
        }
        return page.substring(0, from) + BEGIN + "\n" + tables + "\n" + page.substring(to);
    }

    private static List<String> csv(List<Result> results) {
        List<String> lines =
                new ArrayList<>(List.of("approach,stores,failure,id,start_us,end_us,still_wrong,signal_us"));
        for (Result result : results) {
            for (Divergence divergence : result.divergences()) {
                lines.add(Report.format(
                        "%s,%d,%s,%s,%d,%d,%b,%s",
                        result.approach(),
                        result.stores(),
                        divergence.failure(),
                        divergence.id(),
                        divergence.start(),
                        divergence.end(),
                        divergence.stillWrong(),
                        divergence.detected().isPresent()
                                ? divergence.detected().getAsLong()
                                : ""));
            }
        }
        return lines;
    }

    private static void exit(String message) {
        System.err.println(message);
        System.exit(2);
    }
}
