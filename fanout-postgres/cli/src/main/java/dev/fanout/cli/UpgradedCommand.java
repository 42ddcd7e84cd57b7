// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Children;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Removes the rebuild marks of a planned move of the database, and lists the children that stay marked. */
@Command(name = "upgraded", description = "Confirm that a PostgreSQL upgrade or move lost nothing.")
final class UpgradedCommand implements Action {

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        Children<?> children = session.fanout().children();
        confirmation.require(
                session,
                "record that the last move of the database lost no commit, remove its rebuild marks, and let"
                        + " this database take over its indexes and Redis keys from any other");
        List<String> confirmed = session.fanout().upgraded();
        List<String> marked = children.list().stream()
                .filter(child -> child.needsRebuild() && child.state() != Children.State.DETACHED)
                .map(Children.Child::name)
                .toList();
        List<String> lines = new ArrayList<>();
        lines.add(
                confirmed.isEmpty()
                        ? "No handler awaits a confirmation."
                        : "Confirmed for " + String.join(", ", confirmed) + ".");
        if (!marked.isEmpty()) {
            lines.add("Still marked, because of a rebuild or a detected, reported or accepted loss: "
                    + String.join(", ", marked) + ".");
        }
        return session.succeed(Json.object("confirmed", confirmed, "needsRebuild", marked), lines);
    }
}
