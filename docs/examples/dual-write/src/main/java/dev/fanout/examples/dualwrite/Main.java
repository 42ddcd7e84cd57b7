// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs the experiment, prints its tables and draws its chart. */
public final class Main {

    private Main() {}

    /**
     * Runs the experiment on temporary PostgreSQL and Redis servers.
     *
     * @param args the seed and the output directory
     * @throws Exception if a server or an application process fails
     */
    public static void main(String[] args) throws Exception {
        if (args.length != 2 || !args[0].matches("-?\\d{1,18}")) {
            exit("Usage: Main SEED OUTPUT_DIRECTORY. The seed is a whole number.");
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
