// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.Event;
import java.util.function.Function;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/** The application's own form of a record's value. */
record ValueFormat<V>(
        Function<? super Event, ? extends @Nullable V> function, Serializer<V> serializer, String contentType) {

    byte @Nullable [] serialize(String topic, Headers headers, Event event) {
        V value = function.apply(event);
        return value == null ? null : serializer.serialize(topic, headers, value);
    }
}
