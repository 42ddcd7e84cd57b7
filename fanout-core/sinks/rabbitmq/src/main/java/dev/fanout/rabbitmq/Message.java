// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One AMQP message.
 *
 * @param mandatory whether the broker returns the message if no queue takes it
 * @param headerBytes an upper bound for the size of the frame that carries the properties
 */
@SuppressWarnings("ArrayRecordComponent") // Messages are never compared, and a copy of the body would cost time.
record Message(String routingKey, boolean mandatory, AMQP.BasicProperties properties, int headerBytes, byte[] body) {

    /** RabbitMQ 4 decodes these as AMQP 1.0 when it writes to a stream, and closes the connection if that fails. */
    private static final List<String> DECODED_HEADERS = List.of(
            "x-amqp-1.0-properties",
            "x-amqp-1.0-app-properties",
            "x-amqp-1.0-message-annotations",
            "x-amqp-1.0-footer");

    /** Returns the name of a header that the broker may fail to decode, or null. */
    @Nullable
    String decodedHeader() {
        return DECODED_HEADERS.stream()
                .filter(properties.getHeaders()::containsKey)
                .findFirst()
                .orElse(null);
    }

    /** Whether AMQP can carry the text as a name, a routing key or a property. */
    static boolean isShortString(String text) {
        return text.length() <= 255 / 3 || text.getBytes(UTF_8).length <= 255;
    }
}
