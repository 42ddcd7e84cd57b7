// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Prints the shell completion script. */
@Command(name = "completion", description = "Print a completion script for bash and zsh.")
final class CompletionCommand implements Action {

    @Override
    public Exit run(Session session) {
        String script = AutoComplete.bash("fanout", new CommandLine(new RootCommand()));
        session.output().document(Json.object("script", script), script);
        return Exit.OK;
    }
}
