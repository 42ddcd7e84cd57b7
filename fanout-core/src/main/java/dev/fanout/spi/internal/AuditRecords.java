// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spi.internal;

import dev.fanout.Audits.Finding;
import dev.fanout.Audits.Summary;
import dev.fanout.spi.Store;
import java.util.List;
import java.util.Optional;

/** Stores the progress and the findings of audits. */
public interface AuditRecords {

    /** Implemented by the {@link dev.fanout.spi.Distances} of a store that supports audits. */
    interface Provider {

        /** Returns the store's operations. */
        AuditRecords audits();
    }

    /** Returns a store's operations, or empty if it does not support audits. */
    static Optional<AuditRecords> of(Store<?> store) {
        return store.distances() instanceof Provider provider ? Optional.of(provider.audits()) : Optional.empty();
    }

    /** Reads the state of all audits, ordered by name. */
    List<Summary> summaries();

    /** Reads an audit's findings, oldest first. */
    List<Finding> findings(String audit, int limit);

    /** Requests a new pass that repairs up to {@code cap} entries. Returns its number, or 0 if the audit is not stored. */
    long request(String audit, int cap);

    /** Deletes an audit with its findings, and returns whether it was stored. */
    boolean remove(String audit);
}
