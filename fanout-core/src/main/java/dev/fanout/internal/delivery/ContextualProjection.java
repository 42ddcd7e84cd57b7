// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.runtime.ContextCalls;
import java.util.List;

/** Calls an external projection in its tenant's context. {@link PerTenantDelivery} passes batches of one tenant. */
public record ContextualProjection(Projection target, DeliveryContext context) implements Projection {

    @Override
    public Outcome apply(Event event) throws Exception {
        return ContextCalls.callAndClose(
                ContextCalls.open(context, event.entity().tenant()), () -> target.apply(event));
    }

    @Override
    public List<Outcome> apply(List<Event> batch) throws Exception {
        return ContextCalls.callAndClose(
                ContextCalls.open(context, batch.get(0).entity().tenant()), () -> target.apply(batch));
    }
}
