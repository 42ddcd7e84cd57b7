// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** Tests that the memory store applies history policies as PostgreSQL does. */
@Tag("long")
class HistoryPolicyInMemoryTest extends HistoryPolicyScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();
    private MemoryStore store;

    @Override
    FanoutBuilder<MemoryTransaction> builder() {
        store = database.connect();
        return Fanout.builder(store);
    }

    @Override
    void expire(String stream) {
        int number = Storage.of(store).leases().survey().layout().stream(stream)
                .orElseThrow()
                .no();
        database.ageRecords(new StreamPartition(number, 0), Long.MAX_VALUE, Duration.ofDays(30));
    }
}
