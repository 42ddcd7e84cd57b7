// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.children;

import dev.fanout.StartRefusedException;
import dev.fanout.Status;
import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.problem.RemedyText;
import java.util.List;

/**
 * Backfills the new self-gated children of a documents stream, and reports other children that lack documents.
 * A backfill is a rebuild that skips {@code reset()}. It replaces the attachment that called for it, so it starts
 * once, and the engine resumes it after a crash.
 */
public final class ChildMonitor {

    private static final int MAX_NAMES = 10;

    private record Report(List<AttachedChild> children, List<Status.Problem> warnings) {}

    private final OpenDefinition context;

    /** Cached, because finding that a late child lacks nothing reads all entities. */
    private volatile Report report = new Report(List.of(), List.of());

    public ChildMonitor(OpenDefinition context) {
        this.context = context;
    }

    /** Returns whether a child's backfill is pending, running or cancelled. */
    public static boolean awaitsBackfill(OpenDefinition context, String child) {
        return AttachedChild.read(context).stream()
                .anyMatch(each -> each.name().equals(child) && each.awaitsBackfill());
    }

    /** Starts the pending backfills and updates the warnings. Returns false if a backfill must be tried again. */
    public boolean check() {
        List<AttachedChild> children = AttachedChild.read(context);
        List<AttachedChild> pending =
                children.stream().filter(AttachedChild::canStartBackfill).toList();
        if (!pending.isEmpty()) {
            pending.forEach(this::startBackfill);
            children = AttachedChild.read(context);
        }
        if (!children.equals(report.children())) {
            report = new Report(children, findWarnings(children));
        }
        return children.stream().noneMatch(AttachedChild::canStartBackfill);
    }

    /** Returns the warnings of the last check. */
    public List<Status.Problem> warnings() {
        return report.warnings();
    }

    private void startBackfill(AttachedChild child) {
        try {
            EngineAccess.of(context.fanout()).backfill(child.attachment());
        } catch (StartRefusedException notYet) {
            // For example during a repartition. The child is reported until a later check succeeds.
        }
    }

    private List<Status.Problem> findWarnings(List<AttachedChild> children) {
        List<String> late = children.stream()
                .filter(this::lacksDocuments)
                .map(AttachedChild::name)
                .toList();
        return late.isEmpty() ? List.of() : List.of(warning(late));
    }

    private boolean lacksDocuments(AttachedChild child) {
        return child.lateAt() != null
                && context.rows(
                                "has-earlier-documents",
                                row -> row.getBoolean(1),
                                context.name(),
                                child.reattached(),
                                child.lateAt())
                        .getFirst();
    }

    private static String list(List<String> items) {
        return items.size() > MAX_NAMES
                ? String.join(", ", items.subList(0, MAX_NAMES)) + " and " + (items.size() - MAX_NAMES) + " more"
                : String.join(", ", items);
    }

    private Status.Problem warning(List<String> names) {
        List<String> shown = names.stream().limit(MAX_NAMES).toList();
        var commands = names.stream().map(name -> "`fanout rebuild " + name + "`");
        return ProblemKind.DOCUMENT_CHILD.problem(
                context.name(),
                "handlers or queues lack the documents from before they were attached: " + list(names),
                "Run " + list(commands.toList()) + ", or for a queue call republish(). To do without them, add"
                        + " `partialChildren(\"" + String.join("\", \"", shown) + "\")` to the definition"
                        + " (in Spring Boot, add " + String.join(",", shown) + " to "
                        + RemedyText.property("fanout.documents", context.name()) + ".partial-children).");
    }
}
