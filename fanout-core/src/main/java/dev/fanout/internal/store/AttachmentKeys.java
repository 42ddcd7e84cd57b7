// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/**
 * Lists the keys of the JSON object in the column {@code attachment.declared}. Only SQL statements read and write the object, and
 * {@code StoredFormatsTest} checks that they use exactly these keys.
 *
 * <p>The keys are a stored format: nodes of different releases MUST agree on them. A statement MUST keep the keys that it does not
 * know, and a reader MUST expect any key to be absent. Add no key: a new fact gets a column.
 */
public final class AttachmentKeys {

    /** A boolean: whether the child started at the oldest retained record, and not at the tail. */
    public static final String FROM_BEGINNING = "fromBeginning";

    /** True if the documents module may backfill the child, false after a reattachment, and absent if the backfill was declined. */
    public static final String NEW = "new";

    /** The text of the current filter; absent for none. The function {@code filter_digest} also reads it. */
    public static final String FILTER = "filter";

    /** The last 16 distinct filters, oldest first, with an empty text for none; absent until the filter changes. */
    public static final String FILTERS = "filters";

    /** An object whose keys are the notes of the {@linkplain FilterHistories filter history}. {@link Notes} has their prefixes. */
    public static final String FILTER_NOTES = "filterNotes";

    /** The declared delay that an operator has overridden, in microseconds. A deploy's change of the delay removes it. */
    public static final String REPLACED_DELAY = "replacedDelay";

    /** True once the projection's kind has changed. Processes that declare the previous kind then keep running it. */
    public static final String KIND_CHANGED = "kindChanged";

    /** The child's current name, in the detached row that reserves a former name. */
    public static final String RENAMED_TO = "renamedTo";

    /** An object whose keys are the entity types for which an operator has resolved {@code events_not_routed}. */
    public static final String UNROUTED = "unrouted";

    /**
     * An array of the child's gains, oldest first. Each has the components of {@link Gains.Gain} as keys, and also {@code upTo} (the
     * highest sequence number before the change), {@code cursors} (the positions then, by stream number and partition) and
     * {@code ahead} (the sequence numbers of up to 100 events that the child had yet to pass).
     */
    public static final String GAINS = "gains";

    /**
     * The state of the proof that a moved database has every event that the child received. Its keys are {@code attachment} (the
     * number that it applies to), {@code from} and {@code to} (the incarnations), {@code tokens} (the sum of the child's fencing
     * tokens), {@code owners} and {@code nodes} (the lease owners and all nodes at the move), {@code waiting} (the nodes, or
     * {@code operator}, that have yet to report), {@code accepted} (whether an earlier loss was accepted) and {@code proved}.
     */
    public static final String PROMOTION = "promotion";

    private AttachmentKeys() {}

    /** The prefixes of the keys under {@link AttachmentKeys#FILTER_NOTES}. */
    public static final class Notes {

        /** Precedes the fingerprint of a filter that a node has run with. */
        public static final String RAN = "ran ";

        /** Precedes the fingerprint of a filter that a narrower one is replacing, until no node has had it for one lease. */
        public static final String OUTGOING = "outgoing ";

        /** Precedes the fingerprint of a filter that has missed events. */
        public static final String MISSED = "missed ";

        /** Precedes a type whose events were missed, which also concerns filters that are declared later. */
        public static final String MISSED_TYPE = "type ";

        /** Precedes a random number. A node has taken notes of missed events, and has yet to mark the child. */
        public static final String MARK_DUE = "mark ";

        /** Precedes the fingerprints of a handler's filter and code, and its application's name, separated by spaces. */
        public static final String ORIGIN = "origin ";

        private Notes() {}
    }
}
