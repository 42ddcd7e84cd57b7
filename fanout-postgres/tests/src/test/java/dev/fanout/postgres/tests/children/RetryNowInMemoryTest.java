// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import org.junit.jupiter.api.Tag;

@Tag("long")
class RetryNowInMemoryTest extends RetryNowScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Link<MemoryTransaction> connect() {
        MemoryStore store = database.connect();
        return new Link<>(Storage.of(store), store::cut);
    }

    @Override
    void write(MemoryTransaction tx, String id, String line) {
        tx.put(id, tx.get(id).orElse("") + line + "\n");
    }

    @Override
    List<String> journal(String id) {
        return database.row(id).orElse("").lines().toList();
    }
}
