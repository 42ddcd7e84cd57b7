// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Reports a restore, and lists the rebuilds that it requires. */
@Command(name = "restored", description = "Report a database restore that fanout cannot detect.")
final class RestoredCommand implements Action {

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        Children<?> children = session.fanout().children();
        confirmation.require(
                session,
                "fence all running workers, mark every handler with external data as needing a rebuild, and let"
                        + " this database take over its indexes and Redis keys from any other");
        session.fanout().restored();
        List<String> marked = children.list().stream()
                .filter(child -> child.needsRebuild() && child.state() != Children.State.DETACHED)
                .map(Children.Child::name)
                .toList();
        List<String> lines = new ArrayList<>();
        lines.add("Recorded the restore. "
                + (marked.isEmpty() ? "No handler needs a rebuild." : "Start the application, then run:"));
        marked.forEach(child -> lines.add("  " + session.command("rebuild", child)));
        if (!marked.isEmpty()) {
            lines.add("A handler without reset() cannot be rebuilt. After the other rebuilds, accept the rest with:");
            lines.add("  " + session.command("resolve needs_rebuild --all"));
        }
        return session.succeed(Json.object("needsRebuild", marked), lines);
    }
}
