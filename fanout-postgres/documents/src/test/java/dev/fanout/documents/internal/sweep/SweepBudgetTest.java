// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SweepBudgetTest {

    @Test
    void an_hour_stays_within_the_share_and_the_rate_of_batches_whatever_a_document_costs() {
        for (long nanosPerDocument : List.of(10_000L, 200_000L, 5_000_000L)) {
            SweepBudget budget = new SweepBudget(0.02, 500, 0);
            long now = 0;
            long busy = 0;
            int batches = 0;
            for (; now < Duration.ofHours(1).toNanos(); batches++) {
                long comparing = budget.batchSize() * nanosPerDocument;
                boolean tooSmall = budget.resize(budget.batchSize(), comparing);
                long work = comparing + Duration.ofMillis(100).toNanos();
                busy += work;
                now += work;
                now += budget.charge(work, tooSmall ? SweepBudget.Next.AT_ONCE : SweepBudget.Next.NEXT_INTERVAL, now)
                        .toNanos();
            }
            assertThat((double) busy / (double) now).isBetween(0.019, 0.021);
            assertThat(batches).isLessThan(185);
        }
    }
}
