// SPDX-License-Identifier: Apache-2.0
package dev.fanout.micrometer;

import io.micrometer.common.KeyValues;
import io.micrometer.observation.Observation;

/** The keys that both observations share. */
final class MessagingKeys {

    static final String MESSAGE_ID = "messaging.message.id";
    static final String ENTITY = "fanout.entity";
    static final String EVENT_TYPE = "fanout.event.type";

    private MessagingKeys() {}

    /** Low-cardinality keys. Always the same set: Prometheus rejects meters of one name with different tags. */
    static KeyValues operation(String operation, String destination) {
        return KeyValues.of("messaging.system", "fanout")
                .and("messaging.operation.name", operation)
                .and("messaging.operation.type", operation)
                .and("messaging.destination.name", destination);
    }

    /** High-cardinality keys, which only spans carry and which may therefore be absent. */
    static KeyValues call(Observation.Context context, int events) {
        KeyValues keys = events > 1
                ? KeyValues.of("messaging.batch.message_count", Integer.toString(events))
                : KeyValues.empty();
        Throwable error = context.getError();
        return error == null ? keys : keys.and("error.type", error.getClass().getName());
    }
}
