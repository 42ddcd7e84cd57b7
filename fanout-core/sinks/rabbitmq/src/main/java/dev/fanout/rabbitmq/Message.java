// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;

/**
 * One AMQP message.
 *
 * @param mandatory whether the entity is parked if no queue takes the message
 * @param headerBytes an upper bound for the size of the frame that carries the properties
 */
@SuppressWarnings("ArrayRecordComponent") // Messages are never compared, and a copy of the body would cost time.
record Message(String routingKey, boolean mandatory, AMQP.BasicProperties properties, int headerBytes, byte[] body) {

    /** Whether AMQP can carry the text as a name, a routing key or a property. */
    static boolean isShortString(String text) {
        return text.length() <= 255 / 3 || text.getBytes(UTF_8).length <= 255;
    }
}
