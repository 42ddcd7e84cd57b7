// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/**
 * Writes and reads the markers in the column {@code attachment.epoch}. Other classes only compare whole epochs.
 *
 * <p>The markers are a stored format: nodes of different releases MUST agree on them, and SQL statements repeat two. Add no
 * marker: a new fact gets a column. ID stands for 16 random hexadecimal digits.
 *
 * <ul>
 *   <li>{@code ID}: The attachment is a child's first, or that of an operator's rebuild.
 *   <li>{@code awaiting-ID}: The child receives nothing until its backfill begins.
 *   <li>{@code backfill-ID}: A module's backfill has replaced the attachment, without emptying the child's store.
 *   <li>{@code backfill-history-ID}: Likewise, but for a child that was awaiting its backfill.
 * </ul>
 *
 * <p>The epoch of a rebuild or a backfill can have two suffixes, in this order:
 *
 * <ul>
 *   <li>{@code -HASH}: The fingerprint of the widened filters and upstream discards that were known at its start.
 *   <li>{@code -gaps}: The previous attachment may have missed events.
 * </ul>
 */
public final class AttachmentEpochs {

    public static final String AWAITING = "awaiting-";
    public static final String BACKFILL = "backfill-";
    public static final String HISTORY_BACKFILL = BACKFILL + "history-";
    public static final String GAPS = "-gaps";

    private AttachmentEpochs() {}

    public static String awaiting(String id) {
        return AWAITING + id;
    }

    public static boolean isAwaiting(String epoch) {
        return epoch.startsWith(AWAITING);
    }

    public static String withoutAwaiting(String epoch) {
        return epoch.replace(AWAITING, "");
    }

    public static String backfill(String id) {
        return BACKFILL + id;
    }

    /** Returns whether an epoch is that of either kind of backfill. */
    public static boolean isBackfill(String epoch) {
        return epoch.startsWith(BACKFILL);
    }

    /** Returns the epoch that follows an awaiting one. It has gaps, because the child has received nothing yet. */
    public static String historyBackfill(String id) {
        return withGaps(HISTORY_BACKFILL + id);
    }

    public static boolean isHistoryBackfill(String epoch) {
        return epoch.startsWith(HISTORY_BACKFILL);
    }

    public static String fingerprint(int hash) {
        return "-" + Integer.toHexString(hash);
    }

    /** Returns whether an epoch has a result of {@link #fingerprint}. Every epoch has the empty fingerprint. */
    public static boolean hasFingerprint(String epoch, String fingerprint) {
        return epoch.contains(fingerprint);
    }

    public static String withGaps(String epoch) {
        return epoch + GAPS;
    }

    public static boolean hasGaps(String epoch) {
        return epoch.endsWith(GAPS);
    }
}
