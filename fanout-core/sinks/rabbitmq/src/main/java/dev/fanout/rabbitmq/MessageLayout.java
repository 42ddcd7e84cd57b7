// SPDX-License-Identifier: Apache-2.0
package dev.fanout.rabbitmq;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.rabbitmq.client.AMQP;
import dev.fanout.Event;
import dev.fanout.FanoutException;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Converts events to messages. Consumers outlive releases, so the headers' names must not change.
 *
 * @param source the CloudEvents source
 * @param routingKey the application's choice of a key
 * @param listedKeys all keys, if the choice depends on the event; otherwise empty
 */
record MessageLayout(String source, Function<? super Event, String> routingKey, List<String> listedKeys) {

    /** The prefix of the CloudEvents binding for AMQP. */
    private static final String ATTRIBUTE = "cloudEvents_";

    private static final String ESCAPE = "fanout_header_";
    private static final Set<String> TRACE_HEADERS = Set.of("traceparent", "tracestate");

    /** The broker interprets these, and expects other types than text. A text in CC or BCC closes the channel. */
    private static final Set<String> BROKER_HEADERS =
            Set.of("CC", "BCC", "x-death", "x-delivery-count", "x-received-from", "x-shovelled", "x-stream-offset");

    private static final int PERSISTENT = 2;

    /** Covers the frame's own fields and the properties other than the headers. */
    private static final int FIXED_HEADER_BYTES = 400;

    /** Covers the lengths and the type tag of a table's entry. */
    private static final int ENTRY_BYTES = 6;

    /** AMQP cannot carry the event, or its routing key is not listed. */
    static final class UnsendableException extends FanoutException {

        private static final long serialVersionUID = 1L;

        UnsendableException(String message) {
            super(message);
        }
    }

    /** Returns one message, or two if a tombstone's payload must reach only one of the listed keys. */
    List<Message> messages(Event event) {
        boolean hasBody = !event.deleted() || !event.payload().json().equals("null");
        if (!hasBody && !listedKeys.isEmpty()) {
            return List.of(message(event, listedKeys, false, true));
        }
        String key = keyOf(event);
        Message message = message(event, List.of(key), hasBody, true);
        if (!event.deleted() || listedKeys.size() < 2) {
            return List.of(message);
        }
        List<String> others =
                listedKeys.stream().filter(other -> !other.equals(key)).toList();
        return List.of(message, message(event, others, false, false));
    }

    private String keyOf(Event event) {
        String key = routingKey.apply(event);
        if (key == null || !Message.isShortString(key)) {
            throw new UnsendableException("the routing key is " + (key == null ? "null" : "longer than 255 bytes")
                    + ": correct the sink's routing key function and requeue, or discard the event");
        }
        if (!listedKeys.isEmpty() && !listedKeys.contains(key)) {
            throw new UnsendableException("the routing key '" + key + "' is not listed, so deletes and erasures would"
                    + " miss it: add it to routingKeys(..) and requeue");
        }
        return key;
    }

    @SuppressWarnings("JavaUtilDate") // The client's type.
    private Message message(Event event, List<String> keys, boolean hasBody, boolean mandatory) {
        Map<String, Object> headers = headers(event);
        if (keys.size() > 1) {
            // The broker routes by these keys too, and gives each queue one copy.
            headers.put("BCC", keys.subList(1, keys.size()));
        }
        AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder()
                .deliveryMode(PERSISTENT)
                .messageId(event.id().toString())
                .type(Message.isShortString(event.type()) ? event.type() : null)
                .timestamp(Date.from(event.occurredAt()))
                .contentType(hasBody ? "application/json" : null)
                .headers(headers)
                .build();
        byte[] body = hasBody ? event.payload().json().getBytes(UTF_8) : new byte[0];
        return new Message(keys.getFirst(), mandatory, properties, FIXED_HEADER_BYTES + sizeOf(headers), body);
    }

    private Map<String, Object> headers(Event event) {
        Map<String, Object> headers = new HashMap<>(32);
        headers.put(ATTRIBUTE + "specversion", "1.0");
        headers.put(ATTRIBUTE + "id", event.id().toString());
        headers.put(ATTRIBUTE + "source", source);
        headers.put(ATTRIBUTE + "type", event.type());
        headers.put(ATTRIBUTE + "time", event.occurredAt().toString());
        headers.put(ATTRIBUTE + "subject", event.entity().id());
        headers.put(ATTRIBUTE + "tenant", event.entity().tenant());
        headers.put(ATTRIBUTE + "entitytype", event.entity().type());
        headers.put(ATTRIBUTE + "entityversion", Long.toString(event.version()));
        headers.put(ATTRIBUTE + "gateversion", Long.toString(event.gateVersion()));
        if (event.tenantSequence() != 0) {
            headers.put(ATTRIBUTE + "tenantsequence", Long.toString(event.tenantSequence()));
        }
        if (event.deleted()) {
            headers.put(ATTRIBUTE + "deleted", "true");
        }
        if (event.replayed()) {
            headers.put(ATTRIBUTE + "replayed", "true");
        }
        event.headers().forEach((name, value) -> {
            headers.put(escape(name), value);
            if (TRACE_HEADERS.contains(name)) {
                headers.put(ATTRIBUTE + name, value);
            }
        });
        return headers;
    }

    /** CloudEvents readers ignore case, and also accept the prefix with a colon. */
    private static String escape(String name) {
        boolean reserved = name.regionMatches(true, 0, "cloudEvents", 0, "cloudEvents".length())
                || name.startsWith("fanout_")
                || BROKER_HEADERS.contains(name);
        String escaped = reserved ? ESCAPE + name : name;
        if (!Message.isShortString(escaped)) {
            throw new UnsendableException("the name of a header is longer than the 255 bytes that AMQP allows:"
                    + " discard the event, and append with a shorter name");
        }
        return escaped;
    }

    private static int sizeOf(Map<String, Object> headers) {
        int bytes = 0;
        for (Map.Entry<String, Object> header : headers.entrySet()) {
            bytes += sizeOfText(header.getKey());
            bytes += header.getValue() instanceof List<?> keys
                    ? keys.stream().mapToInt(MessageLayout::sizeOfText).sum()
                    : sizeOfText(header.getValue());
        }
        return bytes;
    }

    private static int sizeOfText(Object text) {
        return ENTRY_BYTES + text.toString().getBytes(UTF_8).length;
    }
}
