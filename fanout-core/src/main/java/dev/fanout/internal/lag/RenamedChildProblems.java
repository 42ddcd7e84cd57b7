// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lag;

import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Shows and resolves the stored problems of a renamed child under its current name. The stored rows keep the name that they had. */
public final class RenamedChildProblems {

    /** The kinds that are stored until they are resolved, and whose subject starts with a child's name. */
    private static final Set<ProblemKind> FOLLOWING_RENAME = EnumSet.of(
            ProblemKind.FILTER_ROLLOUT,
            ProblemKind.FOREIGN_VERSION,
            ProblemKind.ITEMS_SKIPPED,
            ProblemKind.ORDER_BROKEN,
            ProblemKind.REBUILD_INCOMPLETE,
            ProblemKind.TIMER_SKIPPED);

    private RenamedChildProblems() {}

    static boolean followsRename(String kind) {
        return ProblemKind.of(kind).filter(FOLLOWING_RENAME::contains).isPresent();
    }

    /** Replaces the former names. A problem that is also stored under the current name shows once. */
    static List<Problem> withCurrentNames(
            List<Problem> problems, Map<Problem, RemedyTemplate> templates, List<Attachments.Stored> children) {
        List<Problem> shown = new ArrayList<>();
        for (Problem problem : problems) {
            String name = RemedyTemplate.child(problem.subject());
            Problem current = children.stream()
                    .map(Attachments.Stored::attachment)
                    .filter(child -> child.formerNames().contains(name) && followsRename(problem.kind()))
                    .findFirst()
                    .map(child -> renamed(problem, templates.get(problem), name, child.declared()))
                    .orElse(null);
            if (current == null) {
                shown.add(problem);
            } else if (!contains(problems, current) && !contains(shown, current)) {
                shown.add(current);
            }
        }
        return shown;
    }

    private static boolean contains(List<Problem> problems, Problem wanted) {
        return problems.stream()
                .anyMatch(
                        one -> one.kind().equals(wanted.kind()) && one.subject().equals(wanted.subject()));
    }

    /** A problem that release 0.12 stored has no template, or an outdated one. Its remedy names the child only in these two commands. */
    private static Problem renamed(Problem problem, @Nullable RemedyTemplate template, String former, String current) {
        String remedy = template != null && template.render(template.child()).equals(problem.remedy())
                ? template.render(current)
                : problem.remedy()
                        .replaceAll(
                                "(`fanout (?:rebuild|resolve \\w+) )" + Pattern.quote(former) + "(?=[`@ ])",
                                "$1" + Matcher.quoteReplacement(current));
        String subject = current + problem.subject().substring(former.length());
        return new Problem(problem.kind(), subject, problem.severity(), problem.cause(), remedy);
    }

    /** Resolves a problem that was stored under a former name of the subject's child. */
    public static void resolve(Storage<?> store, String kind, String subject) {
        if (followsRename(kind)) {
            String name = RemedyTemplate.child(subject);
            for (Attachments.Stored stored : store.attachments().all()) {
                Attachment child = stored.attachment();
                if (child.child().equals(name)) {
                    child.formerNames()
                            .forEach(former -> store.lag().resolve(kind, former + subject.substring(name.length())));
                }
            }
        }
    }
}
