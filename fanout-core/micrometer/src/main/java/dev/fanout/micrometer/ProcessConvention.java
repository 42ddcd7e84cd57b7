// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Event;
import dev.fanout.Outcome;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.GlobalObservationConvention;
import io.micrometer.observation.Observation;
import java.util.List;

/**
 * Names the observation {@code fanout.process} and its span {@code process <stream or queue>}, after OpenTelemetry's
 * messaging conventions. To change names or keys, register a subclass with the {@code ObservationRegistry}; in Spring
 * Boot, declare it as a bean.
 *
 * <p>It has the keys of {@link AppendConvention}, with the operation "process" and the stream or queue as the
 * destination. {@code messaging.consumer.group.name} is the handler or queue. {@code fanout.outcome} is applied,
 * skipped, retry, parked, unknown or failed, or none while the call runs. The outcomes parked, unknown and failed mark
 * the span as an error.
 */
public class ProcessConvention implements GlobalObservationConvention<ProcessContext> {

    /** Creates the convention. */
    public ProcessConvention() {}

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof ProcessContext;
    }

    @Override
    public String getName() {
        return "fanout.process";
    }

    @Override
    public String getContextualName(ProcessContext context) {
        return "process " + context.getDelivery().source();
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(ProcessContext context) {
        return MessagingKeys.operation("process", context.getDelivery().source())
                .and("messaging.consumer.group.name", context.getDelivery().child())
                .and("fanout.outcome", outcome(context));
    }

    @Override
    public KeyValues getHighCardinalityKeyValues(ProcessContext context) {
        List<Event> events = context.getDelivery().events();
        KeyValues keys = MessagingKeys.call(context, events.size());
        if (events.size() > 1) {
            return keys;
        }
        Event event = events.getFirst();
        return keys.and(MessagingKeys.MESSAGE_ID, event.id().toString())
                .and(MessagingKeys.ENTITY, event.entity().toString())
                .and(MessagingKeys.EVENT_TYPE, event.type());
    }

    private static String outcome(ProcessContext context) {
        return switch (context.outcome()) {
            case Outcome.Done _ -> "applied";
            case Outcome.Skip _ -> "skipped";
            case Outcome.Retry _ -> "retry";
            case Outcome.Park _ -> "parked";
            case Outcome.Unknown _ -> "unknown";
            case Outcome.Failed _ -> failedOrNone(context);
            case null -> failedOrNone(context);
        };
    }

    private static String failedOrNone(ProcessContext context) {
        return context.getError() == null ? "none" : "failed";
    }
}
