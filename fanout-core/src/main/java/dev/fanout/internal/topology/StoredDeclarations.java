// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.ChildSpec;
import dev.fanout.internal.store.Layout;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/**
 * Stores an option of this node's children, because the process that removes records, repartitions a stream or shows the
 * settings may not declare them. Only the reconciler's thread calls it.
 *
 * <p>Each node repeats its declarations at every sweep. Two releases that disagree overwrite each other during a rollout,
 * and the remaining release wins afterwards, whichever node started last.
 */
public final class StoredDeclarations<T, V> {

    private final BiFunction<ChildSpec<T>, Layout, V> option;
    private final Consumer<Map<Integer, V>> store;
    private final ChildRegistry<T> children;
    private Map<Integer, V> stored = Map.of();

    public StoredDeclarations(
            ChildRegistry<T> children, BiFunction<ChildSpec<T>, Layout, V> option, Consumer<Map<Integer, V>> store) {
        this.option = option;
        this.store = store;
        this.children = children;
    }

    /** Stores the declarations if they or their attachments have changed, as they do in a rebuild. */
    public void onSurvey(Layout layout) {
        Map<Integer, V> declared = new HashMap<>();
        for (Layout.Attachment attachment : layout.attachments()) {
            children.find(attachment.declared())
                    .ifPresent(child -> declared.put(attachment.no(), option.apply(child, layout)));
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
