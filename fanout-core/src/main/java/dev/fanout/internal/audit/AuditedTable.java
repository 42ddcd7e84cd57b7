// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.FanoutException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** An audited store that knows its columns' types, but not how the child's projection computes their values. */
public interface AuditedTable extends AuditedStore {

    /** Delivers the last event of one entity to the child's projection again, marked as replayed. */
    interface Redelivery {

        /** Returns whether the expected content was computed from the event, and not read from a source. */
        boolean isExpectedFromEvent();

        /** Returns whether the child declares that each event has its entity's whole state. */
        boolean hasWholeState();

        /** Returns whether the projection writes in a transaction of the primary database. */
        boolean isTransactional();

        /** Returns whether the event's delivery wrote the row with this revision; false if that is unknown. */
        boolean hasWritten(String revision);

        /** Counts the writes so far as part of the event's delivery. */
        void claimWrites();

        /** Runs work in a transaction for a transactional projection, and always rolls it back. */
        void dryRun(DryRun work) throws Exception;

        /** Runs work while the entity can get no newer event. Returns false without running it if it has one. */
        boolean exclusively(Callable<Boolean> work) throws Exception;

        /**
         * Calls the projection, and returns why it failed; empty if it acknowledged the event.
         *
         * @param tx the handle of a {@link #dryRun}; null for an external projection
         */
        Optional<String> deliver(@Nullable Object tx) throws InterruptedException;
    }

    /** Says why one entry cannot be repaired, and what to do. The repair of the other entries continues. */
    final class Refusal extends FanoutException {
        private static final long serialVersionUID = 1;

        /** Creates a refusal whose message holds no content. */
        public Refusal(String message) {
            super(message);
        }
    }

    /** The work of a transaction that is rolled back. */
    @FunctionalInterface
    interface DryRun {

        /** Does the work with the store's transaction handle. */
        void in(Object tx) throws Exception;
    }

    /** Returns the paths of the fields whose values differ; none if the entry is right. */
    List<String> differences(String expected, String actual);

    /**
     * Repairs an entry that a projection writes.
     *
     * @param redelivery null if no stored event describes the entry
     * @return false if the entry or its entity has changed, and nothing was written
     * @throws Refusal if the entry cannot be repaired safely
     */
    boolean repair(Repair repair, @Nullable Redelivery redelivery) throws Exception;
}
