// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.sinks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.impl.nio.PoolingAsyncClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.client5.http.ssl.HttpsSupport;
import org.apache.hc.client5.http.ssl.NoopHostnameVerifier;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpRequestInterceptor;
import org.apache.hc.core5.reactor.ssl.SSLBufferMode;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;
import org.opensearch.client.json.jackson.JacksonJsonpMapper;
import org.opensearch.client.transport.OpenSearchTransport;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;
import org.springframework.boot.elasticsearch.autoconfigure.ElasticsearchConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/** Builds a transport from Boot's connection details for Elasticsearch, or else from {@code spring.elasticsearch.*}. */
final class ElasticsearchTransport {

    private final String prefix;
    private final HostSettings host;

    /** The Authorization header of each node, or an empty text. A redirect to another host must not receive it. */
    private final Map<HttpHost, String> nodes = new LinkedHashMap<>();

    private ElasticsearchTransport(HostSettings host) {
        this.host = host;
        this.prefix = host.searchPrefix();
    }

    static OpenSearchTransport create(HostSettings host) {
        ElasticsearchTransport transport = new ElasticsearchTransport(host);
        boolean mayHaveDetails = !transport.prefix.equals("opensearch.")
                && host.has("org.springframework.boot.elasticsearch.autoconfigure.ElasticsearchConnectionDetails");
        OpenSearchTransport fromDetails = mayHaveDetails ? FromConnectionDetails.build(transport) : null;
        return fromDetails != null ? fromDetails : transport.fromProperties();
    }

    private OpenSearchTransport fromProperties() {
        for (String text : host.value(prefix + "uris", String[].class, new String[] {"localhost:9200"})) {
            URI uri = parse(text);
            String login = Objects.requireNonNullElse(
                    uri.getUserInfo(), host.text(prefix + "username") + ":" + host.text(prefix + "password"));
            add(HttpHost.create(uri), host.text(prefix + "api-key"), login);
        }
        return build(host.text(prefix + "path-prefix"), bundle(host.text(prefix + "restclient.ssl.bundle")));
    }

    private void add(HttpHost node, String apiKey, String login) {
        String basic =
                login.startsWith(":") ? "" : "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
        nodes.put(node, apiKey.isEmpty() ? basic : "ApiKey " + apiKey);
    }

    private @Nullable SslBundle bundle(String name) {
        if (name.isEmpty()) {
            return null;
        }
        SslBundles bundles = host.bean(SslBundles.class);
        if (bundles == null || !bundles.getBundleNames().contains(name)) {
            throw new IllegalArgumentException(prefix + "restclient.ssl.bundle names the unknown bundle '" + name
                    + "'; define it under spring.ssl.bundle");
        }
        return bundles.getBundle(name);
    }

    private OpenSearchTransport build(String pathPrefix, @Nullable SslBundle bundle) {
        if (nodes.isEmpty()) {
            throw new IllegalArgumentException(prefix + "uris is empty; set it to a URI such as https://host:9200");
        }
        var connections = PoolingAsyncClientConnectionManagerBuilder.create()
                .setMaxConnPerRoute(ApacheHttpClient5TransportBuilder.DEFAULT_MAX_CONN_PER_ROUTE)
                .setDefaultConnectionConfig(ConnectionConfig.custom()
                        .setConnectTimeout(timeout("connection-timeout", 1))
                        .setSocketTimeout(timeout("socket-timeout", 30))
                        .build())
                .useSystemProperties();
        if (bundle != null) {
            connections.setTlsStrategy(new DefaultClientTlsStrategy(
                    bundle.createSslContext(),
                    bundle.getOptions().getEnabledProtocols(),
                    bundle.getOptions().getCiphers(),
                    SSLBufferMode.STATIC,
                    HostnameVerificationPolicy.CLIENT,
                    host.value(prefix + "restclient.ssl.verify-hostname", Boolean.class, true)
                            ? HttpsSupport.getDefaultHostnameVerifier()
                            : NoopHostnameVerifier.INSTANCE));
        }
        HttpRequestInterceptor authenticate = (request, body, context) -> {
            String header = nodes.getOrDefault(new HttpHost(request.getScheme(), request.getAuthority()), "");
            if (!header.isEmpty()) {
                request.setHeader("Authorization", header);
            }
        };
        var builder = ApacheHttpClient5TransportBuilder.builder(nodes.keySet().toArray(HttpHost[]::new))
                .setHttpClientConfigCallback(
                        http -> http.setConnectionManager(connections.build()).addRequestInterceptorLast(authenticate))
                // A short timeout suits the application's searches, but not a bulk request.
                .setRequestConfigCallback(request -> request.setResponseTimeout(Timeout.ofMilliseconds(
                        Math.max(30_000, timeout("socket-timeout", 30).toMilliseconds()))))
                .setMapper(new JacksonJsonpMapper());
        return (pathPrefix.isEmpty() ? builder : builder.setPathPrefix(pathPrefix)).build();
    }

    private Timeout timeout(String key, int seconds) {
        return Timeout.of(host.value(prefix + key, Duration.class, Duration.ofSeconds(seconds)));
    }

    /** The failure omits the URI, which may hold a password. */
    private URI parse(String text) {
        try {
            URI uri = URI.create(text.contains("://") ? text : "http://" + text);
            if (uri.getHost() != null && uri.getScheme().matches("https?")) {
                return uri;
            }
        } catch (IllegalArgumentException malformed) {
            // reported below
        }
        throw new IllegalArgumentException(prefix + "uris has an invalid URI; use the form https://host:9200");
    }

    /** Reads details such as those of a {@code @ServiceConnection}. Loaded only if Boot's Elasticsearch module is on the class path. */
    private static final class FromConnectionDetails {

        static @Nullable OpenSearchTransport build(ElasticsearchTransport transport) {
            ElasticsearchConnectionDetails details = transport.host.bean(ElasticsearchConnectionDetails.class);
            if (details == null) {
                return null;
            }
            String login = login(details.getUsername(), details.getPassword());
            String apiKey = Objects.requireNonNullElse(
                    details.getApiKey(), login.equals(":") ? transport.host.text(transport.prefix + "api-key") : "");
            for (ElasticsearchConnectionDetails.Node node : details.getNodes()) {
                String own = login(node.username(), node.password());
                String scheme = node.protocol().name().toLowerCase(Locale.ROOT);
                transport.add(
                        new HttpHost(scheme, node.hostname(), node.port()), apiKey, own.equals(":") ? login : own);
            }
            return transport.build(Objects.requireNonNullElse(details.getPathPrefix(), ""), details.getSslBundle());
        }

        private static String login(@Nullable String username, @Nullable String password) {
            return Objects.requireNonNullElse(username, "") + ":" + Objects.requireNonNullElse(password, "");
        }
    }
}
