// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.retention;

import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Retention;
import dev.fanout.internal.topology.ChildRegistry;
import java.util.HashMap;
import java.util.Map;

/**
 * Stores which of this node's children declare {@code dropBehind}, because the node that removes records may not declare
 * them. Only the reconciler's thread calls it.
 *
 * <p>Each node repeats its declarations at every sweep. Two releases that disagree overwrite each other during a rollout,
 * and the remaining release wins afterwards, whichever node started last.
 */
public final class DropBehindDeclarations {

    private final Retention retention;
    private final ChildRegistry<?> children;
    private Map<Integer, Boolean> stored = Map.of();

    public DropBehindDeclarations(Retention retention, ChildRegistry<?> children) {
        this.retention = retention;
        this.children = children;
    }

    /** Stores the declarations if they or their attachments have changed, as they do in a rebuild. */
    public void onSurvey(Layout layout) {
        Map<Integer, Boolean> declared = new HashMap<>();
        for (Layout.Attachment attachment : layout.attachments()) {
            children.find(attachment.declared()).ifPresent(child -> declared.put(attachment.no(), child.dropsBehind()));
        }
        if (!declared.isEmpty() && !declared.equals(stored)) {
            retention.storeDropBehind(declared);
        }
        stored = declared;
    }

    /** Makes the next survey store the declarations again. */
    public void sweep() {
        stored = Map.of();
    }
}
