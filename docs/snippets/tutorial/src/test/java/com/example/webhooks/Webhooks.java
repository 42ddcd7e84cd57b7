// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import dev.fanout.ConsumerSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.spring.boot.FanoutConsumer;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.hc.core5.http.HttpResponse;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

// snippet: webhook-sender
@FanoutConsumer(
        queue = "webhooks",
        stream = "orders",
        instance = FanoutConsumer.ALL_INSTANCES,
        concurrency = "16",
        backOffByInstance = true)
record Webhooks(Endpoints endpoints, WebhookClient client) implements ConsumerSpec.Handler {
    /** The secret is "whsec_" and the Base64 of 24 to 64 random bytes. */
    record Endpoint(URI url, String secret) {}

    interface Endpoints {
        Endpoint find(String tenant, String instance);

        /** Called when the endpoint answers 410. */
        void remove(String tenant, String instance);
    }

    @Override
    public Outcome handle(Queue.Item item) throws IOException, GeneralSecurityException {
        // Every endpoint of the default tenant would get every customer's orders.
        if (item.tenant().equals(EntityRef.DEFAULT_TENANT)) {
            return Outcome.park("the event has no tenant: set tenant in @FanoutEvent");
        }
        HttpResponse response = send(endpoints.find(item.tenant(), item.instance()), item.event());
        int status = response.getCode();
        if (status / 100 == 2) {
            return Outcome.applied();
        }
        if (status == 410) {
            endpoints.remove(item.tenant(), item.instance());
            return Outcome.skip("status 410");
        }
        Optional<Duration> wait = Optional.ofNullable(response.getFirstHeader("Retry-After"))
                .flatMap(header -> retryAfter(header.getValue()));
        if (status == 429 || (status == 503 && wait.isPresent())) {
            return Outcome.retry(wait.orElse(Duration.ofMinutes(1)));
        }
        throw new IOException("status " + status);
    }

    // Customers depend on these names, so they are not taken from the event's class.
    private static byte[] body(Event event) {
        ObjectNode body = JsonNodeFactory.instance.objectNode();
        body.put("type", event.type()).put("timestamp", event.occurredAt().toString());
        ObjectNode data = body.putObject("data").put("id", event.entity().id());
        if (event.type().equals("order.placed")) {
            data.put("total_cents", event.payload().as(Placed.class).cents());
        }
        return body.toString().getBytes(StandardCharsets.UTF_8);
    }

    private HttpResponse send(Endpoint endpoint, Event event) throws IOException, GeneralSecurityException {
        byte[] body = body(event);
        String timestamp = Long.toString(Instant.now().getEpochSecond());
        Map<String, String> headers = Map.of(
                "Webhook-Id", event.id().toString(),
                "Webhook-Timestamp", timestamp,
                "Webhook-Signature", sign(endpoint.secret(), event.id() + "." + timestamp + ".", body));
        return client.post(endpoint.url(), headers, body);
    }

    private static String sign(String secret, String prefix, byte[] body) throws GeneralSecurityException {
        if (!secret.matches("whsec_[A-Za-z0-9+/]+={0,2}")) {
            throw new InvalidKeyException("the endpoint's secret must be whsec_ followed by Base64");
        }
        byte[] key = Base64.getDecoder().decode(secret.substring("whsec_".length()));
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(key, "HmacSHA256"));
        mac.update(prefix.getBytes(StandardCharsets.UTF_8));
        return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    }

    private static Optional<Duration> retryAfter(String value) {
        try {
            double seconds = value.matches("[0-9]+") ? Double.parseDouble(value) : secondsUntil(value);
            return Optional.of(Duration.ofSeconds((long) Math.max(1, Math.min(seconds, 3600))));
        } catch (DateTimeParseException e) {
            return Optional.empty();
        }
    }

    private static long secondsUntil(String date) {
        Instant until = DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from);
        return until.getEpochSecond() - Instant.now().getEpochSecond();
    }
}
// end
