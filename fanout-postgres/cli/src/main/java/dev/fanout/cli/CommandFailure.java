// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import org.jspecify.annotations.Nullable;

/** Ends a command with an exit code, and a message that gives the cause and the remedy. */
final class CommandFailure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Exit exit;
    private final String remedy;

    CommandFailure(Exit exit, String problem, String remedy) {
        this(exit, problem, remedy, null);
    }

    CommandFailure(Exit exit, String problem, String remedy, @Nullable Throwable cause) {
        super(problem, cause);
        this.exit = exit;
        this.remedy = remedy;
    }

    static CommandFailure usage(String problem, String remedy) {
        return new CommandFailure(Exit.USAGE, problem, remedy);
    }

    Exit exit() {
        return exit;
    }

    /** Returns the remedy, or an empty string if the message includes it. */
    String remedy() {
        return remedy;
    }
}
