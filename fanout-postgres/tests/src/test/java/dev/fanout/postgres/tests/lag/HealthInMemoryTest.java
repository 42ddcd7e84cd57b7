// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.lag;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

/** Tests the health of the status on the memory store. */
@Tag("long")
class HealthInMemoryTest extends HealthScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Storage<MemoryTransaction> connect() {
        return Storage.of(database.connect());
    }
}
