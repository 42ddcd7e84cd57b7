// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The commands that change a child's state. Repeating one succeeds and changes nothing. */
final class ChildCommands {

    private ChildCommands() {}

    private static Exit report(Session session, String child, String state, boolean changed, String advice) {
        session.output()
                .result(
                        Json.object("child", child, "state", state, "changed", changed),
                        child + (changed ? " is now " : " is already ") + state + "." + advice);
        return Exit.OK;
    }

    @Command(name = "pause", description = "Stop delivering to a child. It keeps its position.")
    static final class Pause implements Action {
        @Parameters(paramLabel = "CHILD", description = "The child.")
        String child = "";

        @Override
        public Exit run(Session session) {
            session.requireAttached(child);
            boolean changed = session.fanout().children().pause(child);
            return report(
                    session,
                    child,
                    "paused",
                    changed,
                    " Resume it within its stream's retention: " + session.command("resume", child));
        }
    }

    @Command(name = "resume", description = "Continue delivering to a paused child.")
    static final class Resume implements Action {
        @Parameters(paramLabel = "CHILD", description = "The child.")
        String child = "";

        @Override
        public Exit run(Session session) {
            session.requireAttached(child);
            boolean changed = session.fanout().children().resume(child);
            session.output()
                    .result(
                            Json.object("child", child, "state", "attached", "changed", changed),
                            child + (changed ? " is resumed." : " is not paused."));
            return Exit.OK;
        }
    }

    @Command(name = "detach", description = "Stop a child, and delete its position and its parked events.")
    static final class Detach implements Action {
        @Parameters(paramLabel = "CHILD", description = "The child.")
        String child = "";

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            if (session.fanout().children().list().stream()
                    .noneMatch(stored -> stored.name().equals(child))) {
                throw session.notAttached(child);
            }
            confirmation.require(
                    session,
                    "detach " + child + " on all nodes and delete its position and its parked events."
                            + " Only the application can attach it again");
            return report(
                    session, child, "detached", session.fanout().children().detach(child), "");
        }
    }
}
