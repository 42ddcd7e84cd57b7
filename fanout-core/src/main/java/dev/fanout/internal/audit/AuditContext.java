// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.internal.runtime.CallWatchdog;
import dev.fanout.internal.store.AuditRecords;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The collaborators of one audit's worker.
 *
 * @param layout supplies the layout as of the node's last survey
 * @param mayCall whether the worker holds its lease and is not stopping
 * @param origin the monotonic time from which {@link #now} counts
 */
record AuditContext(
        AuditDefinition audit,
        Storage<?> store,
        AuditRecords records,
        EngineConfig<?> config,
        ProjectionCaller<?> projections,
        Supplier<Layout> layout,
        BooleanSupplier mayCall,
        long origin) {

    /** Returns the nanoseconds since the worker was created, which are never negative. */
    long now() {
        return store.platform().nanoTime() - origin;
    }

    /** Runs application code, and interrupts it after the handler timeout, or the child's if that is longer. Fails if no call may start. */
    <R> R call(String what, Callable<R> code) throws Exception {
        if (!mayCall.getAsBoolean()) {
            throw new CancellationException("the audit is stopping, or may have lost its lease");
        }
        try (CallWatchdog watchdog =
                CallWatchdog.unreported(store.platform(), config.longestTimeout(Stream.ofNullable(audit.child())))) {
            return Objects.requireNonNull(watchdog.callToEnd(null, code::call), () -> what + " returned null");
        }
    }
}
