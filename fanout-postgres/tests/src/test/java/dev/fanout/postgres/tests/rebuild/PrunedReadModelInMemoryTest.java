// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.rebuild;

import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

@Tag("long")
class PrunedReadModelInMemoryTest extends PrunedReadModelScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();
    private MemoryStore store;

    @Override
    Storage<MemoryTransaction> connect() {
        store = database.connect();
        return Storage.of(store);
    }

    @Override
    void expireLog() {
        for (Layout.Stream stream : Storage.of(store).leases().survey().layout().streams()) {
            database.ageRecords(new StreamPartition(stream.no(), 0), Long.MAX_VALUE, Duration.ofDays(8));
        }
    }
}
