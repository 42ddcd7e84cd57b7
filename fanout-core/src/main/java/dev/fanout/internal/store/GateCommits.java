// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.internal.store.Cursors.Checkpoint;
import java.util.Map;

/**
 * A delivery's transaction can commit only its entity's gate. Such transactions are independent of
 * each other, and the cursor follows in a later checkpoint. Every store accepts two more forms of {@link Checkpoint}:
 *
 * <ul>
 *   <li>A <em>gate commit</em> has at most one gate, and ends at the checkpoint where it starts. The store fences it and
 *       verifies its last record as usual. It also requires that checkpoint or a later one, and that the entity's gate is
 *       the passed version. An event whose commit response was lost therefore cannot take effect twice.
 *   <li>A <em>confirming checkpoint</em> passes the versions that it raises. The store writes no gate, but requires that
 *       each has reached its version. Otherwise the cursor could pass an event whose commit a server crash has undone.
 * </ul>
 *
 * <p>A failed requirement is a {@code StaleStateException}. A gate may be missing if the history no longer has its event,
 * because a history window removes both.
 *
 * <p>The next owner needs no confirmation, and so may be of an earlier release. Its lease is committed after the gates that
 * it reads, and a crash loses only the latest commits.
 */
public final class GateCommits {

    private GateCommits() {}

    public static boolean isGateCommit(Checkpoint advance) {
        return advance.to().equals(advance.from());
    }

    /** Returns the gates that a checkpoint requires. */
    public static Map<Long, Long> confirmed(Checkpoint checkpoint) {
        return checkpoint.gates().equals(checkpoint.passed()) ? checkpoint.gates() : Map.of();
    }

    /** Returns what a checkpoint writes. */
    public static Checkpoint withoutConfirmed(Checkpoint checkpoint) {
        if (confirmed(checkpoint).isEmpty()) {
            return checkpoint;
        }
        return new Checkpoint(
                checkpoint.lease(),
                checkpoint.attachment(),
                checkpoint.partition(),
                checkpoint.from(),
                checkpoint.to(),
                Map.of(),
                Map.of(),
                checkpoint.parking(),
                checkpoint.forwarded(),
                checkpoint.enqueued(),
                checkpoint.last());
    }
}
