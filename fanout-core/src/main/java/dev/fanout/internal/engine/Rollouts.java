// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.internal.cluster.DelayRollout;
import dev.fanout.internal.cluster.FilterRollout;
import dev.fanout.internal.cluster.HandlerMonitor;
import dev.fanout.internal.cluster.Membership;
import dev.fanout.internal.cluster.NodeCapabilities;
import dev.fanout.internal.consumer.DeclaredInstances;
import dev.fanout.internal.ratelimit.RateLimiter;
import dev.fanout.internal.store.Leases.Node;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.topology.ChildRegistry;
import java.util.List;

/** This process's declarations, and the services that reconcile them with what other nodes declare. */
record Rollouts<T>(
        ChildRegistry<T> childRegistry,
        NodeCapabilities nodeCapabilities,
        FilterRollout filterRollout,
        HandlerMonitor handlerMonitor,
        DelayRollout delayRollout,
        RateLimiter rateLimiter,
        DeclaredInstances declaredInstances) {

    /** MUST precede the node's joining. */
    void starting() {
        nodeCapabilities.refresh();
        filterRollout.starting();
        handlerMonitor.starting();
    }

    /** Reconciles filters, delays and rates. Runs {@code changed} if the node has new capabilities to advertise. */
    void onSurvey(Survey survey, List<Node> alive, Membership membership, Runnable changed) {
        // The whole queue may be waiting for an instance to change.
        if (nodeCapabilities.hasUnknownFilters() && nodeCapabilities.refresh()) {
            changed.run();
        }
        filterRollout.onSurvey(survey, alive, membership.isWithdrawn());
        if (delayRollout.onSurvey(survey.layout(), alive, membership.isWithdrawn())) {
            changed.run();
        }
        rateLimiter.onSurvey(survey.layout(), alive, membership.isWithdrawn());
    }
}
