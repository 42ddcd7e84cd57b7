// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.children;

import dev.fanout.documents.internal.runtime.OpenDefinition;
import dev.fanout.internal.store.AttachmentEpochs;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored state of a child that receives documents, whichever process declares it.
 *
 * @param lateAt the time before which the child has missed events, or null if it has missed none
 * @param incomplete whether the rebuild that created this attachment is running or was cancelled
 * @param running whether a started node declares the child, and it is not paused
 * @param reattached whether its store may hold documents from an earlier attachment
 * @param refreshedAt for a late child, the end of the last complete refresh, which may have republished what it lacks
 */
record AttachedChild(
        int attachment,
        String name,
        String epoch,
        @Nullable String lateAt,
        boolean rebuilding,
        boolean incomplete,
        boolean needsBackfill,
        boolean running,
        boolean reattached,
        @Nullable String refreshedAt) {

    /** Reads the children that the definition does not list as partial. */
    static List<AttachedChild> read(OpenDefinition context) {
        return context
                .call(tx -> context.sql()
                        .call(tx, "read-children")
                        .set("definition", context.name())
                        .query(AttachedChild::map))
                .stream()
                .filter(child -> !context.definition().partialChildren.contains(child.name()))
                .toList();
    }

    private static AttachedChild map(ResultSet row) throws SQLException {
        return new AttachedChild(
                row.getInt("no"),
                row.getString("child"),
                row.getString("epoch"),
                row.getString("late_at"),
                row.getBoolean("rebuilding"),
                row.getBoolean("incomplete"),
                row.getBoolean("needs_backfill"),
                row.getBoolean("running"),
                row.getBoolean("reattached"),
                row.getString("refreshed_at"));
    }

    /** MUST wait for a started node: until its {@code open} has run, that process can still decline the backfill. */
    boolean canStartBackfill() {
        return needsBackfill && running && !rebuilding;
    }

    boolean awaitsBackfill() {
        return needsBackfill || (incomplete && AttachmentEpochs.isBackfill(epoch));
    }
}
