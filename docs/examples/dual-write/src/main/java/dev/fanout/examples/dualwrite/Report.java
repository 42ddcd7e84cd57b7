// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Formats the results as Markdown tables, aligned so that they are also readable in a terminal. */
final class Report {

    private Report() {}

    static String of(Plan plan, List<Result> results) {
        Result first = results.getFirst();
        return format(
                        "Seed %d, %,d writes per table, observed for %.0f s on %d processors with Java %d."
                                + " The fault rates are injected and are not field rates.\n\n",
                        plan.seed(),
                        first.writes(),
                        first.window() / 1e6,
                        Runtime.getRuntime().availableProcessors(),
                        Runtime.version().feature())
                + overloadWarning(results) + failures(plan, results)
                + "\nExposure is the average number of entities that are wrong without a signal."
                + " The model's prediction is in parentheses. Lag is the length of the differences below one second.\n\n"
                + exposure(plan, results);
    }

    private static String overloadWarning(List<Result> results) {
        boolean overloaded = results.stream()
                .flatMap(result -> result.divergences().stream())
                .anyMatch(divergence -> divergence.failure() == Failure.NONE);
        return overloaded
                ? "**The machine was overloaded: writes were late without an injected fault.** Counts and times are too high.\n\n"
                : "";
    }

    private static String failures(Plan plan, List<Result> results) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of(
                "Failure",
                "Approach",
                "Occurred",
                "Signal p50",
                "p99",
                "Never detected",
                "Wrong at the end",
                "Of those, undetected"));
        for (Failure failure : Failure.values()) {
            String label = failure.label;
            for (Approach approach : plan.approaches()) {
                Summary summary = Summary.of(results, approach, failure);
                if (failure == Failure.NONE && summary.occurred() == 0) {
                    continue;
                }
                rows.add(List.of(
                        label,
                        approach.label,
                        "" + summary.occurred(),
                        summary.delay(50),
                        summary.delay(99),
                        summary.occurred() == 0
                                ? "-"
                                : format("%.0f %%", 100.0 * summary.neverDetected() / summary.occurred()),
                        "" + summary.stillWrong(),
                        "" + summary.silent()));
                label = "";
            }
        }
        return table(rows);
    }

    private static String exposure(Plan plan, List<Result> results) {
        List<String> header = new ArrayList<>(List.of("Approach", "P(write fails)", "Mean time undetected"));
        plan.storeCounts().forEach(stores -> header.add(stores + (stores == 1 ? " store" : " stores")));
        header.addAll(List.of("Lag p50", "p99"));
        List<List<String>> rows = new ArrayList<>(List.of(header));
        for (Approach approach : plan.approaches()) {
            List<Result> own = of(approach, results);
            Result base = own.getFirst();
            List<String> row = new ArrayList<>(List.of(
                    approach.label,
                    format("%.1f %%", 100 * base.failureProbability()),
                    format("%.1f s", base.meanUndetected() / 1e6)));
            own.forEach(
                    result -> row.add(format("%.1f (%.1f)", result.exposure(), base.predictExposure(result.stores()))));
            List<Long> lags = own.stream()
                    .flatMap(result -> result.lags().stream())
                    .sorted()
                    .toList();
            for (int percent : List.of(50, 99)) {
                row.add(lags.isEmpty() ? "-" : format("%.0f ms", Summary.percentile(lags, percent) / 1e3));
            }
            rows.add(row);
        }
        return table(rows);
    }

    static List<Result> of(Approach approach, List<Result> results) {
        return results.stream().filter(result -> result.approach() == approach).toList();
    }

    private static String table(List<List<String>> rows) {
        int[] widths = new int[rows.getFirst().size()];
        rows.forEach(row ->
                Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).length())));
        List<List<String>> lines = new ArrayList<>(rows);
        lines.add(1, Arrays.stream(widths).mapToObj("-"::repeat).toList());
        return lines.stream()
                .map(row -> IntStream.range(0, widths.length)
                        .mapToObj(i ->
                                row.get(i) + " ".repeat(widths[i] - row.get(i).length()))
                        .collect(Collectors.joining(" | ", "| ", " |\n")))
                .collect(Collectors.joining());
    }

    @SuppressWarnings("AnnotateFormatMethod")
    static String format(String pattern, Object... values) {
        return String.format(Locale.ROOT, pattern, values);
    }
}
