// SPDX-License-Identifier: Apache-2.0
package dev.fanout.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import co.elastic.clients.elasticsearch._types.ElasticsearchException;
import co.elastic.clients.elasticsearch._types.ErrorResponse;
import com.amazonaws.AmazonServiceException;
import com.azure.core.exception.HttpResponseException;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.sun.net.httpserver.HttpServer;
import dev.fanout.FailureKind;
import feign.Feign;
import feign.RequestLine;
import jakarta.ws.rs.client.Client;
import jakarta.ws.rs.client.ClientBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.hc.client5.http.impl.classic.BasicHttpClientResponseHandler;
import org.apache.http.HttpHost;
import org.apache.http.client.methods.HttpGet;
import org.apache.http.impl.client.BasicResponseHandler;
import org.apache.http.impl.client.HttpClients;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.elasticsearch.client.Request;
import org.elasticsearch.client.RestClient;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opensearch.client.opensearch._types.OpenSearchException;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import retrofit2.Call;
import retrofit2.HttpException;
import retrofit2.Retrofit;
import retrofit2.http.GET;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/** Classifies what HTTP clients throw for a status. The exceptions of the cloud SDKs and typed search clients are built directly. */
@Tag("long")
@SuppressWarnings("deprecation") // applications still use BasicHttpClientResponseHandler
class HttpClientsTest {

    private final HttpServer server =
            HttpServer.create(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0), 0);
    private final String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/";

    HttpClientsTest() throws IOException {}

    interface FeignApi {
        @RequestLine("GET /")
        String get();
    }

    interface RetrofitApi {
        @GET("/")
        Call<Void> get();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @ParameterizedTest
    @CsvSource({
        "408,true",
        "429,true",
        "502,true",
        "503,true",
        "504,true",
        "400,false",
        "404,false",
        "409,false",
        "500,false"
    })
    void the_status_decides(int status, boolean isTransient) {
        server.createContext("/", exchange -> {
            exchange.sendResponseHeaders(status, 2);
            exchange.getResponseBody().write("{}".getBytes(UTF_8));
            exchange.close();
        });
        server.start();

        Map<String, Throwable> failures = builtFailures(status);
        clients().forEach((name, call) -> failures.put(name, catchThrowable(call)));

        assertThat(failures)
                .allSatisfy((name, failure) -> assertThat(FailureKind.transientRule(failure))
                        .as("%s: %s", name, failure)
                        .isEqualTo(isTransient ? Optional.of("HTTP status " + status) : Optional.empty()));
    }

    private Map<String, ThrowingCallable> clients() {
        return Map.of(
                "Apache 4",
                () -> {
                    try (var client = HttpClients.createMinimal()) {
                        client.execute(new HttpGet(url), new BasicResponseHandler());
                    }
                },
                "Apache 5",
                () -> {
                    try (var client = org.apache.hc.client5.http.impl.classic.HttpClients.createMinimal()) {
                        client.execute(
                                new org.apache.hc.client5.http.classic.methods.HttpGet(url),
                                new BasicHttpClientResponseHandler());
                    }
                },
                "Feign",
                () -> Feign.builder().target(FeignApi.class, url).get(),
                "Retrofit",
                () -> {
                    RetrofitApi api =
                            new Retrofit.Builder().baseUrl(url).build().create(RetrofitApi.class);
                    throw new HttpException(api.get().execute());
                },
                "JAX-RS",
                () -> {
                    try (Client client = ClientBuilder.newClient()) {
                        client.target(url).request().get(String.class);
                    }
                },
                "Elasticsearch's RestClient",
                () -> {
                    try (RestClient client = RestClient.builder(HttpHost.create(url.replaceFirst("/$", "")))
                            .build()) {
                        client.performRequest(new Request("GET", "/"));
                    }
                });
    }

    private Map<String, Throwable> builtFailures(int status) {
        AmazonServiceException aws1 = new AmazonServiceException("failed");
        aws1.setStatusCode(status);
        Map<String, Throwable> failures = new LinkedHashMap<>();
        failures.put("AWS 1", aws1);
        failures.put("AWS 2", AwsServiceException.builder().statusCode(status).build());
        failures.put(
                "Google",
                new com.google.api.client.http.HttpResponseException.Builder(
                                status, "failed", new com.google.api.client.http.HttpHeaders())
                        .build());
        failures.put("Azure", new HttpResponseException("failed", new AzureResponse(url, status)));
        failures.put(
                "Elasticsearch",
                new ElasticsearchException(
                        "index",
                        ErrorResponse.of(r ->
                                r.status(status).error(e -> e.type("failed").reason("no")))));
        failures.put(
                "OpenSearch",
                new OpenSearchException(org.opensearch.client.opensearch._types.ErrorResponse.of(
                        r -> r.status(status).error(e -> e.type("failed").reason("no")))));
        return failures;
    }

    private static final class AzureResponse extends HttpResponse {
        private final int status;

        AzureResponse(String url, int status) {
            super(new HttpRequest(HttpMethod.GET, url));
            this.status = status;
        }

        @Override
        public int getStatusCode() {
            return status;
        }

        @Override
        @Deprecated
        @SuppressWarnings("InlineMeSuggester")
        public String getHeaderValue(String name) {
            return "";
        }

        @Override
        public HttpHeaders getHeaders() {
            return new HttpHeaders();
        }

        @Override
        public Flux<ByteBuffer> getBody() {
            return Flux.empty();
        }

        @Override
        public Mono<byte[]> getBodyAsByteArray() {
            return Mono.empty();
        }

        @Override
        public Mono<String> getBodyAsString() {
            return Mono.empty();
        }

        @Override
        public Mono<String> getBodyAsString(Charset charset) {
            return Mono.empty();
        }
    }
}
