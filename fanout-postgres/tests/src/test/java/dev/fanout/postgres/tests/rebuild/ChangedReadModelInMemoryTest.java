// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

@Tag("long")
class ChangedReadModelInMemoryTest extends ChangedReadModelScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Storage<MemoryTransaction> connect() {
        return Storage.of(database.connect());
    }
}
