// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.NumberFormat;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Draws the group {@code consumers} as bar charts. It needs only the JDK: {@code java ConsumersChart.java figures.txt
 * chart.svg}. The image has its own background, so it is readable on light and dark pages.
 */
final class ConsumersChart {

    private record Row(String metric, String title) {}

    private record Series(String key, String label, String colour) {}

    private static final List<Row> ROWS = List.of(
            new Row("drain", "Drain of a backlog, events/s (higher is better)"),
            new Row("append", "Transactions/s on 8 threads (higher is better)"),
            new Row("delivered", "Events/s that the last consumer acknowledges meanwhile (higher is better)"),
            new Row("cpu", "Server CPU per event at up to 400/s, ms (lower is better)"),
            new Row("p50", "Commit to the last consumer at up to 400/s, p50 ms (lower is better)"));
    private static final List<Series> SERIES = List.of(
            new Series("fanout", "fanout", "#0969da"),
            new Series("linger", "fanout, 50 ms linger", "#6cb6ff"),
            new Series("debezium", "Debezium", "#8c959f"),
            new Series("axon", "Axon, pooled", "#8c959f"),
            new Series("axontracking", "Axon, tracking", "#8c959f"),
            new Series("modulith", "Modulith", "#8c959f"));
    private static final int MARGIN = 16;
    private static final int LABEL_WIDTH = 160;
    private static final int COLUMN_WIDTH = 210;
    private static final int LONGEST_BAR = 145;
    private static final int LINE_HEIGHT = 19;

    private final Map<String, Double> figures = new HashMap<>();
    private final List<Integer> counts;
    private final StringBuilder shapes = new StringBuilder();
    private int y = 8;

    private ConsumersChart(List<String> lines) {
        lines.stream()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split(" ", -1))
                .forEach(words -> figures.put(words[0], Double.valueOf(words[1])));
        counts = figures.keySet().stream()
                .filter(name -> name.startsWith("consumers."))
                .map(name -> Integer.valueOf(name.split("\\.", -1)[1]))
                .distinct()
                .sorted()
                .toList();
        if (counts.isEmpty()) {
            throw new IllegalArgumentException("the file has no figures of the group consumers");
        }
    }

    public static void main(String[] args) throws IOException {
        if (args.length != 2) {
            throw new IllegalArgumentException("usage: java ConsumersChart.java figures.txt chart.svg");
        }
        Files.writeString(Path.of(args[1]), new ConsumersChart(Files.readAllLines(Path.of(args[0]))).svg());
    }

    private String svg() {
        ROWS.forEach(this::draw);
        int width = LABEL_WIDTH + counts.size() * COLUMN_WIDTH;
        return """
                <svg xmlns="http://www.w3.org/2000/svg" width="%1$s" height="%2$s" viewBox="0 0 %1$s %2$s"
                     font-family="sans-serif" font-size="13" fill="#1f2328" role="img">
                <title>fanout and its peers by the number of consumers</title>
                <rect width="%1$s" height="%2$s" rx="8" fill="#fff"/>
                %3$s</svg>
                """.formatted(width, y, shapes);
    }

    /** Draws one metric. All of its bars share a linear scale. */
    private void draw(Row row) {
        List<Series> measured = SERIES.stream()
                .filter(series -> !row.metric().equals("drain") || !series.key().equals("linger"))
                .toList();
        double largest = measured.stream()
                .flatMap(series -> counts.stream().map(count -> value(count, row, series)))
                .reduce(0.0, Math::max);
        y += LINE_HEIGHT;
        text(MARGIN, "<tspan font-weight=\"bold\">" + row.title() + "</tspan>");
        y += LINE_HEIGHT;
        counts.forEach(count -> text(left(count), count + (count == 1 ? " consumer" : " consumers")));
        for (Series series : measured) {
            y += LINE_HEIGHT;
            text(MARGIN, series.label());
            counts.forEach(count -> bar(left(count), value(count, row, series), largest, series.colour()));
        }
        y += MARGIN;
    }

    private double value(int count, Row row, Series series) {
        String name = "consumers." + count + "." + row.metric() + "." + series.key();
        Double value = figures.get(name);
        if (value == null || !Double.isFinite(value)) {
            throw new IllegalArgumentException(
                    name + " is missing: run the whole group consumers with -Ppeers on Linux");
        }
        return value;
    }

    private int left(int count) {
        return LABEL_WIDTH + counts.indexOf(count) * COLUMN_WIDTH;
    }

    private void bar(int x, double value, double largest, String colour) {
        long width = Math.max(1, Math.round(LONGEST_BAR * value / largest));
        shapes.append("<rect x=\"%s\" y=\"%s\" width=\"%s\" height=\"14\" fill=\"%s\"/>\n"
                .formatted(x, y - 12, width, colour));
        BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(value < 100 ? 2 : 3));
        text(x + width + 5, NumberFormat.getInstance(Locale.US).format(rounded));
    }

    private void text(long x, String content) {
        shapes.append("<text x=\"%s\" y=\"%s\">%s</text>\n".formatted(x, y, content));
    }
}
