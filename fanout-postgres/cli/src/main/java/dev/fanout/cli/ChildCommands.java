// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.internal.text.Units;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The commands that change a child's state. Repeating one succeeds and changes nothing. */
final class ChildCommands {

    private ChildCommands() {}

    private static Exit report(Session session, String child, String state, boolean changed, String advice) {
        return session.succeed(
                Json.object("child", child, "state", state, "changed", changed),
                child + (changed ? " is now " : " is already ") + state + "." + advice);
    }

    /** A command whose first argument names a child. */
    abstract static class OnChild implements Action {

        @Parameters(index = "0", paramLabel = "CHILD", description = "The handler or queue.")
        String child = "";
    }

    @Command(name = "pause", description = "Stop delivering to a handler or queue. It keeps its position.")
    static final class Pause extends OnChild {

        @Override
        public Exit run(Session session) {
            session.requireAttached(child);
            boolean changed = session.fanout().children().pause(child);
            return report(session, child, "paused", changed, " To resume it: " + session.command("resume", child));
        }
    }

    @Command(name = "resume", description = "Continue delivering to a paused handler or queue.")
    static final class Resume extends OnChild {

        @Override
        public Exit run(Session session) {
            session.requireAttached(child);
            boolean changed = session.fanout().children().resume(child);
            return session.succeed(
                    Json.object("child", child, "state", "attached", "changed", changed),
                    child + (changed ? " is resumed." : " is not paused."));
        }
    }

    @Command(name = "delay", description = "Set a handler's delay, until a deploy changes the declared one.")
    static final class Delay extends OnChild {

        @Parameters(
                index = "1",
                paramLabel = "DURATION",
                converter = DelayConverter.class,
                description = "Such as 0, 30s, 2h or 3d.")
        Duration delay = Duration.ZERO;

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            session.requireAttached(child);
            String text = Units.duration(delay);
            if (session.child(child).orElseThrow().stored().delay().compareTo(delay) > 0) {
                confirmation.require(
                        session,
                        "shorten the delay of " + child + " to " + text + ", and deliver all older events at once");
            }
            boolean changed = session.fanout().children().delay(child, delay);
            return session.succeed(
                    Json.object("child", child, "delayMillis", delay.toMillis(), "changed", changed),
                    child + (changed ? " now has" : " already has") + " a delay of " + text + ".");
        }
    }

    /** Also accepts zero, which a timeout does not. */
    static final class DelayConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            return Durations.parse(text, Duration.ZERO);
        }
    }

    @Command(name = "detach", description = "Remove a handler or queue, with its position and parked events.")
    static final class Detach extends OnChild {

        @Mixin
        Confirmation confirmation = new Confirmation();

        @Override
        public Exit run(Session session) {
            if (session.child(child).isEmpty()) {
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
