// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.hc.client5.http.classic.methods.HttpPost;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.routing.DefaultRoutePlanner;
import org.apache.hc.core5.http.ContentType;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.net.URIAuthority;
import org.springframework.boot.http.client.HttpClientSettings;
import org.springframework.boot.http.client.HttpComponentsHttpClientBuilder;
import org.springframework.boot.http.client.InetAddressFilter;
import org.springframework.stereotype.Component;

@Component
class WebhookClient implements AutoCloseable {
    /** Boot's filter lacks the IPv6 addresses outside 2000::/3, and the documentation range 3fff::/20. */
    static final InetAddressFilter PUBLIC =
            InetAddressFilter.externalAddresses().andNot("::/3", "4000::/2", "8000::/1", "3fff::/20");

    private final Executor deadline = CompletableFuture.delayedExecutor(15, TimeUnit.SECONDS, Runnable::run);
    private final CloseableHttpClient http;

    WebhookClient() {
        this(new HttpComponentsHttpClientBuilder(), PUBLIC);
    }

    WebhookClient(HttpComponentsHttpClientBuilder builder, InetAddressFilter allowed) {
        http = builder.withCustomizer(client -> client.disableRedirectHandling()
                        .disableAutomaticRetries()
                        .disableCookieManagement()
                        .disableContentCompression()
                        .setRoutePlanner(new DefaultRoutePlanner(null))) // a proxy would bypass the filter
                .withDefaultRequestConfigCustomizer(request -> request.setAuthenticationEnabled(false))
                .withConnectionManagerCustomizer(pool -> pool.setMaxConnPerRoute(16) // the consumer's concurrency
                        .setMaxConnTotal(200))
                .build(HttpClientSettings.defaults().withInetAddressFilter(allowed));
    }

    /** Returns the status and the headers, and discards the response's body. */
    HttpResponse post(URI url, Map<String, String> headers, byte[] body) throws IOException {
        if (!"https".equalsIgnoreCase(url.getScheme()) || url.getHost() == null) {
            throw new IOException("the endpoint's URL must start with https:// and a host");
        }
        HttpPost post = new HttpPost(url);
        headers.forEach(post::setHeader);
        if (url.getUserInfo() != null) {
            byte[] login = url.getUserInfo().getBytes(StandardCharsets.UTF_8);
            post.setHeader("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
            post.setAuthority(new URIAuthority(post.getAuthority().getHostName(), url.getPort()));
        }
        post.setEntity(new ByteArrayEntity(body, ContentType.create("application/json")));
        // The client's own timeouts start again with each byte. This one covers the whole call.
        var timeout = CompletableFuture.runAsync(post::cancel, deadline);
        try {
            return http.execute(post, response -> response);
        } catch (IOException | IllegalStateException e) {
            if (post.isCancelled()) {
                throw new IOException("no complete response within 15 s");
            }
            throw e;
        } finally {
            timeout.cancel(false);
        }
    }

    @Override
    public void close() throws IOException {
        http.close();
    }
}
