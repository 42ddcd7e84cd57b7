// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.time.Duration;
import picocli.CommandLine.Option;

/** The options of a command whose operation continues on the application's nodes. */
final class WaitOptions {

    @Option(names = "--no-wait", description = "Return once the operation has started.")
    boolean skip;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            description = "Stop waiting after this time. The operation continues.")
    Duration timeout = Durations.UNLIMITED;

    /** Returns the exit code for an operation that is still running. */
    Exit unfinished() {
        return skip ? Exit.OK : Exit.STILL_RUNNING;
    }
}
