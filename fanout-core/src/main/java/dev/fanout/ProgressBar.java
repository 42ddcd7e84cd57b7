// SPDX-License-Identifier: Apache-2.0
package dev.fanout;

import java.io.Console;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Draws a one-line progress bar with the counts, the rate and the remaining time. Without a terminal, as in a build or
 * a container, it prints a new line every two seconds instead. Thread-safe; use a bar for one operation at a time.
 */
public final class ProgressBar implements Consumer<Progress> {

    private static final int WIDTH = 30;
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(2);

    private final PrintStream out;
    private final boolean terminal;
    private Duration next = Duration.ZERO;
    private int printed;
    private boolean ended;

    ProgressBar(PrintStream out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /**
     * Creates a progress bar.
     *
     * @param out the terminal, such as {@link System#err}
     * @return the bar, not shown yet
     */
    public static ProgressBar on(PrintStream out) {
        boolean isTerminal = Optional.ofNullable(System.console())
                .filter(Console::isTerminal)
                .isPresent();
        return new ProgressBar(Objects.requireNonNull(out, "out"), isTerminal);
    }

    /**
     * Redraws the bar, and ends the line when the operation is over.
     *
     * @param progress the current progress
     */
    @Override
    public synchronized void accept(Progress progress) {
        if (ended && progress.over()) {
            return;
        }
        ended = progress.over();
        if (terminal) {
            draw(line(progress));
        } else if (ended || progress.elapsed().compareTo(next) >= 0) {
            out.println(line(progress));
            next = ended ? Duration.ZERO : progress.elapsed().plus(LOG_INTERVAL);
        }
        out.flush();
    }

    private void draw(String line) {
        out.print("\r" + line + " ".repeat(Math.max(0, printed - line.length())));
        printed = line.length();
        if (ended) {
            out.println();
            printed = 0;
        }
    }

    private static String line(Progress progress) {
        int full = (int) (progress.share() * WIDTH);
        String bar = "#".repeat(full) + ".".repeat(WIDTH - full);
        return String.format(Locale.ROOT, "[%s] %3.0f %% %s", bar, Math.floor(progress.share() * 100), progress);
    }
}
