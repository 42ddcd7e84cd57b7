// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Reports the failures for which a checkpoint parks entities, as soon as it has committed. */
final class ParkingObserver {

    private ParkingObserver() {}

    static Storage<MemoryTransaction> around(
            Storage<MemoryTransaction> store, Consumer<List<Cursors.Blocked>> onStored) {
        Consumer<Checkpoint> report = checkpoint -> {
            if (!checkpoint.parking().blocked().isEmpty()) {
                onStored.accept(checkpoint.parking().blocked());
            }
        };
        return Parts.intercept(store, Cursors.class, "advance", call -> {
            if (call.argument(0) instanceof Checkpoint checkpoint) {
                call.proceed();
                report.accept(checkpoint);
                return null;
            }
            Cursors.Delivery<MemoryTransaction> delivery = call.argument(1);
            List<Checkpoint> written = new ArrayList<>();
            boolean committed = store.cursors().advance(call.argument(0), tx -> {
                Checkpoint checkpoint = delivery.in(tx);
                if (checkpoint != null) {
                    written.add(checkpoint);
                }
                return checkpoint;
            });
            if (committed) {
                written.forEach(report);
            }
            return committed;
        });
    }
}
