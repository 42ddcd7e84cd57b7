// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.IncompleteRebuilds;
import dev.fanout.internal.problem.RefusalReason;
import dev.fanout.internal.problem.RemedyText;
import dev.fanout.internal.store.FailureFacts;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RemedyTemplate;
import dev.fanout.internal.store.Storage;
import java.util.stream.Stream;

/** Explains the deadlock in which an event fails until a rebuild supplies included events, and that rebuild waits for the event. */
public final class BlockedRebuilds {

    private BlockedRebuilds() {}

    /** Returns a refusal that names the failing event that the rebuild waits for, or else the given refusal. */
    public static StartRefusedException explain(Storage<?> store, String child, StartRefusedException refusal) {
        return store.leases().survey().layout().attachment(child).stream()
                .filter(_ -> RefusalReason.AWAITS_INCLUSION.matches(refusal))
                .flatMap(attachment -> store.failureFacts().read(attachment).stream()
                        .flatMap(failure -> Stream.ofNullable(failure.event()))
                        .filter(event -> FailureFacts.isPending(store, attachment, event)))
                .findFirst()
                .map(event -> new StartRefusedException("handler '" + child + "' cannot replay the history yet: it must"
                        + " first pass " + event.entity() + " version " + event.version() + " (" + event.type()
                        + "), which fails; give the event up with `"
                        + RemedyText.discardCommand(child, event.entity(), event.version())
                        + "`, and run `fanout rebuild " + child + "`, which replays it"))
                .orElse(refusal);
    }

    /** Returns whether the child lacks earlier events of included streams, and a rebuild alone supplies them. */
    public static boolean isAdvised(Storage<?> store, Layout layout, Attachment child) {
        String rebuild = IncompleteRebuilds.REBUILD.replace(RemedyTemplate.CHILD, child.child()) + ".";
        return layout.sources().containsKey(child.stream())
                && store.lag().read().problems().stream()
                        .anyMatch(problem -> problem.remedy().equals(rebuild));
    }
}
