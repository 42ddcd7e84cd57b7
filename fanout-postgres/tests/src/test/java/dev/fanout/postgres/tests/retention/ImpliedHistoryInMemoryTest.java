// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

/** Tests the implied start from the history on the in-memory store. */
@Tag("long")
class ImpliedHistoryInMemoryTest extends ImpliedHistoryScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    FanoutBuilder<MemoryTransaction> builder() {
        return Fanout.builder(database.connect());
    }
}
