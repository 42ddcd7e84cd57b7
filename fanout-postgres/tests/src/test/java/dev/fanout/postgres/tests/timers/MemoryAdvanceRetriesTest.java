// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.timers;

import dev.fanout.Store;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MemoryAdvanceRetriesTest extends AdvanceRetriesContract<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Store<MemoryTransaction> store() {
        return database.connect();
    }
}
