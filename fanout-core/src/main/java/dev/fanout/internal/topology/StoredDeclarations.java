// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.internal.store.Layout;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Stores which of this node's children declare an option, because the process that removes records or repartitions a stream
 * may not declare them. Only the reconciler's thread calls it.
 *
 * <p>Each node repeats its declarations at every sweep. Two releases that disagree overwrite each other during a rollout,
 * and the remaining release wins afterwards, whichever node started last.
 */
public final class StoredDeclarations {

    private final Predicate<ChildSpec<?>> option;
    private final Consumer<Map<Integer, Boolean>> store;
    private final ChildRegistry<?> children;
    private Map<Integer, Boolean> stored = Map.of();

    public StoredDeclarations(
            ChildRegistry<?> children, Predicate<ChildSpec<?>> option, Consumer<Map<Integer, Boolean>> store) {
        this.option = option;
        this.store = store;
        this.children = children;
    }

    /** Stores the declarations if they or their attachments have changed, as they do in a rebuild. */
    public void onSurvey(Layout layout) {
        Map<Integer, Boolean> declared = new HashMap<>();
        for (Layout.Attachment attachment : layout.attachments()) {
            children.find(attachment.declared()).ifPresent(child -> declared.put(attachment.no(), option.test(child)));
        }
        if (!declared.isEmpty() && !declared.equals(stored)) {
            store.accept(declared);
        }
        stored = declared;
    }

    /** Makes the next survey store the declarations again. */
    public void sweep() {
        stored = Map.of();
    }
}
