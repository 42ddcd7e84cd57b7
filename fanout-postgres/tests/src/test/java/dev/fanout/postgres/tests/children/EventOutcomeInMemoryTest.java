// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.children;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

@Tag("long")
class EventOutcomeInMemoryTest extends EventOutcomeScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Storage<MemoryTransaction> newStore() {
        return Storage.of(database.connect());
    }
}
