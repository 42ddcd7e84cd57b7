// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import static dev.fanout.examples.dualwrite.Report.format;

import java.util.List;

/** Draws the results as SVG, which needs no fonts or display on the machine that runs the experiment. */
final class Chart {

    private static final String DETECTED = "#0072b2";
    private static final String HEALED = "#f0c05a";
    private static final String SILENT = "#c4390f";
    private static final String EXPOSURE = "#9aa5b1";
    private static final int WIDTH = 1_080;
    private static final int LEFT = 230;
    private static final int COLUMN = 212;
    private static final int ROW = 36;
    private static final List<Failure> FAILURES =
            List.of(Failure.KILL, Failure.INVERSION, Failure.DROPPED_REPLY, Failure.CUT);

    private final StringBuilder svg = new StringBuilder();
    private final Plan plan;
    private final List<Result> results;

    private Chart(Plan plan, List<Result> results) {
        this.plan = plan;
        this.results = results;
    }

    static String of(Plan plan, List<Result> results) {
        Chart chart = new Chart(plan, results);
        int panel = 90 + ROW * plan.approaches().size();
        chart.failures(30);
        chart.exposure(30 + panel);
        chart.text(16, 2 * panel + 20, "fill='#555'", "The fault rates are injected and are not field rates.");
        return format(
                "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %1$d %2$d' width='%1$d' height='%2$d'"
                        + " font-family='Helvetica, Arial, sans-serif' font-size='13'>\n"
                        + "<title>Divergences and exposure by approach</title>\n"
                        + "<rect width='100%%' height='100%%' fill='white'/>\n%3$s</svg>\n",
                WIDTH, 2 * panel + 36, chart.svg);
    }

    private void failures(int top) {
        heading(top, "Entries that were wrong for over a second: share by outcome");
        legend(LEFT, top + 22, DETECTED, "Detected");
        legend(LEFT + 100, top + 22, HEALED, "Never detected, right again later");
        legend(LEFT + 360, top + 22, SILENT, "Never detected, still wrong at the end");
        int length = COLUMN - 20;
        for (int column = 0; column < FAILURES.size(); column++) {
            int x = LEFT + column * COLUMN;
            text(x, top + 50, "font-weight='bold'", FAILURES.get(column).label);
            int y = top + 60;
            for (Approach approach : plan.approaches()) {
                Summary summary = Summary.of(results, approach, FAILURES.get(column));
                if (summary.occurred() == 0) {
                    text(x, y + 12, "fill='#555'", "none");
                } else {
                    double unit = (double) length / summary.occurred();
                    bar(x, y, length, SILENT);
                    bar(x, y, unit * (summary.occurred() - summary.silent()), HEALED);
                    bar(x, y, unit * summary.delays().size(), DETECTED);
                    String signal = summary.delays().isEmpty() ? "no signal" : "signal p50 " + summary.delay(50);
                    text(
                            x,
                            y + 26,
                            "font-size='11' fill='#333'",
                            format("%,d entries, %s", summary.occurred(), signal));
                }
                y += ROW;
            }
        }
    }

    private void exposure(int top) {
        heading(top, "Exposure: average number of entities that are wrong without a signal");
        legend(LEFT, top + 22, EXPOSURE, "Measured");
        mark(LEFT + 110, top + 10);
        text(LEFT + 118, top + 22, "", "Model, from the rates with one store");
        double largest = 1;
        for (Result result : results) {
            largest = Math.max(largest, Math.max(result.exposure(), predicted(result)));
        }
        int width = COLUMN * FAILURES.size() / plan.storeCounts().size();
        double unit = (width - 30) / largest;
        for (int column = 0; column < plan.storeCounts().size(); column++) {
            int x = LEFT + column * width;
            int stores = plan.storeCounts().get(column);
            text(x, top + 50, "font-weight='bold'", stores + (stores == 1 ? " store" : " stores"));
            int y = top + 60;
            for (Approach approach : plan.approaches()) {
                Result result = Report.of(approach, results).get(column);
                bar(x, y, unit * result.exposure(), EXPOSURE);
                mark(x + unit * predicted(result), y);
                text(
                        x,
                        y + 28,
                        "font-size='11' fill='#333'",
                        format("%.1f, model %.1f", result.exposure(), predicted(result)));
                y += ROW;
            }
        }
    }

    private double predicted(Result result) {
        return Report.of(result.approach(), results).getFirst().predictExposure(result.stores());
    }

    private void heading(int top, String title) {
        text(16, top, "font-size='16' font-weight='bold'", title);
        for (int row = 0; row < plan.approaches().size(); row++) {
            text(16, top + 72 + row * ROW, "", plan.approaches().get(row).label);
        }
    }

    private void legend(int x, int y, String color, String label) {
        bar(x, y - 12, 14, color);
        text(x + 20, y, "", label);
    }

    private void bar(double x, int y, double length, String color) {
        svg.append(format("<rect x='%.0f' y='%d' width='%.0f' height='14' fill='%s'/>\n", x, y, length, color));
    }

    private void mark(double x, int y) {
        svg.append(format("<path d='M%.0f %dv20' stroke='black' stroke-width='2'/>\n", x, y - 3));
    }

    private void text(double x, int y, String attributes, String text) {
        svg.append(format("<text x='%.0f' y='%d' %s>%s</text>\n", x, y, attributes, text));
    }
}
