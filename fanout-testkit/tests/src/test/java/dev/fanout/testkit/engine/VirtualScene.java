// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;

/** A memory database whose clock follows virtual time. Tests declare one stream, with entities of the type "asset". */
abstract class VirtualScene {

    static final Duration SECOND = Duration.ofSeconds(1);
    static final Duration MINUTE = Duration.ofMinutes(1);
    static final Duration HOUR = Duration.ofHours(1);

    final VirtualPlatform time = VirtualPlatform.seeded(42);
    final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));

    /** Returns the store of a new node. */
    MemoryStore connect() {
        return database.connect(time.another());
    }

    /** Appends one event to each entity, in one transaction. */
    void append(Fanout<MemoryTransaction> fanout, String... ids) {
        try (MemoryTransaction tx = database.begin()) {
            for (String id : ids) {
                fanout.append(tx, Append.to("asset", id).event("changed", null));
            }
            tx.commit();
        }
    }

    StreamPartition firstPartition() {
        return new StreamPartition(
                Storage.of(connect())
                        .leases()
                        .survey()
                        .layout()
                        .streams()
                        .get(0)
                        .no(),
                0);
    }
}
