// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.StartRefusedException;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.EmptiedSchemas;
import dev.fanout.internal.store.Storage;
import java.time.Duration;

/** Opens the store again after its tables were emptied, and reports in the status if it refuses. Thread-safe. */
final class EmptiedSchemaRecovery {

    private final Storage<?> store;
    private final Duration reportValidity;
    private final Runnable reopen;
    private boolean unfinished;
    private int refusals;

    EmptiedSchemaRecovery(Storage<?> store, Duration reconcileInterval, Runnable reopen) {
        this.store = store;
        this.reportValidity = reconcileInterval.multipliedBy(2).plusSeconds(5);
        this.reopen = reopen;
    }

    /**
     * Recovers if necessary, and returns whether the tables were emptied.
     *
     * @param suspected whether to query the store; otherwise only a failed or refused recovery is repeated
     */
    synchronized boolean run(boolean suspected) {
        unfinished = unfinished
                || ((suspected || refusals > 0)
                        && store.emptiedSchemas()
                                .filter(EmptiedSchemas::isEmptiedSinceOpen)
                                .isPresent());
        if (!unfinished) {
            refusals = 0;
            return false;
        }
        try {
            reopen.run();
            refusals = 0;
        } catch (StartRefusedException refused) {
            // The first refusal may have met a cleaner that empties one table at a time.
            if (++refusals > 1) {
                String cause = String.valueOf(refused.getMessage());
                String remedy = "Restore the database from a backup. In a test, empty all of fanout's tables together.";
                store.lag().report(ProblemKind.TABLES_EMPTIED.problem("recovery", cause, remedy), reportValidity);
            }
        }
        unfinished = false;
        return true;
    }
}
