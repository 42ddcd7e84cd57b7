// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.internal.runtime.BackgroundCall;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Platform;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;

/**
 * Adds a network round trip to a cursor's reads and checkpoints, in virtual time.
 *
 * <p>A background call cannot advance time on the only thread: the cursor's next step would run inside it, and wait for it forever.
 * It starts one round trip late instead, and then returns at once. A cursor that needs it sooner pays a whole round trip.
 */
final class DistantStore {

    private final VirtualPlatform time;
    private final Duration trip;
    private boolean inBackground;

    private DistantStore(VirtualPlatform time, Duration trip) {
        this.time = time;
        this.trip = trip;
    }

    static Storage<MemoryTransaction> connect(MemoryDatabase database, VirtualPlatform time, Duration trip) {
        DistantStore distant = new DistantStore(time, trip);
        Platform platform = (Platform) Intercepted.proxy(Platform.class, time, distant::postponeBackgroundCall);
        return Intercepted.store(Storage.of(database.connect(platform)), Cursors.class, distant::addRoundTrip);
    }

    private Object postponeBackgroundCall(Intercepted.Call call) throws Throwable {
        if (call.method().getName().equals("execute")
                && call.arguments()[0] instanceof Runnable task
                && task.getClass().getNestHost() == BackgroundCall.class) {
            return time.schedule(trip, () -> {
                inBackground = true;
                task.run();
                inBackground = false;
            });
        }
        return call.proceed();
    }

    private Object addRoundTrip(Intercepted.Call call) throws Throwable {
        if (!inBackground && (call.is("gates") || call.is("earlier") || call.is("advance"))) {
            time.pass(trip);
        }
        return call.proceed();
    }
}
