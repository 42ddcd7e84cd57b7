// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import dev.fanout.ChildSpec;
import dev.fanout.Settings;
import dev.fanout.Status.Problem;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EventsBeforeAttachment;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reports the projections that are declared {@code fromBeginning()} but started after their stream's first record,
 * usually because retention had removed it. Their cursors lose nothing, so no count shows what their stores lack.
 */
public final class LateStartMonitor {

    private static final int SURVEYS_PER_CHECK = 10;

    private final Storage<?> store;
    private final Duration validFor;

    /** An attachment's start never changes, and a rebuild replaces the attachment. */
    private Map<String, Boolean> lateByEpoch = Map.of();

    private Set<String> reported = Set.of();
    private long surveys;

    public LateStartMonitor(Storage<?> store, Settings settings) {
        this.store = store;
        Duration twoChecks = settings.reconcileInterval().multipliedBy(2L * SURVEYS_PER_CHECK);
        this.validFor = twoChecks.plusSeconds(5);
    }

    /** Renews the reports for the declared children, and resolves those that no longer apply. */
    public void onSurvey(Layout layout, List<? extends ChildSpec<?>> declared) {
        if (++surveys % SURVEYS_PER_CHECK != 0) {
            return;
        }
        Map<String, Boolean> known = new HashMap<>();
        Set<String> late = new HashSet<>();
        for (ChildSpec<?> child : declared) {
            Attachment attachment = layout.attachment(child.name()).orElse(null);
            if (attachment == null
                    || !child.isFromBeginning()
                    || Inclusions.isAwaiting(attachment)
                    || !attachment.isProjection()) {
                continue;
            }
            Boolean cached = lateByEpoch.get(attachment.epoch());
            boolean isLate = cached != null ? cached : EventsBeforeAttachment.lacksUpTo(store, layout, attachment) > 0;
            known.put(attachment.epoch(), isLate);
            if (isLate) {
                late.add(child.name());
                store.lag().report(problem(child.name()), validFor);
            }
        }
        lateByEpoch = known;
        for (String child : reported) {
            if (!late.contains(child)) {
                store.lag().resolve(ProblemKind.LATE_START.id(), child);
            }
        }
        reported = late;
    }

    private static Problem problem(String child) {
        return ProblemKind.LATE_START.problem(
                child,
                "it is declared fromBeginning(), but has not received the oldest events",
                "Run `fanout rebuild " + child + "`. Only if losing them is acceptable, remove fromBeginning().");
    }
}
