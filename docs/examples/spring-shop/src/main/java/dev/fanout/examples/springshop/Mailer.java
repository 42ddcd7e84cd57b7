// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import java.time.Duration;
import java.util.Map;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

/** Calls the mail server's HTTP API. It needs no retries, because fanout repeats a handler that throws. */
@Component
class Mailer {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final RestClient server;

    Mailer(@Value("${shop.mail-server}") String address) {
        SimpleClientHttpRequestFactory requests = new SimpleClientHttpRequestFactory();
        requests.setConnectTimeout(TIMEOUT);
        requests.setReadTimeout(TIMEOUT);
        server = RestClient.builder().baseUrl(address).requestFactory(requests).build();
    }

    void send(String email) {
        server.post().body(Map.of("to", email)).retrieve().toBodilessEntity();
    }
}
