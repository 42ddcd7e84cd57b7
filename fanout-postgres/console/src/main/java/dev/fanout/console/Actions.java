// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console;

import dev.fanout.Children;
import dev.fanout.EntityRef;
import dev.fanout.Rebuild;
import dev.fanout.Rebuilds;
import dev.fanout.StartRefusedException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.DiscardRefusals;
import dev.fanout.internal.text.Units;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns the parameters of a POST into an {@link Action}. Changes nothing itself. */
final class Actions {

    private static final Duration REBUILD_TIMEOUT = Duration.ofSeconds(10);

    /** Shorter than the deadline of a request, so that the operator sees the result. */
    private static final Duration OWNER_TIMEOUT = Duration.ofSeconds(15);

    private final Exchange exchange;
    private final Snapshot snapshot;
    private final Children<?> children;
    private final Rebuilds<?> rebuilds;

    Actions(Exchange exchange, Snapshot snapshot) {
        this.exchange = exchange;
        this.snapshot = snapshot;
        children = exchange.fanout().children();
        rebuilds = exchange.fanout().rebuilds();
    }

    Action parse() {
        return switch (exchange.actionName()) {
            case "requeue" -> new ParkedActions(exchange, child()).requeue();
            case "retry" -> new ParkedActions(exchange, child()).retry();
            case "discard" -> new ParkedActions(exchange, child()).discard();
            case "discard-event" -> discardEvent();
            case "pause" -> onChild("", null, Result.PAUSED, () -> count(children.pause(child())));
            case "resume" -> onChild("", null, Result.RESUMED, () -> count(children.resume(child())));
            case "rebuild" -> rebuild();
            case "cancel-rebuild" -> cancelRebuild();
            case "force-switch" -> switchAnyway("Force the switch", " of ", rebuilds::forceSwitch);
            case "accept-fewer-rows" -> switchAnyway("Accept fewer rows", " for ", rebuilds::acceptFewerRows);
            case "requeue-dead", "discard-dead" -> new DeadItemActions(exchange, child()).parse();
            case "requeue-parked", "pause-instance", "resume-instance", "retry-instance" ->
                new QueueActions(exchange, child()).parse();
            case "refresh-documents" -> new DocumentActions(exchange).refresh();
            case "confirm-deletions" -> new DocumentActions(exchange).confirmDeletions();
            case "cancel-refresh" -> new DocumentActions(exchange).cancelRefresh();
            case "run-audit" -> new AuditActions(exchange).run();
            case "repair-audit" -> new AuditActions(exchange).repair();
            default -> throw Refusal.notFound("The console has no such action.");
        };
    }

    private String child() {
        return snapshot.child(exchange.required("child")).name();
    }

    /** Returns the button that gives up one event, or null in a read-only console or if no node would answer. */
    static @Nullable Model discardEventButton(Exchange exchange, String child, EntityRef entity, long version) {
        return exchange.isRunning(child)
                ? exchange.button("Discard version " + version + "…", "discard-event", target(child, entity, version))
                : null;
    }

    private static String[] target(String child, EntityRef entity, long version) {
        return new String[] {
            "child", child, "tenant", entity.tenant(), "type", entity.type(), "id", entity.id(), "version", "" + version
        };
    }

    private Action discardEvent() {
        String child = child();
        EntityRef entity = exchange.entity();
        long version = exchange.number("version", 0);
        if (version == 0) {
            throw Refusal.invalid("The parameter \"version\" must be 1 or more.");
        }
        Page confirmation = exchange.confirmation(
                "Discard one event of " + child + "?",
                "This discards version " + version + " of the entity " + entity + ". " + child
                        + " will not receive it unless you rebuild it, and continues with the entity's later events."
                        + " No fallback runs for it.",
                "Discard",
                target(child, entity, version));
        return onChild(Action.fields(entity) + " version=" + version, confirmation, Result.EVENT_DISCARDED, () -> {
            Children.DiscardResult result = children.discardEvent(child, entity, version, OWNER_TIMEOUT);
            if (result != Children.DiscardResult.DISCARDED) {
                throw new Refusal(
                        409,
                        result == Children.DiscardResult.PENDING
                                ? "The discard waits for a restart"
                                : "Nothing was changed",
                        DiscardRefusals.explain(result, child, version));
            }
            return 1L;
        });
    }

    private Action rebuild() {
        String child = child();
        List<Rebuilds.Option> options = new ArrayList<>();
        List<String> tables = EngineAccess.of(exchange.fanout().inspect()).tables(child);
        switch (exchange.optional("form")) {
            case "" -> {
                // MUST be explicit: in a rolling deploy, a release without tables would empty the store instead.
                if (!tables.isEmpty()) {
                    options.add(Rebuilds.Option.BESIDE);
                }
            }
            case "in-place" -> options.add(Rebuilds.Option.IN_PLACE);
            case "blue-green" -> options.add(Rebuilds.Option.BESIDE);
            case "drill" -> options.add(Rebuilds.Option.DRILL);
            default -> throw Refusal.invalid("The parameter \"form\" must be in-place, blue-green or drill.");
        }
        if (exchange.optional("side-effects").equals("yes")) {
            options.add(Rebuilds.Option.SIDE_EFFECTS);
        }
        if (exchange.optional("incomplete").equals("yes")) {
            options.add(Rebuilds.Option.INCOMPLETE);
        }
        if (exchange.optional("fewer-rows").equals("yes")) {
            options.add(Rebuilds.Option.ACCEPT_FEWER_ROWS);
        }
        if (exchange.optional("force").equals("yes")) {
            options.add(Rebuilds.Option.FORCE);
        }
        Page confirmation = confirmation(
                "Rebuild " + child + "?",
                "A node that runs this handler delivers the whole history to it again.",
                "Rebuild");
        confirmation
                .with("rebuild", true)
                .with("tables", String.join(", ", tables))
                .with(
                        "generations",
                        EngineAccess.of(exchange.fanout().inspect()).hasGenerations(child));
        return onChild(" options=" + options, confirmation, Result.REBUILDING, () -> {
            try {
                rebuilds.request(child, REBUILD_TIMEOUT, options.toArray(Rebuilds.Option[]::new));
            } catch (StartRefusedException refused) {
                throw new Refusal(
                        409, "The rebuild was refused", inTheFormsWords(String.valueOf(refused.getMessage())));
            }
            return 1L;
        });
    }

    /** Replaces the Java constants in a node's message with the labels of the form. */
    private static String inTheFormsWords(String message) {
        String text = message.replaceFirst("^child ", "The handler ")
                .replaceAll("\\bpass (?=[A-Z_]{5,}\\b)", "select ")
                .replace(REBUILD_TIMEOUT.toString(), Units.duration(REBUILD_TIMEOUT))
                .replace(", or allow more time", "");
        for (Rebuilds.Option option : Rebuilds.Option.values()) {
            String label = switch (option) {
                case IN_PLACE -> "In place";
                case BESIDE -> "Blue/green";
                case DRILL -> "Drill";
                case SIDE_EFFECTS -> "Repeat side effects";
                case INCOMPLETE -> "Accept pruned history";
                case FORCE -> "Force";
                case ACCEPT_FEWER_ROWS -> "Accept fewer rows";
            };
            text = text.replaceAll("(?<= )" + option.name() + "\\b", '"' + label + '"');
        }
        return text;
    }

    private Action cancelRebuild() {
        String child = child();
        Page confirmation = confirmation(
                "Cancel the rebuild of " + child + "?",
                "Cancelling a rebuild in place leaves the handler's data incomplete until the next rebuild. Cancelling a"
                        + " blue/green rebuild or a drill leaves the handler unchanged.",
                "Cancel the rebuild");
        return onChild("", confirmation, Result.CANCELLED, () -> count(rebuilds.cancel(child)));
    }

    private String rowCounts(String child) {
        return rebuilds.latest(child).filter(rebuild -> !rebuild.state().isOver()).stream()
                .flatMap(rebuild -> rebuild.tables().stream())
                .map(Rebuild.Table::toString)
                .collect(Collectors.joining("\n"));
    }

    private Action switchAnyway(String label, String preposition, Predicate<String> change) {
        String child = child();
        String counts = rowCounts(child);
        String effect = counts.isEmpty()
                ? "Readers switch to the new generation although it lacks entities or rows, and the current generation is dropped."
                : "The rows of the copies replace all live rows, and any that the copies lack are lost.";
        Page confirmation = confirmation(label + preposition + child + "?", effect + " This cannot be undone.", label);
        return onChild("", confirmation.with("example", counts), Result.FORCED, () -> count(change.test(child)));
    }

    private Action onChild(String target, @Nullable Page confirmation, Result result, Supplier<Long> change) {
        String child = child();
        return new Action(
                "child=" + Action.quoted(child) + target, confirmation, exchange.childUrl(child), result, change);
    }

    private Page confirmation(String question, String warning, String label) {
        return exchange.confirmation(question, warning, label, "child", child());
    }

    private static long count(boolean changed) {
        return changed ? 1 : 0;
    }
}
