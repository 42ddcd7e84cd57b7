// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import java.time.Duration;

/** The table in which triggers record the changes of documents. A store without triggers has none. */
public interface DocumentChanges {

    /** Returns whether a definition has unresolved changes. Costs one statement. */
    boolean exist(String definition);

    /** Replaces one batch of a huge or old backlog with a refresh, and returns whether more may remain. */
    boolean collapse();

    /** What a call of {@link Resolver#resolveBatch} found. */
    enum Batch {
        EMPTY,
        LAST,
        FULL
    }

    /** A projection that also consumes the table. The owner of its last partition calls it between deliveries. */
    interface Resolver {

        /** Returns the name of the definition. */
        String definition();

        /**
         * Resolves and deletes one batch of changes.
         *
         * @param muteWriters whether writers skip their notification meanwhile, so that the caller must poll afterwards
         */
        Batch resolveBatch(boolean muteWriters);
    }

    /** A projection that also looks for unrecorded changes. The owner of its last partition calls it between deliveries. */
    interface Sweep {

        /** Runs one short step, and returns the time until the next, at most a day. Reports its own failures. */
        Duration sweep();
    }

    /** A {@link dev.fanout.spi.Wakes.Hearer} that also receives the writers' notifications. */
    interface Listener {

        /** Called when a transaction has committed changes. */
        void documentsChanged(String definition);
    }
}
