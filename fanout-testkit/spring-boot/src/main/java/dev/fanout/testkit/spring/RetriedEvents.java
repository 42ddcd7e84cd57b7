// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Inspector.Delivery.State;
import dev.fanout.Inspector.Published;
import dev.fanout.Status;
import dev.fanout.internal.bridge.DeliveryTrace;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.context.ApplicationContext;

/**
 * Finds out whether a child's lag consists only of failing events that are not parked yet. The lag cannot show that, because the
 * cursor stays at the first failing event while the child applies the later events of other entities.
 */
final class RetriedEvents {

    private final Fanout<?> fanout;
    private final Collection<UnfinishedDeliveries> observers;

    RetriedEvents(Fanout<?> fanout, ApplicationContext context) {
        this.fanout = fanout;
        this.observers =
                context.getBeansOfType(UnfinishedDeliveries.class, false, false).values();
    }

    /** Returns whether a partition has failing events, and nothing else to deliver but the later events of their entities. */
    boolean areAllThatRemains(Status.Child child) {
        if (child.lag().events() == 0 || child.failure().isEmpty()) {
            return false;
        }
        List<Published> records = fanout.children().list().stream()
                .filter(stored -> stored.name().equals(child.child()))
                .flatMap(stored -> fanout.inspect().tail(stored.stream(), "", Integer.MAX_VALUE).records().stream())
                .filter(one -> one.partition() == child.partition()
                        && one.position() >= child.position()
                        && one.position() < child.head())
                .toList();
        if (records.size() < child.pending() || records.stream().noneMatch(one -> hasFailed(child, one))) {
            return false;
        }
        Map<EntityRef, List<Published>> entities = records.stream()
                .collect(Collectors.groupingBy(one -> one.event().entity()));
        return entities.entrySet().stream()
                .allMatch(entity -> isDoneOrFailing(child, entity.getKey(), entity.getValue()));
    }

    private boolean isDoneOrFailing(Status.Child child, EntityRef entity, List<Published> records) {
        return DeliveryTrace.read(fanout.inspect(), entity).stream()
                .filter(trace -> trace.delivery().child().equals(child.child()))
                .allMatch(trace -> trace.nextVersion() == 0
                        || trace.delivery().state() == State.PARKED
                        || trace.delivery().state() == State.EXCLUDED
                        || records.stream()
                                .anyMatch(
                                        one -> one.event().version() == trace.nextVersion() && hasFailed(child, one)));
    }

    /** Only {@link AutoConfigureFanout} observes the calls. Without it, only the event at the cursor is known to fail. */
    private boolean hasFailed(Status.Child child, Published record) {
        if (observers.isEmpty()) {
            return record.position() == child.position()
                    && child.failure().filter(Status.Failure::current).isPresent();
        }
        return observers.stream()
                .anyMatch(observer ->
                        observer.hasFailed(child.child(), record.event().id()));
    }
}
