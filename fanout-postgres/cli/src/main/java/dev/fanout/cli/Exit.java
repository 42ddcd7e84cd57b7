// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Status.Severity;
import java.util.stream.Stream;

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

    static Exit of(Severity severity) {
        return severity == Severity.ERROR ? CRITICAL : WARNING;
    }

    static Exit worst(Stream<Severity> severities) {
        return severities.max(Severity::compareTo).map(Exit::of).orElse(OK);
    }

    int code() {
        return code;
    }
}
