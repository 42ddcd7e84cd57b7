// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.retention;

import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import org.junit.jupiter.api.Tag;

/** Tests that the memory store keeps unread records as PostgreSQL does. */
@Tag("long")
class UnreadRecordsInMemoryTest extends UnreadRecordsScenarios<MemoryTransaction> {

    private final MemoryDatabase database = MemoryDatabase.create();

    @Override
    Storage<MemoryTransaction> connect() {
        return Storage.of(database.connect());
    }

    @Override
    void age(Layout layout) {
        for (Layout.Stream stream : layout.streams()) {
            for (int partition = 0; partition < stream.partitions(); partition++) {
                database.ageRecords(new StreamPartition(stream.no(), partition), Long.MAX_VALUE, EIGHT_DAYS);
            }
        }
    }
}
