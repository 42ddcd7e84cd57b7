// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import java.util.List;
import picocli.CommandLine.Option;

/** The {@code --yes} option of a destructive command. */
final class Confirmation {

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask for confirmation.")
    boolean yes;

    /**
     * States the effect and the database, and returns only if the operator agrees.
     *
     * @param effect completes the sentence "This will ..."
     */
    void require(Session session, String effect) {
        require(session, effect, List.of());
    }

    /** Also lists the messages of the failures that the command covers. */
    void require(Session session, String effect, List<String> messages) {
        Output output = session.output();
        output.note("In " + session.target() + ", this will " + effect + "."
                + (messages.isEmpty() ? "" : " It covers these messages:"));
        messages.forEach(message -> output.note("  " + message));
        if (yes) {
            return;
        }
        if (!output.canAsk()) {
            throw new CommandFailure(
                    Exit.NOT_CONFIRMED, "nothing was changed: without a terminal, confirm with --yes", "");
        }
        if (!output.ask("Continue? [y/N] ").matches("(?i)y|yes")) {
            throw new CommandFailure(Exit.NOT_CONFIRMED, "nothing was changed", "");
        }
    }
}
