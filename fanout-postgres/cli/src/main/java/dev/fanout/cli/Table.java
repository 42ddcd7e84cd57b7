// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Aligns rows in columns. Numbers are aligned to the right, and columns without any text are left out. */
final class Table {

    /** A longer cell pushes the rest of its own row aside, and does not widen the column. */
    private static final int MAX_WIDTH = 60;

    private final List<List<String>> rows = new ArrayList<>();
    private final boolean[] numeric;

    Table(String... headings) {
        rows.add(List.of(headings));
        numeric = new boolean[headings.length];
    }

    void add(Object... cells) {
        for (int i = 0; i < cells.length; i++) {
            numeric[i] |= cells[i] instanceof Number || cells[i] instanceof Duration;
        }
        rows.add(Stream.of(cells).map(cell -> Text.escape(format(cell))).toList());
    }

    static String format(Object cell) {
        return switch (cell) {
            case Duration duration -> Units.duration(duration);
            case Instant instant -> Text.time(instant);
            case Enum<?> constant -> Text.label(constant);
            default -> cell.toString();
        };
    }

    /** Returns a modifiable list of the lines, or of the given text if there are no rows. */
    List<String> linesOr(String empty) {
        if (rows.size() == 1) {
            return new ArrayList<>(List.of(empty));
        }
        List<StringBuilder> lines =
                rows.stream().map(row -> new StringBuilder()).toList();
        for (int column = 0; column < numeric.length; column++) {
            append(column, lines);
        }
        return new ArrayList<>(
                lines.stream().map(line -> line.toString().stripTrailing()).toList());
    }

    private void append(int column, List<StringBuilder> lines) {
        List<String> cells = rows.stream().map(row -> row.get(column)).toList();
        if (cells.stream().skip(1).allMatch(String::isEmpty)) {
            return;
        }
        int width =
                Math.min(MAX_WIDTH, cells.stream().mapToInt(Table::width).max().orElse(0));
        for (int i = 0; i < cells.size(); i++) {
            String cell = cells.get(i);
            String padding = " ".repeat(Math.max(0, width - width(cell)));
            lines.get(i)
                    .append(numeric[column] ? padding + cell : cell + padding)
                    .append("  ");
        }
    }

    /** Estimates the terminal columns: none for a combining mark, two for East Asian characters and emoji. */
    private static int width(String cell) {
        return cell.codePoints()
                .map(point -> Character.getType(point) == Character.NON_SPACING_MARK ? 0 : isWide(point) ? 2 : 1)
                .sum();
    }

    private static boolean isWide(int point) {
        return (point >= 0x2E80 && point <= 0xD7A3) || (point >= 0xFF01 && point <= 0xFF60) || point >= 0x1F300;
    }
}
