// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.spring.boot.FanoutHandler;
import java.io.IOException;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.MediaType;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

// snippet: recipe-partner
@Component
class Warehouse {
    private final RestClient partner;

    Warehouse(@Value("${warehouse.url}") String url) {
        var requests = new JdkClientHttpRequestFactory();
        requests.setReadTimeout(Duration.ofSeconds(10));
        partner = RestClient.builder().baseUrl(url).requestFactory(requests).build();
    }

    @FanoutHandler("warehouse")
    Outcome ship(Orders.Placed order, Event event) throws IOException {
        int status = partner.post()
                .uri("/shipments")
                .header("Idempotency-Key", event.id().toString())
                .contentType(MediaType.APPLICATION_JSON)
                .body(order)
                .exchangeForRequiredValue(
                        (request, response) -> response.getStatusCode().value());
        String answer = "warehouse returned " + status;
        return switch (status) {
            case 200, 201, 202, 204 -> Outcome.applied();
            case 429 -> Outcome.retry(Duration.ofSeconds(1));
            case 400, 422 -> Outcome.park(answer);
            case 401, 503 -> throw new OutageException(answer, null);
            default -> throw new IOException(answer);
        };
    }
}
// end
