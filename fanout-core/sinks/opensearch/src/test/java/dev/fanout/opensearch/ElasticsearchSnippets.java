// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.function.Supplier;
import org.apache.hc.client5.http.impl.nio.PoolingAsyncClientConnectionManagerBuilder;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.HttpRequestInterceptor;
import org.apache.hc.core5.ssl.SSLContexts;
import org.opensearch.client.json.jackson.JacksonJsonpMapper;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.transport.httpclient5.ApacheHttpClient5TransportBuilder;

/** The Elasticsearch example of docs/reference/opensearch.md. */
final class ElasticsearchSnippets {

    private ElasticsearchSnippets() {}

    /**
     * Creates a client that trusts only one certificate authority. For a publicly trusted certificate, leave out the connection
     * manager.
     *
     * @param caFile the authority's certificate, such as Elasticsearch's {@code config/certs/http_ca.crt}
     * @param authorization returns {@code "ApiKey " + encodedKey}, or {@code Basic} credentials. The client calls it for each
     *     request, so a rotated key needs no restart
     */
    static OpenSearchClient client(String host, int port, Path caFile, Supplier<String> authorization)
            throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (var pem = Files.newInputStream(caFile)) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        var tls = SSLContexts.custom().loadTrustMaterial(trusted, null).build();
        var connections = PoolingAsyncClientConnectionManagerBuilder.create()
                .setTlsStrategy(new DefaultClientTlsStrategy(tls))
                .build();
        HttpRequestInterceptor authenticate =
                (request, body, context) -> request.setHeader("Authorization", authorization.get());
        var transport = ApacheHttpClient5TransportBuilder.builder(new HttpHost("https", host, port))
                .setHttpClientConfigCallback(
                        http -> http.setConnectionManager(connections).addRequestInterceptorLast(authenticate))
                .setMapper(new JacksonJsonpMapper())
                .build();
        OpenSearchClient client = new OpenSearchClient(transport);
        return client;
    }
}
