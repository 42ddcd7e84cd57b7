// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.append;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MemoryUnroutedTypesTest extends UnroutedTypesContract<MemoryTransaction> {

    private final VirtualPlatform time = VirtualPlatform.seeded(1);
    private final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));

    @Override
    Storage<MemoryTransaction> store() {
        return Storage.of(database.connect(time.another()));
    }

    @Override
    void until(BooleanSupplier condition) {
        assertThat(time.passUntil(condition, Duration.ofMinutes(1))).isLessThanOrEqualTo(Duration.ofMinutes(1));
    }
}
