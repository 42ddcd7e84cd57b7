// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.order;

import dev.fanout.Store;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import org.junit.jupiter.api.Tag;

@Tag("long")
class JoinHoldInMemoryTest extends JoinHoldScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Store<MemoryTransaction> connect() {
        return database.connect();
    }

    @Override
    void write(MemoryTransaction tx, String id) {
        tx.put("written", tx.get("written").orElse("") + id + "\n");
    }

    @Override
    void clear(MemoryTransaction tx) {
        tx.put("written", "");
    }

    @Override
    List<String> written() {
        return database.row("written").orElse("").lines().toList();
    }
}
