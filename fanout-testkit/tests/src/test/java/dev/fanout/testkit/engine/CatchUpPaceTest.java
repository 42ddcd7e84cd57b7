// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.InstanceSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.ReadingStore;
import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** An instance catches up on a database that can't do much within the time that an answer may take. */
class CatchUpPaceTest extends QueueScene {

    private int most = Integer.MAX_VALUE;

    @Override
    Storage<MemoryTransaction> connect() {
        return ReadingStore.around(super.connect(), (log, partition, from, limit, bytes, delay) -> {
            Log.Batch slab = log.read(partition, from, limit, bytes, delay);
            if (slab.records().size() > most) {
                throw new StoreUnavailableException("no answer in time", new IllegalStateException());
            }
            return slab;
        });
    }

    @Test
    void a_step_that_took_too_long_is_tried_again_with_less() {
        start();
        change(IntStream.range(0, 300).mapToObj(String::valueOf).toArray(String[]::new));
        most = 100;

        queue.register(InstanceSpec.of("late").fromBeginning());
        time.pass(Duration.ofMinutes(1));

        assertThat(line("late")).hasSize(300);
    }
}
