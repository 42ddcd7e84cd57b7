// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import dev.fanout.Append;
import dev.fanout.Appended;
import io.micrometer.common.KeyValues;
import io.micrometer.observation.GlobalObservationConvention;
import io.micrometer.observation.Observation;
import java.util.List;

/**
 * Names the observation {@code fanout.append} and its span {@code send <stream>}, after OpenTelemetry's messaging
 * conventions. To change names or keys, register a subclass with the {@code ObservationRegistry}; in Spring Boot, declare
 * it as a bean.
 *
 * <p>The keys are {@code messaging.system} (fanout), {@code messaging.operation.name} and
 * {@code messaging.operation.type} (send), and {@code messaging.destination.name}: the stream, "multiple", or "none" if
 * the append failed or is history only. Where they apply, a span also has {@code messaging.message.id},
 * {@code fanout.entity}, {@code fanout.event.type}, {@code messaging.batch.message_count} and {@code error.type}.
 */
public class AppendConvention implements GlobalObservationConvention<AppendContext> {

    /** Creates the convention. */
    public AppendConvention() {}

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof AppendContext;
    }

    @Override
    public String getName() {
        return "fanout.append";
    }

    @Override
    public String getContextualName(AppendContext context) {
        List<String> streams = streams(context);
        return streams.size() == 1 ? "send " + streams.getFirst() : "send";
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(AppendContext context) {
        List<String> streams = streams(context);
        String destination = switch (streams.size()) {
            case 0 -> "none";
            case 1 -> streams.getFirst();
            default -> "multiple";
        };
        return MessagingKeys.operation("send", destination);
    }

    @Override
    public KeyValues getHighCardinalityKeyValues(AppendContext context) {
        List<Append> appends = context.getAppends();
        int count = appends.stream().mapToInt(append -> append.events().size()).sum();
        KeyValues keys = MessagingKeys.call(context, count);
        if (appends.size() == 1) {
            keys = keys.and(MessagingKeys.ENTITY, appends.getFirst().entity().toString());
            if (count == 1) {
                keys = keys.and(
                        MessagingKeys.EVENT_TYPE,
                        appends.getFirst().events().getFirst().type());
            }
        }
        List<Appended> results = context.getResults();
        return count == 1 && results.size() == 1
                ? keys.and(
                        MessagingKeys.MESSAGE_ID,
                        results.getFirst().last().event().toString())
                : keys;
    }

    private static List<String> streams(AppendContext context) {
        return context.getResults().stream()
                .flatMap(result -> result.streams().stream())
                .distinct()
                .toList();
    }
}
