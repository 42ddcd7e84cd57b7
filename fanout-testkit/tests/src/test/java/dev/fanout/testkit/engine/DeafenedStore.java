// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.Store;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;

/** Lets a test tell a node that it has lost its listener. */
final class DeafenedStore extends Store<MemoryTransaction> {

    private final Storage<MemoryTransaction> storage;
    private final List<Notifications.Listener> hearers = new ArrayList<>();

    DeafenedStore(MemoryStore store) {
        storage = Parts.intercept(Storage.of(store), Notifications.class, "listen", call -> {
            hearers.add(call.argument(0));
            return call.proceed();
        });
    }

    @Override
    protected Storage<MemoryTransaction> storage() {
        return storage;
    }

    void deafen() {
        hearers.forEach(Notifications.Listener::disconnected);
    }
}
