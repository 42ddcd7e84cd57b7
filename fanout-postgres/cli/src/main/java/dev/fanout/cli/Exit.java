// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.util.List;
import java.util.Locale;

/** The exit codes. The first four follow the convention of Nagios plugins. Scripts depend on the numbers. */
enum Exit {
    OK(0),
    WARNING(1),
    CRITICAL(2),
    UNREACHABLE(3),
    FAILED(4),
    NOT_CONFIRMED(5),
    STILL_RUNNING(6),
    USAGE(64);

    private final int code;

    Exit(int code) {
        this.code = code;
    }

    /** Returns the word for a severity. An error has the name that Nagios gives to its exit code. */
    static String label(Severity severity) {
        return switch (severity) {
            case ADVICE -> "advice";
            case WARNING -> "warning";
            case ERROR -> "critical";
        };
    }

    /** Returns the start of a problem's line. */
    static String headline(Severity severity) {
        return label(severity).toUpperCase(Locale.ROOT) + ": ";
    }

    /** Returns the exit code for the worst problem. Advice counts only if the check is strict. */
    static Exit worst(List<Problem> problems, boolean strict) {
        return problems.stream()
                .map(Problem::severity)
                .filter(severity -> strict || severity != Severity.ADVICE)
                .max(Severity::compareTo)
                .map(severity -> severity == Severity.ERROR ? CRITICAL : WARNING)
                .orElse(OK);
    }

    int code() {
        return code;
    }
}
