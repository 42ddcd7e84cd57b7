// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.internal.store.AuditRecords.Counts;
import dev.fanout.internal.store.AuditRecords.Phase;
import org.jspecify.annotations.Nullable;

/** Consecutive pages of a pass. The checkpoint passes them once their suspects are judged. */
final class Segment {

    Phase nextPhase = Phase.EXPECTED;

    @Nullable
    String nextPosition;

    long checked;
    long skipped;
    Counts unlisted = Counts.NONE;
    int openSuspects;
}
