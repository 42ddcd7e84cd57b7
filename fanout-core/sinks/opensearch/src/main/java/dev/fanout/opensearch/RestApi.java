// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.FanoutException;
import dev.fanout.OutageException;
import dev.fanout.internal.error.CauseChain;
import jakarta.json.JsonException;
import jakarta.json.JsonObject;
import jakarta.json.JsonValue;
import jakarta.json.spi.JsonProvider;
import java.io.IOException;
import java.io.StringReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.opensearch.generic.Body;
import org.opensearch.client.opensearch.generic.OpenSearchGenericClient;
import org.opensearch.client.opensearch.generic.Request;
import org.opensearch.client.opensearch.generic.Requests;
import org.opensearch.client.opensearch.generic.Response;
import org.opensearch.client.transport.TransportOptions;

/**
 * Sends requests through the user's client and limits the wait for each response.
 *
 * <p>It uses the client's generic API. The typed API cannot measure a bulk request in bytes, and drops the mapping
 * parameters that it does not know.
 */
final class RestApi {

    /** Cached, because each lookup scans the class path. */
    static final JsonProvider JSON = JsonProvider.provider();

    /**
     * The HttpClient 5 and RestClient transports throw for most error statuses. Their exceptions share no type and the
     * former hides the body, but both put the status line and the body into the message.
     */
    private static final Pattern ERROR_RESPONSE =
            Pattern.compile("status line \\[HTTP/\\S+ (\\d{3})[^{]*(.*)", Pattern.DOTALL);

    private static final String BULK_RESPONSE_FIELDS = "error,ingest_took,items.*.status,items.*._index,items.*.result,"
            + "items.*.error.type,items.*.error.reason,items.*.error.caused_by.reason";

    private final OpenSearchGenericClient client;
    private final Duration timeout;

    RestApi(OpenSearchClient client, Duration timeout) {
        this.client = client.generic();
        this.timeout = timeout;
    }

    /** A response, or one item of a bulk response. The body is empty if it was not a JSON object. */
    record Reply(int status, JsonObject body) {

        /** Unwraps an item of a bulk response, whose only member is named after the action. */
        static Reply ofItem(JsonObject item) {
            JsonObject result = item.values().iterator().next().asJsonObject();
            return new Reply(result.getInt("status"), result);
        }

        boolean isOk() {
            return status / 100 == 2;
        }

        String errorType() {
            return error("type");
        }

        /** May quote a document, so a reason from a write must not reach a message. */
        String errorReason() {
            return error("reason");
        }

        /** Returns the reason of the error's direct cause, which may also quote a document. */
        String causeReason() {
            return object(body, "error", "caused_by").getString("reason", "");
        }

        boolean isIndexMissing() {
            return errorType().equals("index_not_found_exception");
        }

        boolean isConflict() {
            return errorType().equals("version_conflict_engine_exception");
        }

        boolean isUnauthorized() {
            return status == 401 || status == 403;
        }

        /** Returns whether the server would give the same answer to a repeated request. */
        boolean isRefusal() {
            return status == 400 || status == 403;
        }

        String summary() {
            return ("status " + status + " " + errorType()).strip();
        }

        /** Returns the body of a successful response to a request that held no document. */
        JsonObject require(String action) {
            if (!isOk()) {
                throw new OutageException(
                        ("OpenSearch could not " + action + ": " + summary() + " " + errorReason()).strip()
                                + (isUnauthorized() ? "; check the client's credentials and permissions" : ""),
                        null);
            }
            return body;
        }

        private String error(String field) {
            return object(body, "error").getString(field, "");
        }
    }

    /** Returns the object at a path of keys, or an empty object. */
    static JsonObject object(JsonObject root, String... path) {
        JsonObject object = root;
        for (String key : path) {
            object = object.get(key) instanceof JsonObject child ? child : JsonValue.EMPTY_JSON_OBJECT;
        }
        return object;
    }

    /** Returns an object with one member. */
    static JsonObject objectOf(String key, JsonValue value) {
        return JSON.createObjectBuilder().add(key, value).build();
    }

    /** Sends a GET with its own limit, for a caller that must not wait long for an unreachable server. */
    Reply get(String path, Duration limit) throws InterruptedException {
        Request request = Requests.create("GET", path, List.of(), Map.of(), null);
        return await(new Call(execute(client, request), System.nanoTime() + limit.toNanos(), null));
    }

    Duration timeout() {
        return timeout;
    }

    Reply send(String method, String path, @Nullable JsonObject body) throws InterruptedException {
        return send(method, path, Map.of(), body);
    }

    Reply send(String method, String path, Map<String, String> query, @Nullable JsonObject json)
            throws InterruptedException {
        long deadline = deadline();
        Reply reply = sendOnce(method, path, query, json);
        while (deadline - System.nanoTime() > 0 && StartingShards.caused(reply, path, this)) {
            LockSupport.parkNanos(StartingShards.POLL_INTERVAL.toNanos()); // the next request throws if interrupted
            reply = sendOnce(method, path, query, json);
        }
        return reply;
    }

    /** Returns an index's settings and mapping, or nothing if it is missing. */
    JsonObject describe(String index) throws InterruptedException {
        return Indexes.description(send("GET", "/" + index, null), index);
    }

    /** Searches an index. The reply is an error unless all shards have answered. */
    Reply search(String index, JsonObject request) throws InterruptedException {
        return send("POST", "/" + index + "/_search", Map.of("allow_partial_search_results", "false"), request);
    }

    /** Returns the hits of a {@link #search}. */
    List<JsonObject> hits(String index, JsonObject request) throws InterruptedException {
        JsonObject result = search(index, request).require("search " + index);
        return result.getJsonObject("hits").getJsonArray("hits").getValuesAs(JsonObject.class);
    }

    /** Reads documents by id, and returns one entry for each. If the index may be missing, it then counts as empty. */
    List<JsonObject> multiGet(String index, Map<String, String> query, JsonObject request, boolean mayBeMissing)
            throws InterruptedException {
        JsonObject result = send("POST", "/" + index + "/_mget", query, request).require("read from " + index);
        List<JsonObject> entries = result.getJsonArray("docs").getValuesAs(JsonObject.class);
        for (JsonObject entry : entries) {
            Reply item = new Reply(200, entry);
            if (entry.containsKey("error") && !(item.isIndexMissing() && mayBeMissing)) {
                throw new OutageException("OpenSearch could not read from " + index + ": " + item.errorType(), null);
            }
        }
        return entries;
    }

    private Reply sendOnce(String method, String path, Map<String, String> query, @Nullable JsonObject json)
            throws InterruptedException {
        Body body = json == null ? null : Body.from(json.toString().getBytes(UTF_8), "application/json");
        return await(
                new Call(execute(client, Requests.create(method, path, List.of(), query, body)), deadline(), null));
    }

    /**
     * Creates an index. An existing index counts as success.
     *
     * @param declared the user's settings, without the sink's own. Elastic Cloud Serverless refuses those and needs none:
     *     its writes are always durable, and no deletion depends on {@code gc_deletes}
     */
    Reply createIndex(String index, JsonObject body, JsonObject declared) throws InterruptedException {
        Reply reply = send("PUT", "/" + index, body);
        if (reply.status() == 400 && reply.errorReason().contains("serverless")) {
            reply = send(
                    "PUT",
                    "/" + index,
                    JSON.createObjectBuilder(body).add("settings", declared).build());
        }
        return reply.errorType().equals("resource_already_exists_exception")
                ? new Reply(200, parse("{\"acknowledged\": true}"))
                : reply;
    }

    /** Starts a bulk request. With {@code require_alias}, a write to a missing index fails instead of creating it. */
    Call startBulk(String target, boolean isAlias, byte[] lines) {
        Map<String, String> query = Map.of(
                "require_alias",
                String.valueOf(isAlias),
                "timeout",
                timeout.toMillis() + "ms",
                "filter_path",
                BULK_RESPONSE_FIELDS);
        String path = "/" + target + "/_bulk";
        Supplier<Request> request =
                () -> Requests.create("POST", path, List.of(), query, Body.from(lines, "application/x-ndjson"));
        return new Call(execute(client, request.get()), deadline(), request.get());
    }

    /**
     * A request in flight.
     *
     * @param deadline the {@link System#nanoTime()} at which it times out
     * @param fallback a copy of the request, to send if this one fails without a response
     */
    record Call(
            CompletableFuture<Response> response,
            long deadline,
            @Nullable Request fallback) {}

    private long deadline() {
        return System.nanoTime() + timeout.toNanos();
    }

    /** The header is an option of the client, because the transports ignore the headers of a request. */
    private OpenSearchGenericClient expectingContinue() {
        TransportOptions options = client._transportOptions() != null
                ? client._transportOptions()
                : client._transport().options();
        TransportOptions.Builder builder = options == null ? TransportOptions.builder() : options.toBuilder();
        return client.withTransportOptions(
                builder.addHeader("Expect", "100-continue").build());
    }

    private static CompletableFuture<Response> execute(OpenSearchGenericClient client, Request request) {
        try {
            return client.executeAsync(request);
        } catch (RuntimeException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }

    Reply await(Call call) throws InterruptedException {
        CompletableFuture<Response> pending = call.response();
        try (Response response = pending.get(call.deadline() - System.nanoTime(), TimeUnit.NANOSECONDS)) {
            return new Reply(
                    response.getStatus(),
                    parse(response.getBody().map(Body::bodyAsString).orElse("")));
        } catch (TimeoutException late) {
            throw new OutageException(
                    "OpenSearch did not respond within " + timeout + ": check the cluster, or raise requestTimeout"
                            + " (for a sink from Spring Boot's properties, spring.elasticsearch.socket-timeout)",
                    late);
        } catch (ExecutionException failure) {
            return errorReply(call, failure);
        } catch (IOException | RuntimeException failure) {
            throw unavailable(failure);
        } finally {
            pending.cancel(true);
        }
    }

    /** Awaits a bulk request that held no document. Throws if an item has failed, except with a version conflict. */
    void requireItems(Call bulk, String action) throws InterruptedException {
        for (JsonObject item : await(bulk).require(action).getJsonArray("items").getValuesAs(JsonObject.class)) {
            Reply reply = Reply.ofItem(item);
            if (reply.body().containsKey("error") && !reply.isConflict()) {
                reply.require(action);
            }
        }
    }

    /** Recovers the response that a transport has reported as an exception, or throws if there was no response. */
    private Reply errorReply(Call call, ExecutionException failure) throws InterruptedException {
        for (Throwable cause : CauseChain.of(failure.getCause())) {
            Matcher response = ERROR_RESPONSE.matcher(String.valueOf(cause.getMessage()));
            if (response.find()) {
                return new Reply(Integer.parseInt(response.group(1)), parse(response.group(2)));
            }
        }
        Request fallback = call.fallback();
        if (fallback != null) {
            // A server may close the connection while an oversized body is still being sent, and its 413 is then lost.
            // The fallback waits for the server's consent before it sends the body. Versions make the repeat safe.
            return await(new Call(execute(expectingContinue(), fallback), call.deadline(), null));
        }
        throw unavailable(Objects.requireNonNullElse(failure.getCause(), failure));
    }

    private static OutageException unavailable(Throwable cause) {
        return new OutageException(
                "the request to OpenSearch failed: check the cluster and the client's configuration ("
                        + FanoutException.oneLine(cause.toString()) + ")",
                cause);
    }

    private static JsonObject parse(String body) {
        try (var reader = JSON.createReader(new StringReader(body))) {
            return reader.readObject();
        } catch (JsonException notJson) {
            return JsonValue.EMPTY_JSON_OBJECT; // for example, a proxy's error page
        }
    }
}
