// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.Inspector;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.internal.problem.RebuildProblems;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The progress of a handler's rebuild, and the actions that its state allows. */
final class RebuildCard {

    private RebuildCard() {}

    /** Adds the values of the template {@code rebuild}. A queue or a child stream cannot be rebuilt. */
    static void add(Model page, Exchange exchange, Snapshot snapshot, ChildSummary child) {
        boolean handler = !Set.of(Inspector.Kind.QUEUE, Inspector.Kind.STREAM)
                .contains(child.child().kind());
        String declared = ChildSummary.declaredName(child.name());
        Optional<Rebuild> latest = handler ? exchange.fanout().rebuilds().latest(declared) : Optional.empty();
        Optional<Rebuild> running = latest.filter(rebuild -> !rebuild.state().isOver());
        Optional<Status.Problem> blocked = snapshot.status().problems().stream()
                .filter(problem -> problem.kind().equals("switch_blocked")
                        && problem.subject().equals(declared)
                        && RebuildProblems.isForcible(problem.cause()))
                .findAny();
        // A drill or a cancelled blue/green rebuild has not filled this store, and hides the count of the one that has.
        Optional<Rebuild> counted = running.or(() -> latest.filter(last -> last.form() == Rebuild.Form.IN_PLACE
                || (last.form() == Rebuild.Form.BESIDE && last.state() == Rebuild.State.DONE)));
        Model button = null;
        if (running.isEmpty() && exchange.isRunning(declared)) {
            button = button(exchange, child, "Rebuild…", "rebuild");
        } else if (running.isPresent() && running.get().state() != Rebuild.State.DROPPING) {
            button = button(exchange, child, "Cancel rebuild…", "cancel-rebuild");
        }
        page.with("rebuildable", handler)
                .with("rebuilding", running.isPresent())
                .with("rebuild", latest.map(RebuildCard::progress))
                .with("applied", applied(child, counted))
                .with("isTotal", counted.equals(latest))
                .with("rawApplied", Long.toString(applied(child, counted)))
                .with("rebuildButton", button)
                .with(
                        "forceButton",
                        blocked.map(problem -> RebuildProblems.lacksRows(problem)
                                ? button(exchange, child, "Accept fewer rows…", "accept-fewer-rows")
                                : button(exchange, child, "Force switch…", "force-switch")))
                .with("stopped", running.isEmpty() && !exchange.isRunning(declared))
                .with("paused", child.is(Children.State.PAUSED));
    }

    /** The page of a new generation ends with its rebuild, so its actions lead to the handler's page. */
    private static @Nullable Model button(Exchange exchange, ChildSummary child, String label, String action) {
        Model button = exchange.button(label, action, "child", ChildSummary.declaredName(child.name()));
        return button != null && child.isNewGeneration() ? button.with("origin", "") : button;
    }

    /** Returns the count from which the script derives the throughput. The status omits what a rebuild replays. */
    static long applied(ChildSummary child, Optional<Rebuild> rebuild) {
        return child.sum(Status.Child::applied) + rebuild.map(Rebuild::applied).orElse(0L);
    }

    /** Returns the rebuild that fills this child's store. Queries only for a child that can have one. */
    static Optional<Rebuild> filling(Exchange exchange, ChildSummary child) {
        if (child.is(Children.State.DETACHED) || !(child.needsRebuild() || child.isNewGeneration())) {
            return Optional.empty();
        }
        return exchange.fanout()
                .rebuilds()
                .latest(ChildSummary.declaredName(child.name()))
                .filter(rebuild -> !rebuild.state().isOver()
                        && child.isNewGeneration() == (rebuild.form() != Rebuild.Form.IN_PLACE));
    }

    /** Returns the values of the template {@code progress}, and the details that the card adds. */
    static Model progress(Rebuild rebuild) {
        Badge badge = switch (rebuild.state()) {
            case DONE -> Badge.ok("Done");
            case CANCELLED -> Badge.idle("Cancelled");
            default -> Badge.info(Formats.label(rebuild.state()));
        };
        long total = rebuild.progress().total();
        boolean over = rebuild.state().isOver();
        return new Model()
                .with("handler", rebuild.child())
                .with("rawApplied", Long.toString(rebuild.applied()))
                .with("badge", badge.model())
                .with("running", !over)
                .with("form", rebuild.form() == Rebuild.Form.BESIDE ? "Blue/green" : Formats.label(rebuild.form()))
                .with(
                        "percent",
                        rebuild.state() == Rebuild.State.DONE ? 100 : 100 * rebuild.examined() / Math.max(1, total))
                .with("examined", rebuild.examined())
                .with("total", total)
                .with("applied", rebuild.applied())
                .with("ignoredAppends", Optional.of(rebuild.ignoredAppends()).filter(count -> count > 0))
                .withRows(
                        "tables",
                        rebuild.tables(),
                        table -> new Model()
                                .with("name", table.name())
                                .with("replaced", rebuild.state() == Rebuild.State.DONE)
                                .with("liveRows", table.liveRows())
                                .with("copyRows", table.copyRows()))
                .with("remaining", rebuild.progress().remaining().filter(time -> !over && !time.isZero()))
                .with("ended", rebuild.ended().map(Formats::time))
                .with("cause", rebuild.cause());
    }
}
