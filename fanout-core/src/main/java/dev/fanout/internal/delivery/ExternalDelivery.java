// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.delivery.ProjectionInvoker.Scope;
import dev.fanout.internal.runtime.ContextCalls;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Delivers to an external store. Holds no database connection; the worker writes the checkpoint afterwards. Thread-safe.
 *
 * <p>An external store cannot be fenced. A call therefore MUST NOT start once the lease may be lost: it would overwrite
 * the new owner's data with older data.
 *
 * @param context opened on the thread that calls the projection; all events of a batch then have one tenant
 * @param detector examines version conflicts
 */
public record ExternalDelivery(
        Projection projection,
        ProjectionInvoker invoker,
        @Nullable DeliveryContext context,
        ForeignVersionDetector detector)
        implements BatchDelivery {

    @Override
    public DeliveryResult deliver(Batch batch) throws Exception {
        if (!batch.slice().mayStart()) {
            return DeliveryResult.NOT_CALLED;
        }
        ForeignVersionDetector.Conflicts found = detector.begin(batch.records());
        Scope scope = new Scope(batch.attempts(), found::add);
        DeliveryResult result = batch.isPerEvent()
                ? new EventLoop(invoker, projection::apply, context, batch).run(scope)
                : invoker.call(batch.events(), this::applyInContext, scope, batch.clock());
        detector.end(found);
        return result;
    }

    private List<Outcome> applyInContext(List<Event> batch) throws Exception {
        return ContextCalls.callFor(context, batch.getFirst().entity().tenant(), () -> projection.apply(batch));
    }

    @Override
    public void beforeCheckpoint() {
        detector.report();
    }
}
