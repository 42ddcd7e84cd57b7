// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Rechecks and repairs the stored findings at the start of a requested pass, so that an operator need not wait for its end.
 *
 * <p>Findings that the pass adds count against the cap, but are repaired only at its end, when their number is known.
 */
final class KnownFindings {

    private enum Stage {
        /** Clears the findings whose entries are right, and lists the others. */
        RECHECK,
        /** Waits until the pass has judged a sample of the store. */
        AWAIT_SAMPLE,
        /** Confirms the listed findings again, and repairs them. */
        REPAIR,
        /** Waits for the repairs that need a delivery. The end of the pass would otherwise repair those entries again. */
        VERIFY,
        DONE
    }

    private final Comparison comparison;
    private final AuditState state;
    private final Suspects suspects;
    private final Repairer repairer;
    private final List<AuditedStore.Key> wrong = new ArrayList<>();
    private final List<AuditedStore.Key> unjudged = new ArrayList<>();

    private Stage stage;
    private @Nullable String lastKey;
    private int submitted;

    KnownFindings(Comparison comparison, AuditState state, Suspects suspects, Repairer repairer) {
        this.comparison = comparison;
        this.state = state;
        this.suspects = suspects;
        this.repairer = repairer;
        this.stage = state.isPassRequested() && state.storedFindings() > 0 ? Stage.RECHECK : Stage.DONE;
    }

    /** Ends a stage whose suspects are all judged. */
    void advance() {
        unjudged.removeIf(key -> !suspects.contains(key));
        if (isRepairing() && submitted == wrong.size() && unjudged.isEmpty()) {
            stage = stage == Stage.REPAIR ? Stage.VERIFY : Stage.DONE;
            submitted = 0;
        }
    }

    boolean isRepairing() {
        return stage == Stage.REPAIR || stage == Stage.VERIFY;
    }

    /** Returns whether {@link #step} has work. */
    boolean isReady(boolean mayStartRepair) {
        return switch (stage) {
            case RECHECK -> true;
            case AWAIT_SAMPLE -> mayStartRepair;
            case REPAIR, VERIFY -> submitted < wrong.size();
            case DONE -> false;
        };
    }

    /** Processes one page, and returns the number of rows to charge to the budget. */
    int step(int limit) throws Exception {
        if (stage == Stage.RECHECK) {
            return recheck(limit);
        }
        if (stage == Stage.AWAIT_SAMPLE) {
            state.sync();
            stage = state.findings() > 0 && repairer.isAllowed() ? Stage.REPAIR : Stage.DONE;
            return 1;
        }
        List<AuditedStore.Key> keys = wrong.subList(submitted, Math.min(wrong.size(), submitted + limit));
        int rechecks = suspects.add(comparison.observe(keys), null, stage == Stage.REPAIR);
        unjudged.addAll(keys);
        submitted += keys.size();
        return keys.size() + rechecks;
    }

    private int recheck(int limit) throws Exception {
        Comparison.Page page = comparison.findingsPage(lastKey, limit);
        for (Observation one : page.doubtful()) {
            if (one.isRight()) {
                state.clear(one.key());
            } else if (state.cap() > 0) {
                wrong.add(one.key());
            }
        }
        lastKey = page.next();
        if (lastKey == null) {
            stage = wrong.isEmpty() ? Stage.DONE : Stage.AWAIT_SAMPLE;
        }
        return page.rows();
    }
}
