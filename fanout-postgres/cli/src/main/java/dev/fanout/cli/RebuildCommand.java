// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Asks a running node for a rebuild, and follows or cancels it. */
@Command(name = "rebuild", description = "Rebuild a child's store from the history, on a running node.")
final class RebuildCommand implements Action {

    @Parameters(paramLabel = "CHILD", description = "The child.")
    String child = "";

    @Option(
            names = "--beside",
            description = "Fill a new generation while the current one serves reads. Default: in place.")
    boolean beside;

    @Option(names = "--drill", description = "Fill a new generation, compare it with the current one, and drop it.")
    boolean drill;

    @Option(
            names = "--side-effects",
            description = "Repeat irreversible side effects, such as sending mail. A projection without reset() is not"
                    + " emptied, and applies every event a second time.")
    boolean sideEffects;

    @Option(names = "--incomplete", description = "Rebuild although part of the history was pruned.")
    boolean incomplete;

    @Option(names = "--follow", description = "Follow the latest rebuild instead of starting one.")
    boolean follow;

    @Option(names = "--cancel", description = "Cancel the running rebuild.")
    boolean cancel;

    @Option(
            names = "--start-timeout",
            paramLabel = "DURATION",
            description = "How long a node has to start it. Default: 15s.")
    Duration startTimeout = Duration.ofSeconds(15);

    @Mixin
    WaitOptions wait = new WaitOptions();

    @Mixin
    Confirmation confirmation = new Confirmation();

    @Override
    public Exit run(Session session) {
        if (Stream.of(beside, drill, follow, cancel).filter(given -> given).count() > 1) {
            throw CommandFailure.usage(
                    "the options do not fit together", "Give at most one of --beside, --drill, --follow and --cancel.");
        }
        session.requireAttached(child);
        Rebuilds<?> rebuilds = session.fanout().rebuilds();
        if (cancel) {
            return cancel(session, rebuilds);
        }
        Rebuild rebuild = follow
                ? rebuilds.latest(child)
                        .orElseThrow(() -> new CommandFailure(
                                Exit.FAILED,
                                child + " has never been rebuilt",
                                "To start a rebuild: " + session.command("rebuild", child)))
                : start(session, rebuilds);
        if (!wait.skip && !rebuild.state().isOver()) {
            session.output().note("Ctrl-C stops only this display. The rebuild continues.");
            rebuild = rebuilds.await(child, wait.timeout, session.output().progressBar())
                    .orElse(rebuild);
        }
        return report(session, rebuild);
    }

    private Rebuild start(Session session, Rebuilds<?> rebuilds) {
        Set<Rebuilds.Option> options = EnumSet.noneOf(Rebuilds.Option.class);
        List<String> effects = new ArrayList<>();
        if (beside || drill) {
            options.add(beside ? Rebuilds.Option.BESIDE : Rebuilds.Option.DRILL);
        } else if (sideEffects) {
            effects.add("empty the store of " + child + " only if its projection implements reset(), otherwise apply"
                    + " every event again on top of the existing data");
        } else {
            effects.add("empty the store of " + child + ", which is then incomplete until the rebuild ends");
        }
        if (sideEffects) {
            options.add(Rebuilds.Option.SIDE_EFFECTS);
            effects.add("repeat the side effects of every event of " + child);
        }
        if (incomplete) {
            options.add(Rebuilds.Option.INCOMPLETE);
            effects.add("rebuild " + child + " without any events that were pruned");
        }
        if (!effects.isEmpty()) {
            confirmation.require(session, String.join(", and ", effects));
        }
        try {
            return rebuilds.request(child, startTimeout, options.toArray(Rebuilds.Option[]::new));
        } catch (StartRefusedException refused) {
            throw new CommandFailure(Exit.FAILED, withFlags(String.valueOf(refused.getMessage())), "", refused);
        }
    }

    /** Replaces the Java constants in a node's message with this command's options. */
    private static String withFlags(String message) {
        String result = message;
        for (Rebuilds.Option option : Rebuilds.Option.values()) {
            String flag = "--" + option.name().toLowerCase(Locale.ROOT).replace('_', '-');
            result = result.replaceAll("(?<= )" + option.name() + "\\b", flag);
        }
        return result;
    }

    private Exit cancel(Session session, Rebuilds<?> rebuilds) {
        if (rebuilds.latest(child)
                .filter(last -> !last.state().isOver() && last.form() == Rebuild.Form.IN_PLACE)
                .isPresent()) {
            confirmation.require(session, "cancel the rebuild of " + child + " and leave its store incomplete");
        }
        boolean changed = rebuilds.cancel(child);
        session.output()
                .result(
                        Json.object("child", child, "changed", changed),
                        changed ? "Cancelled the rebuild of " + child + "." : child + " is not being rebuilt.");
        return Exit.OK;
    }

    private Exit report(Session session, Rebuild rebuild) {
        List<String> lines = new ArrayList<>();
        lines.add("Rebuild of " + child + ": " + Text.label(rebuild.state()) + " after "
                + Durations.format(rebuild.elapsed()) + ", " + Text.events(rebuild.applied()) + " applied, "
                + Text.entities(rebuild.parked()) + " parked");
        rebuild.cause().ifPresent(cause -> lines.add("  cause: " + cause));
        if (!rebuild.state().isOver() || rebuild.parked() > 0) {
            lines.add("  next:  "
                    + session.command(rebuild.state().isOver() ? "parked list" : "rebuild --follow", child));
        }
        session.output()
                .result(
                        Json.object(
                                "child",
                                child,
                                "form",
                                rebuild.form(),
                                "state",
                                rebuild.state(),
                                "examined",
                                rebuild.examined(),
                                "total",
                                rebuild.total(),
                                "applied",
                                rebuild.applied(),
                                "parked",
                                rebuild.parked(),
                                "cause",
                                rebuild.cause(),
                                "elapsedMillis",
                                rebuild.elapsed()),
                        lines);
        return switch (rebuild.state()) {
            case DONE -> rebuild.parked() > 0 || rebuild.cause().isPresent() ? Exit.WARNING : Exit.OK;
            case CANCELLED -> Exit.FAILED;
            default -> wait.unfinished();
        };
    }
}
