// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.Status.Problem;
import java.util.Optional;

/**
 * A stored remedy with a placeholder for its child's name, so that the status can show the name after a rename. A reporter
 * writes {@link #CHILD} into the remedy. The store keeps both this template and the finished text.
 */
public record RemedyTemplate(String child, String text) {

    /** Stands for the child whose name starts the problem's subject. It is a stored format. */
    public static final String CHILD = "{fanout.child}";

    /** Returns the template of a problem that is about to be stored, if its remedy has the placeholder. */
    public static Optional<RemedyTemplate> of(Problem problem) {
        return Optional.of(Causes.storable(problem.remedy()))
                .filter(text -> text.contains(CHILD))
                .map(text -> new RemedyTemplate(child(Causes.storable(problem.subject())), text));
    }

    /** Returns the finished remedy of a problem that is about to be stored. */
    public static String remedy(Problem problem) {
        return of(problem).map(one -> one.render(one.child)).orElseGet(() -> Causes.storable(problem.remedy()));
    }

    /** A generation or a queue instance may follow the child's name. */
    public static String child(String subject) {
        return subject.split("[@/]", 2)[0];
    }

    public String render(String name) {
        return Causes.storable(text.replace(CHILD, name));
    }
}
