// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.StartRefusedException;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Throwables;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.RebuildRequests;
import dev.fanout.internal.store.RebuildRequests.Request;

/**
 * Executes the pending rebuild requests for the children that this node declares. Runs only when a survey shows one.
 * Several nodes may try at once; the store accepts the first answer and rolls back the others.
 */
public record RebuildRequestWorker(RebuildPlanner<?> planner) implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(RebuildRequestWorker.class);

    @Override
    public NextStep step() {
        RebuildRequests requests = planner.store().rebuildRequests();
        for (Request request : requests.pending()) {
            if (planner.childRegistry().find(request.child()).isPresent()) {
                execute(requests, request);
            }
        }
        return NextStep.ON_SIGNAL;
    }

    private void execute(RebuildRequests requests, Request request) {
        try {
            if (requests.begin(request.id(), planner.order(request.child(), request.options()))) {
                LOG.info("accepted a rebuild request child={} options={}", request.child(), request.options());
                planner.permitTakeover(request.child(), request.options());
                planner.expectOrder(request.child());
            }
        } catch (StartRefusedException refused) {
            StartRefusedException explained = BlockedRebuilds.explain(planner.store(), request.child(), refused);
            requests.refuse(request.id(), String.valueOf(explained.getMessage()));
        } catch (StoreUnavailableException down) {
            throw down; // the request stays pending, and the step is retried
        } catch (RuntimeException failure) {
            LOG.warn("a rebuild request failed child={}", request.child(), failure);
            requests.refuse(
                    request.id(),
                    "child '" + request.child() + "' is not rebuilt: node "
                            + planner.engineConfig().nodeName() + " failed with " + Throwables.text(failure));
        }
    }

    @Override
    public String name() {
        return "rebuild-requests";
    }
}
