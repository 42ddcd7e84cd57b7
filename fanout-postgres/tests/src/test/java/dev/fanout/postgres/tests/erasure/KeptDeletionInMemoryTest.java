// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.erasure;

import dev.fanout.Store;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

@Tag("long")
class KeptDeletionInMemoryTest extends KeptDeletionScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Store<MemoryTransaction> store() {
        return database.connect();
    }
}
