// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

/** The table in which triggers record changes by topic, for the periodic work of children. The memory store has no triggers, so only tests add changes there. */
public interface PendingChanges {

    /** Returns whether a topic has unresolved changes. Costs one statement. */
    boolean exist(String topic);

    /** Replaces one batch of a huge or old backlog with a refresh, and returns whether more may remain. */
    boolean collapse();

    /** A {@link dev.fanout.internal.store.Notifications.Listener} that also receives the writers' notifications. */
    interface Listener {

        /** Called when a transaction has committed changes. */
        void changesCommitted(String topic);
    }
}
