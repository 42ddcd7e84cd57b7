// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.hc.client5.http.utils.DateUtils;
import org.apache.hc.core5.http.HttpResponse;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

@Component
record Webhooks(Endpoints endpoints, WebhookClient client) {
    /** The secret is "whsec_" and the Base64 of 24 to 64 random bytes. */
    record Endpoint(URI url, String secret) {}

    interface Endpoints {
        Endpoint find(String tenant, String instance);

        /** Called when the endpoint answers 410. */
        void remove(String tenant, String instance);
    }

    Outcome send(Queue.Item item, Map<String, ?> data) throws IOException, GeneralSecurityException {
        // Every endpoint of the default tenant would get every customer's orders.
        if (item.tenant().equals(EntityRef.DEFAULT_TENANT)) {
            return Outcome.park("the event has no tenant: set tenant in @FanoutEvent");
        }
        HttpResponse response = post(endpoints.find(item.tenant(), item.instance()), item.event(), data);
        int status = response.getCode();
        if (status / 100 == 2) {
            return Outcome.applied();
        }
        if (status == 410) {
            endpoints.remove(item.tenant(), item.instance());
            return Outcome.skip("status 410");
        }
        Optional<Duration> wait = Optional.ofNullable(response.getFirstHeader("Retry-After"))
                .flatMap(header -> seconds(header.getValue()))
                .map(seconds -> Duration.ofSeconds((long) Math.clamp(seconds, 1, 3600)));
        if (status == 429 || (status == 503 && wait.isPresent())) {
            return Outcome.retry(wait.orElse(Duration.ofMinutes(1)));
        }
        throw new IOException("status " + status);
    }

    private HttpResponse post(Endpoint endpoint, Event event, Map<String, ?> data)
            throws IOException, GeneralSecurityException {
        var message = Map.of("type", event.type(), "timestamp", event.occurredAt(), "data", data);
        byte[] body = JsonMapper.shared().writeValueAsBytes(message);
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

    private static Optional<Double> seconds(String retryAfter) {
        return retryAfter.matches("[0-9]+")
                ? Optional.of(Double.valueOf(retryAfter))
                : Optional.ofNullable(DateUtils.parseStandardDate(retryAfter))
                        .map(date -> Math.ceil(Instant.now().until(date).toMillis() / 1000.0));
    }
}
