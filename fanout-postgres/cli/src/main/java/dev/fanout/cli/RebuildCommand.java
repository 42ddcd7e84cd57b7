// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import dev.fanout.Progress;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.RebuildProblems;
import dev.fanout.internal.store.OrderedHistory;
import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Asks a running node for a rebuild, and follows, cancels or forces it. */
@Command(name = "rebuild", description = "Rebuild a handler's data from the history, on a running node.")
final class RebuildCommand implements Action {

    /** Reading the status costs more than reading the progress. */
    private static final Duration STATUS_INTERVAL = Duration.ofSeconds(2);

    private static final Duration DROP_TIMEOUT = Duration.ofMinutes(2);

    @Parameters(paramLabel = "CHILD", description = "The handler.")
    String child = "";

    @Option(
            names = "--beside",
            description =
                    "Fill a new generation while the current one serves reads. Default for a handler with tables.")
    boolean beside;

    @Option(
            names = "--in-place",
            description = "Delete the handler's data, and write it again. Default for other handlers.")
    boolean inPlace;

    @Option(names = "--drill", description = "Fill a new generation, compare it with the current one, and drop it.")
    boolean drill;

    @Option(
            names = "--side-effects",
            description = "Repeat irreversible side effects, such as sending mail. A projection without reset() is not"
                    + " emptied, and applies every event a second time.")
    boolean sideEffects;

    @Option(names = "--incomplete", description = "Rebuild although part of the history was pruned.")
    boolean incomplete;

    @Option(
            names = "--force",
            description = "Take the index or Redis keys over from another database, and delete its data.")
    boolean force;

    @Option(names = "--follow", description = "Follow the latest rebuild instead of starting one.")
    boolean follow;

    @Option(names = "--cancel", description = "Cancel the running rebuild.")
    boolean cancel;

    @Option(
            names = "--force-switch",
            description =
                    "Let the running blue/green rebuild switch although its new generation lacks entities or rows.")
    boolean forceSwitch;

    @Option(
            names = "--accept-fewer-rows",
            description =
                    "Let the copies of a handler's tables replace more rows than they have, in the running rebuild or a new one.")
    boolean acceptFewerRows;

    @Option(
            names = "--start-timeout",
            paramLabel = "DURATION",
            description = "How long a node has to start it. Default: 15s.")
    Duration startTimeout = Duration.ofSeconds(15);

    @Mixin
    WaitOptions wait = new WaitOptions();

    @Mixin
    Confirmation confirmation = new Confirmation();

    private boolean switched;

    @Override
    public Exit run(Session session) {
        if (Stream.of(beside, inPlace, drill, follow, cancel, forceSwitch)
                        .filter(given -> given)
                        .count()
                > 1) {
            throw CommandFailure.usage(
                    "the options do not fit together",
                    "Give at most one of --beside, --in-place, --drill, --follow, --cancel and --force-switch.");
        }
        if (acceptFewerRows && (inPlace || drill || cancel || forceSwitch)) {
            throw CommandFailure.usage(
                    "the options do not fit together",
                    "Give --accept-fewer-rows without --in-place, --drill, --cancel and --force-switch.");
        }
        session.requireAttached(child);
        Rebuilds<?> rebuilds = session.fanout().rebuilds();
        if (cancel) {
            return cancel(session, rebuilds);
        }
        if (forceSwitch) {
            return forceSwitch(session, rebuilds);
        }
        boolean accepted = acceptFewerRows && acceptInRunningRebuild(session, rebuilds);
        Rebuild rebuild = follow || accepted
                ? rebuilds.latest(child)
                        .orElseThrow(() -> CommandFailure.failed(
                                child + " has never been rebuilt",
                                "To start a rebuild: " + session.command("rebuild", child)))
                : start(session, rebuilds);
        if (!wait.skip && !rebuild.state().isOver()) {
            session.output().note("Ctrl-C stops only this display. The rebuild continues.");
            rebuild = await(session, rebuilds, rebuild);
            if (agreesToFewerRows(session, rebuild) && rebuilds.acceptFewerRows(child)) {
                rebuild = await(session, rebuilds, rebuild);
            }
        }
        return report(session, rebuild);
    }

    /** Returns false if no blue/green rebuild has yet to switch. */
    private boolean acceptInRunningRebuild(Session session, Rebuilds<?> rebuilds) {
        Optional<Rebuild> running = rebuilds.latest(child)
                .filter(last -> last.form() == Rebuild.Form.BESIDE && last.state() == Rebuild.State.FILLING);
        if (running.isPresent()) {
            confirmation.require(session, rowLoss(running.get().tables()));
            rebuilds.acceptFewerRows(child);
        }
        return running.isPresent();
    }

    /** Asks if the switch waits only for that. {@code --yes} does not answer, because it was given before the numbers were known. */
    private boolean agreesToFewerRows(Session session, Rebuild rebuild) {
        if (confirmation.yes
                || !session.output().canAsk()
                || obstacle(session, rebuild).filter(RebuildProblems::lacksRows).isEmpty()) {
            return false;
        }
        session.output()
                .note("A copy has fewer rows than its table. The switch will " + rowLoss(rebuild.tables()) + ".");
        return session.output().ask("Switch anyway? [y/N] ").matches("(?i)y|yes");
    }

    private String rowLoss(List<Rebuild.Table> tables) {
        return "replace all rows in the tables of " + child
                + " by those of their copies, and lose any that the copies lack"
                + (tables.isEmpty()
                        ? ""
                        : tables.stream().map(Rebuild.Table::toString).collect(Collectors.joining("; ", " (", ")")));
    }

    /** Returns early if the switch is blocked, and only an operator can end that. A follower keeps waiting. */
    private Rebuild await(Session session, Rebuilds<?> rebuilds, Rebuild started) {
        Consumer<? super Progress> progressBar = session.output().progressBar();
        Set<String> noted = new HashSet<>();
        AtomicLong nextStatus = new AtomicLong(System.nanoTime());
        try {
            return rebuilds.await(child, wait.timeout, progress -> {
                        Optional<Rebuild> now = unlessDown(Optional.empty(), () -> rebuilds.latest(child));
                        progressBar.accept(labelled(session, progress, now));
                        if (System.nanoTime() - nextStatus.get() < 0) {
                            return;
                        }
                        nextStatus.set(System.nanoTime() + STATUS_INTERVAL.toNanos());
                        now.flatMap(rebuild -> obstacle(session, rebuild)).ifPresent(problem -> {
                            if (blocksSwitch(problem) && !follow && !RebuildProblems.isRetried(problem)) {
                                throw new SwitchBlocked();
                            }
                            if (noted.add(problem.kind() + problem.summary())) {
                                session.output().note(problem.summary());
                                session.output().note("  cause: " + Text.summary(problem.cause(), 2_000));
                                session.output().note("  next:  " + problem.remedy());
                            }
                        });
                    })
                    .orElse(started);
        } catch (SwitchBlocked blocked) {
            return rebuilds.latest(child).orElse(started);
        }
    }

    /** The counts can far exceed the child's own events. The drop waits a lease, with a full bar. */
    private Progress labelled(Session session, Progress progress, Optional<Rebuild> now) {
        String what = "reading all stored events to rebuild " + child;
        if (progress.over()) {
            what = "the rebuild of " + child + " has ended";
        } else if (now.filter(rebuild -> rebuild.state() == Rebuild.State.DROPPING
                        || rebuild.state().isOver())
                .isPresent()) {
            switched = switched
                    || unlessDown(
                            false,
                            () -> EngineAccess.of(session.fanout().inspect()).hasSwitched(child));
            what = switched
                    ? child + " has switched to the rebuilt data; cleaning up"
                    : "dropping the unused copy of " + child;
        } else if (progress.done() > 0 && progress.done() >= progress.total()) {
            what = "catching up with the latest events for " + child;
        }
        return new Progress(what, progress.done(), progress.total(), progress.elapsed(), progress.over());
    }

    /** Ends the wait from inside the progress callback. */
    private static final class SwitchBlocked extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    private static <T> T unlessDown(T fallback, Supplier<T> query) {
        try {
            return query.get();
        } catch (StoreUnavailableException outage) {
            return fallback; // the wait outlasts an outage
        }
    }

    private static boolean blocksSwitch(Status.Problem problem) {
        return problem.kind().equals("switch_blocked");
    }

    /** Returns the problem that keeps the rebuild from continuing. A blocked switch comes first. */
    private Optional<Status.Problem> obstacle(Session session, Rebuild rebuild) {
        if (rebuild.state().isOver()) {
            return Optional.empty();
        }
        List<Status.Problem> problems =
                unlessDown(List.of(), () -> session.fanout().inspect().problems(EngineAccess.lag(session.fanout())));
        return problems.stream()
                .filter(problem -> Set.of("switch_blocked", "rebuild_failing", "rebuild_stalled")
                        .contains(problem.kind()))
                .filter(problem ->
                        problem.subject().equals(child) || problem.subject().startsWith(child + "@"))
                .max(Comparator.comparing(RebuildCommand::blocksSwitch));
    }

    private Rebuild start(Session session, Rebuilds<?> rebuilds) {
        Set<Rebuilds.Option> options = EnumSet.noneOf(Rebuilds.Option.class);
        List<String> effects = new ArrayList<>();
        List<String> tables = EngineAccess.of(session.fanout().inspect()).tables(child);
        String named = (tables.size() == 1 ? "the table " : "the tables ") + String.join(", ", tables);
        if (inPlace) {
            options.add(Rebuilds.Option.IN_PLACE);
        }
        if (drill) {
            options.add(Rebuilds.Option.DRILL);
        } else if (!tables.isEmpty() && inPlace) {
            effects.add("empty " + named + ", so that readers miss rows until the rebuild of " + child + " ends");
        } else if (!tables.isEmpty()) {
            // MUST be explicit: in a rolling deploy, a release without tables would empty the store instead.
            options.add(Rebuilds.Option.BESIDE);
            effects.add("fill a copy of " + named + " while readers use the current rows, and then replace all rows in"
                    + " one transaction, including any that " + child + " did not write");
        } else if (beside) {
            options.add(Rebuilds.Option.BESIDE);
        } else if (sideEffects) {
            effects.add("delete the data of " + child + " only if its projection implements reset(), otherwise apply"
                    + " every event again on top of the existing data");
        } else {
            effects.add("delete the data of " + child + ", which is then incomplete until the rebuild ends");
        }
        if (sideEffects) {
            options.add(Rebuilds.Option.SIDE_EFFECTS);
            effects.add("repeat the side effects of every event of " + child);
        }
        if (incomplete) {
            options.add(Rebuilds.Option.INCOMPLETE);
            effects.add("rebuild " + child + " without any events that were pruned");
        }
        if (acceptFewerRows && !tables.isEmpty()) {
            options.add(Rebuilds.Option.ACCEPT_FEWER_ROWS);
            effects.add("switch even if a copy has fewer rows than its table");
        }
        if (force) {
            options.add(Rebuilds.Option.FORCE);
            effects.add("take over and delete the data of " + child + " even if another database writes to it");
        }
        if (!effects.isEmpty()) {
            confirmation.require(session, String.join(", and ", effects));
        }
        if (rebuilds.latest(child)
                .filter(last -> last.state() == Rebuild.State.DROPPING)
                .isPresent()) {
            session.output().note("Waiting until the previous rebuild of " + child + " has dropped its unused copy.");
            rebuilds.await(child, Collections.min(List.of(wait.timeout, DROP_TIMEOUT)), progress -> {});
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
        Optional<Rebuild> running =
                rebuilds.latest(child).filter(last -> !last.state().isOver() && last.form() == Rebuild.Form.IN_PLACE);
        if (running.isPresent()) {
            confirmation.require(session, "cancel the rebuild of " + child + " and leave its data incomplete");
        }
        boolean changed = rebuilds.cancel(child);
        List<String> lines = new ArrayList<>();
        lines.add(changed ? "Cancelled the rebuild of " + child + "." : child + " is not being rebuilt.");
        running.filter(_ -> changed).ifPresent(rebuild -> lines.addAll(afterCancel(session, rebuild)));
        return session.succeed(Json.object("child", child, "changed", changed), lines);
    }

    /** Without any progress, the reset may not have run. */
    private List<String> afterCancel(Session session, Rebuild rebuild) {
        String data = "  data:  The data of " + child + (rebuild.examined() > 0 ? " is" : " may be") + " incomplete.";
        return List.of(data, "  next:  " + session.command("rebuild", child));
    }

    private Exit forceSwitch(Session session, Rebuilds<?> rebuilds) {
        List<Rebuild.Table> counts = rebuilds
                .latest(child)
                .filter(rebuild -> !rebuild.state().isOver())
                .stream()
                .flatMap(rebuild -> rebuild.tables().stream())
                .toList();
        confirmation.require(
                session,
                counts.isEmpty()
                        ? "switch " + child
                                + " to its new generation even if that lacks entities or rows, and drop the current one"
                        : rowLoss(counts));
        boolean changed = rebuilds.forceSwitch(child);
        return session.succeed(
                Json.object("child", child, "changed", changed),
                changed
                        ? child + " switches as soon as its new generation has caught up."
                        : child + " has no blue/green rebuild that waits to switch.");
    }

    private Exit report(Session session, Rebuild rebuild) {
        List<String> lines = new ArrayList<>();
        Optional<Status.Problem> obstacle = obstacle(session, rebuild);
        Optional<Status.Problem> blocker = obstacle.filter(RebuildCommand::blocksSwitch);
        String state = obstacle.map(
                        problem -> problem.kind().replace("rebuild_", "").replace('_', ' '))
                .orElse(Text.label(rebuild.state()));
        lines.add("Rebuild of " + child + ": " + state + " after "
                + Units.duration(rebuild.elapsed()) + ", " + Text.events(rebuild.applied()) + " applied, "
                + Text.entities(rebuild.parked()) + " parked");
        rebuild.tables()
                .forEach(table -> lines.add("  table "
                        + (rebuild.state() == Rebuild.State.DONE
                                ? table.name() + " had " + Text.count(table.liveRows(), "row", "rows")
                                        + ", and the rebuild gave it "
                                        + String.format(Locale.ROOT, "%,d", table.copyRows())
                                : table)));
        if (rebuild.ignoredAppends() > 0) {
            lines.add("  appends ignored for replayed events: " + rebuild.ignoredAppends());
        }
        Optional<String> cause = rebuild.cause().or(() -> obstacle.map(Status.Problem::cause));
        boolean cancelled = rebuild.form() == Rebuild.Form.IN_PLACE && rebuild.state() == Rebuild.State.CANCELLED;
        cause.filter(_ -> !cancelled).ifPresent(text -> lines.addAll(Text.labelled("  cause: ", text)));
        if (cancelled) {
            lines.addAll(afterCancel(session, rebuild));
        } else if (blocker.isPresent()) {
            session.fanout().children().list().stream()
                    .filter(generation ->
                            rebuild.parked() > 0 && generation.name().startsWith(child + "@"))
                    .forEach(generation -> lines.add("  next:  " + session.command("parked list", generation.name())));
            boolean lacksRows = RebuildProblems.lacksRows(blocker.get());
            if (lacksRows) {
                lines.add("  next:  " + session.command("rebuild --accept-fewer-rows", child));
            } else if (!RebuildProblems.isForcible(blocker.get().cause())) {
                lines.add("  next:  " + blocker.get().remedy());
            }
            if (lines.stream().noneMatch(line -> line.contains("rebuild --cancel"))) {
                lines.add("  or:    " + session.command("rebuild --cancel", child));
            }
            if (!lacksRows && RebuildProblems.isForcible(blocker.get().cause())) {
                lines.add("  or:    " + session.command("rebuild --force-switch", child));
            }
        } else if (obstacle.isPresent()) {
            lines.add("  next:  " + obstacle.get().remedy());
        } else if (!rebuild.state().isOver() || rebuild.parked() > 0) {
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
                                "ignoredAppends",
                                rebuild.ignoredAppends(),
                                "tables",
                                rebuild.tables().stream()
                                        .map(table -> Json.object(
                                                "name",
                                                table.name(),
                                                "liveRows",
                                                table.liveRows(),
                                                "copyRows",
                                                table.copyRows()))
                                        .toList(),
                                "cause",
                                cause,
                                "elapsedMillis",
                                rebuild.elapsed()),
                        lines);
        return switch (rebuild.state()) {
            case DONE ->
                rebuild.parked() > 0 || (rebuild.cause().isPresent() && !OrderedHistory.isInconclusiveDrill(rebuild))
                        ? Exit.WARNING
                        : Exit.OK;
            case CANCELLED -> Exit.FAILED;
            default -> wait.unfinished();
        };
    }
}
