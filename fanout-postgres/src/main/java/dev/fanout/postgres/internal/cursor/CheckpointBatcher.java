// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.internal.cursor;

import dev.fanout.postgres.SqlFailedException;
import dev.fanout.postgres.internal.cursor.AdvanceManyCall.Verdict;
import dev.fanout.postgres.internal.jdbc.PipelinedTransactions;
import dev.fanout.postgres.internal.jdbc.StoreContext;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.FencedException;
import dev.fanout.spi.ForgottenException;
import dev.fanout.spi.UnreadableException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes checkpoints that change only a cursor and gates. Those of several children share one round trip and commit
 * ({@link GroupCommit}). Each is fenced and compared separately, so one failure does not affect the others.
 *
 * <p>A checkpoint with more than 512 gates is written alone, so that it does not delay the group. A group waits only
 * briefly for locks, for example during a lease change. After that, each caller writes alone and waits indefinitely.
 */
final class CheckpointBatcher {

    private static final int MANY_GATES = 512;

    private final StoreContext storeContext;
    private final PipelinedTransactions owned;
    private final GroupCommit<Written> shared;

    CheckpointBatcher(StoreContext storeContext) {
        this.storeContext = storeContext;
        this.owned = new PipelinedTransactions(storeContext.sessions());
        this.shared = new GroupCommit<>(
                piece -> piece.step.lease().resource(), piece -> 1 + gates(piece.step), this::writeTogether);
    }

    /** Returns whether a checkpoint changes only the cursor and gates. */
    static boolean isUsual(Advance step) {
        return step.parking().isEmpty()
                && step.forwarded().isEmpty()
                && step.enqueued().isEmpty()
                && step.to().counts().lost() <= step.from().counts().lost();
    }

    void write(Advance step) {
        Written piece = new Written(step);
        if (gates(step) > MANY_GATES || !shared.write(piece)) {
            write(List.of(piece), AdvanceManyCall.Wait.UNBOUND);
        }
        piece.report();
    }

    private static int gates(Advance step) {
        return step.gates().size() + step.passed().size();
    }

    private boolean writeTogether(List<Written> pieces) {
        try {
            write(pieces, AdvanceManyCall.Wait.BOUND);
        } catch (SqlFailedException | UnreadableException failure) {
            // Nothing was written, and it is unknown which checkpoint caused the failure.
            return false;
        } catch (RuntimeException | Error failure) {
            pieces.forEach(piece -> piece.failure = failure);
        }
        return true;
    }

    private void write(List<Written> pieces, AdvanceManyCall.Wait wait) {
        List<Written> ordered = pieces.stream()
                .sorted(Comparator.comparing(piece -> piece.step.lease().resource()))
                .toList();
        AdvanceManyCall call = new AdvanceManyCall(
                storeContext, ordered.stream().map(piece -> piece.step).toList(), wait);
        List<Verdict> verdicts =
                owned.run("advancing " + names(ordered), ordered.get(0).step.lease(), call::run);
        for (int i = 0; i < ordered.size(); i++) {
            ordered.get(i).verdict = verdicts.get(i);
        }
    }

    private static String names(List<Written> pieces) {
        String first = pieces.get(0).step.attachment().child();
        return pieces.size() == 1 ? first : first + " and " + (pieces.size() - 1) + " more";
    }

    /** A checkpoint and its outcome. The writing thread sets the outcome before it wakes the waiting thread. */
    private static final class Written {
        private final Advance step;
        private @Nullable Verdict verdict;
        private @Nullable Throwable failure;

        Written(Advance step) {
            this.step = step;
        }

        void report() {
            if (failure instanceof Error error) {
                throw error;
            }
            if (failure instanceof RuntimeException thrown) {
                throw thrown;
            }
            check(verdict, step);
        }
    }

    /** Throws unless the checkpoint was written. */
    static void check(@Nullable Verdict verdict, Advance step) {
        if (verdict == Verdict.FENCED) {
            throw new FencedException(step.lease());
        }
        if (verdict != Verdict.WRITTEN) {
            throw forgotten(step);
        }
    }

    private static ForgottenException forgotten(Advance step) {
        return new ForgottenException("the cursor of child " + step.attachment().child() + ", partition "
                + step.partition() + " is not at checkpoint " + step.from().step() + ", position "
                + step.from().position()
                + ", or the log does not hold what was delivered: the database has lost commits, or another process advanced it;"
                + " nothing was written");
    }
}
