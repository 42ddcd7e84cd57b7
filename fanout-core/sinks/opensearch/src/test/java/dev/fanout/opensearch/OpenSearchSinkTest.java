// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static dev.fanout.opensearch.OpenSearchWritesTest.outage;
import static dev.fanout.opensearch.OpenSearchWritesTest.parkCause;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.opensearch.client.opensearch.OpenSearchClient;

/** Tests the builder, and responses that a single real node cannot be made to give, against a scripted HTTP server. */
class OpenSearchSinkTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");
    private static final String CREATED = "{\"index\": {\"status\": 201}}";

    private final List<String> bulks = new CopyOnWriteArrayList<>();
    private volatile Responder responder =
            (exchange, documents) -> items(exchange, Collections.nCopies(documents, CREATED));
    private HttpServer http;
    private OpenSearchClient client;

    private interface Responder {
        void respond(HttpExchange exchange, int documents) throws IOException;
    }

    @BeforeEach
    void start() throws IOException {
        http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        http.createContext("/assets/_alias", exchange -> reply(exchange, 200, "{\"assets.g0\": {}}"));
        http.createContext("/assets.g0.write/_bulk", exchange -> {
            String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            bulks.add(body);
            responder.respond(exchange, (int) body.lines().count() / 2);
        });
        http.start();
        client = TestServer.clientOf(http.getAddress().getPort());
    }

    @AfterEach
    void stop() throws IOException {
        http.stop(0);
        client._transport().close();
    }

    @ParameterizedTest
    @ValueSource(ints = {200, 400, 401, 403, 404, 429, 500, 502, 503})
    void a_request_without_item_results_is_an_outage(int status) throws Exception {
        responder = (exchange, documents) -> reply(exchange, status, "<html>a proxy's page</html>");

        assertThat(outage(sink().build().apply(named(PUMP, 1, "one")))).contains("status " + status);
    }

    @ParameterizedTest
    @ValueSource(ints = {403, 429, 503})
    void an_item_that_the_cluster_cannot_take_ends_the_prefix_with_an_outage(int status) throws Exception {
        String refused =
                "{\"index\": {\"status\": " + status + ", \"error\": {\"type\": \"busy\", \"reason\": \"secret\"}}}";
        responder = (exchange, documents) -> items(exchange, List.of(CREATED, refused, CREATED));

        List<Outcome> outcomes = sink().build().apply(events(3));

        assertThat(outcomes).hasSize(2).startsWith(Outcome.applied());
        assertThat(outage(outcomes.get(1))).contains("status " + status).doesNotContain("secret");
    }

    @Test
    void status_500_for_one_item_fails_that_event_and_is_no_outage() throws Exception {
        String failed = """
                {"index": {"status": 500, "error": {"type": "null_pointer_exception", "reason": "secret"}}}""";
        responder = (exchange, documents) -> items(exchange, List.of(CREATED, failed, CREATED));

        List<Outcome> outcomes = sink().build().apply(events(3));

        assertThat(outcomes).hasSize(2).startsWith(Outcome.applied());
        assertThat(((Outcome.Failed) outcomes.get(1)).cause())
                .isNotInstanceOf(OutageException.class)
                .hasMessageContaining("status 500 null_pointer_exception")
                .hasMessageNotContaining("secret");
    }

    @Test
    void a_lost_connection_or_a_missing_response_is_an_outage() throws Exception {
        responder = (exchange, documents) -> exchange.close();
        assertThat(outage(sink().build().apply(named(PUMP, 1, "one")))).contains("request to OpenSearch failed");

        responder = (exchange, documents) -> {};
        OpenSearchSink impatient = sink().requestTimeout(Duration.ofMillis(200)).build();
        assertThat(outage(impatient.apply(named(PUMP, 1, "one")))).contains("did not respond");
    }

    @Test
    void a_batch_that_runs_out_of_time_asks_for_a_retry_of_the_rest() throws Exception {
        Duration timeout = Duration.ofSeconds(30);
        AtomicLong clock = new AtomicLong();
        OpenSearchSink slow = sink().requestTimeout(timeout)
                .nanoTime(clock::get)
                .document(event -> {
                    if (event.entity().id().equals("a1")) {
                        clock.addAndGet(timeout.toNanos() + 1);
                    }
                    return event.payload();
                })
                .build();

        assertThat(slow.apply(events(3))).containsExactly(Outcome.applied(), Outcome.retry(Duration.ZERO));
    }

    @Test
    void a_conflict_between_dynamic_mappings_parks_only_if_it_persists() throws Exception {
        String refused = """
                {"index": {"status": 400, "error": {"type": "illegal_argument_exception",
                 "reason": "mapper [secret] cannot be changed from type [long] to [float]"}}}""";
        responder = (exchange, documents) -> items(exchange, List.of(bulks.size() == 2 ? CREATED : refused));

        assertThat(sink().build().apply(named(PUMP, 1, "one"))).isEqualTo(Outcome.applied());
        assertThat(parkCause(sink().build().apply(named(PUMP, 2, "two")))).doesNotContain("secret");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            outage    | 400 | illegal_argument | Model not ready yet. Please run this first: POST /_plugins/_ml/models/secret/_deploy
            outage    | 400 | status           | Model [secret] must be deployed to use. Please deploy
            outage    | 400 | status           | Error from remote service: {message: Rate exceeded for secret}
            outage    | 400 | status           | Error from remote service: ThrottlingException secret
            outage    | 400 | illegal_argument | Memory Circuit Breaker is open, please check your resources!
            outage    | 400 | parse            | [database_file] database file [secret.mmdb] doesn't exist
            outage    | 404 | index_not_found  | no such index [.enrich-secret]
            undecided | 400 | illegal_argument | an error of an unknown plugin about secret
            undecided | 400 | illegal_argument | Pipeline processor configured for non-existent pipeline [secret]
            undecided | 400 | status           | Error from remote service: the input secret is too long
            undecided | 500 | fail_processor   | secret is not allowed
            undecided | 500 | null_pointer     | secret is null
            undecided | 500 | ingest_processor | secret cannot be processed
            undecided | 403 | status           | Error from remote service: the content filter blocks secret
            outage    | 429 | status           | Error from remote service: secret
            outage    | 500 | illegal_state    | Model not ready yet: secret
            outage    | 503 | no_shard         | secret
            parked    | 400 | illegal_argument | field [secret] not present as part of path [secret]
            parked    | 400 | illegal_argument | unable to convert [Model not ready yet] to integer
            parked    | 400 | mapper_parsing   | failed to parse field [secret]
            """)
    void an_error_of_a_pipeline_parks_at_once_only_if_the_document_is_at_fault(
            String expected, int status, String type, String reason) throws Exception {
        responder = (exchange, documents) -> reply(exchange, 200, """
                {"ingest_took": 1, "items": [{"index": {"status": %d, "error": {"type": "%s_exception", "reason": "%s"}}}]}""".formatted(status, type, reason));

        Outcome outcome = sink().build().apply(named(PUMP, 1, "one"));

        String actual = outcome instanceof Outcome.Failed failed
                ? (failed.cause() instanceof OutageException ? "outage" : "undecided")
                : outcome instanceof Outcome.Park ? "parked" : "applied";
        assertThat(actual).isEqualTo(expected);
        assertThat(outcome.toString()).doesNotContain("secret", "rebuild");
    }

    @Test
    void a_request_that_is_too_large_is_split() throws Exception {
        responder =
                (exchange, documents) -> reply(exchange, documents > 1 ? 413 : 200, "{\"items\": [" + CREATED + "]}");

        assertThat(sink().build().apply(events(5))).hasSize(5).containsOnly(Outcome.applied());
    }

    @Test
    void a_document_parks_if_the_server_closes_the_connection_because_of_its_size() throws Exception {
        responder = (exchange, documents) -> {
            if (exchange.getRequestHeaders().containsKey("Expect")) {
                reply(exchange, 413, "{}");
            } else {
                exchange.close();
            }
        };

        assertThat(parkCause(sink().build().apply(named(PUMP, 1, "one")))).contains("too large");
    }

    @Test
    void a_rejection_for_lack_of_memory_parks_only_a_document_that_exceeds_the_whole_limit() throws Exception {
        String rejected = """
                {"index": {"status": 429, "error": {"reason": "[primary_operation_bytes=300, max_primary_bytes=%d]"}}}""";
        responder = (exchange, documents) -> items(exchange, List.of(rejected.formatted(1_000)));
        assertThat(outage(sink().build().apply(named(PUMP, 1, "one")))).contains("overloaded");

        responder = (exchange, documents) -> items(exchange, List.of(rejected.formatted(299)));
        assertThat(parkCause(sink().build().apply(named(PUMP, 1, "one")))).contains("indexing_pressure");
    }

    @Test
    void a_large_batch_is_acknowledged_only_up_to_the_half_that_failed() throws Exception {
        responder = (exchange, documents) ->
                items(exchange, documents == 300 ? Collections.nCopies(300, CREATED) : List.of());

        List<Outcome> outcomes = sink().build().apply(events(601));

        assertThat(outcomes).hasSize(301);
        assertThat(outcomes.subList(0, 300)).containsOnly(Outcome.applied());
        assertThat(outage(outcomes.get(300))).contains("accepts no writes");
    }

    @Test
    void a_request_stays_within_the_byte_limit_unless_it_holds_one_document() throws Exception {
        List<Event> batch = IntStream.range(0, 12)
                .mapToObj(i -> named(EntityRef.of("asset", "a" + i), 1, "\u20ac".repeat(i == 6 ? 900 : 90)))
                .toList();

        assertThat(sink().maxBulkBytes(1_500).build().apply(batch)).hasSize(12).containsOnly(Outcome.applied());

        assertThat(bulks).map(body -> body.lines().count() / 2).containsExactly(3L, 3L, 1L, 3L, 2L);
    }

    @Test
    void a_function_that_throws_fails_its_event_after_the_earlier_ones_are_written() throws Exception {
        RuntimeException bug = new IllegalStateException("bug");
        OpenSearchSink sink = sink().document(event -> {
                    if (event.entity().id().equals("a1")) {
                        throw bug;
                    }
                    return event.payload();
                })
                .build();

        assertThat(sink.apply(events(3))).containsExactly(Outcome.applied(), Outcome.failed(bug));
        assertThat(bulks).singleElement().asString().hasLineCount(2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "secret",
                "[\"secret\"]",
                "{\"secret\": ",
                "{\"a\": \"sec\nret\"}",
                "{}\n{\"secret\": {}}",
                "{\"fanout\": \"secret\"}",
                "{\"a\": [{}], \"fanout.tenant\": \"secret\"}"
            })
    void a_document_that_is_no_object_or_uses_the_reserved_field_parks_unsent(String json) throws Exception {
        Outcome outcome = sink().document(event -> json).build().apply(named(PUMP, 1, "one"));

        assertThat(parkCause(outcome)).contains("document function").doesNotContain("secret");
        assertThat(bulks).isEmpty();
    }

    @Test
    void the_builder_refuses_what_would_break_the_guarantees() {
        assertThatThrownBy(() -> OpenSearchSink.builder(client, "assets*")).hasMessageContaining("invalid name");
        assertThatThrownBy(() -> OpenSearchSink.builder(client, "assets").build())
                .hasMessageContaining("mapping(..)");
        assertThatThrownBy(() -> sink().mapping("{").build()).hasMessageContaining("JSON object");
        assertThatThrownBy(() ->
                        sink().mapping("{\"properties\": {\"fanout\": {}}}").build())
                .hasMessageContaining("reserved");
        assertThatThrownBy(() -> sink().settings("{\"translog\": {\"durability\": \"async\"}}")
                        .build())
                .hasMessageContaining("survive a crash");
        assertThatThrownBy(() ->
                        sink().mapping("{\"_routing\": {\"required\": true}}").build())
                .hasMessageContaining("requires routing");
        assertThatThrownBy(() -> sink().mapping("{\"enabled\": false}").build())
                .hasMessageContaining("cannot hide tombstones");
        assertThatThrownBy(() -> sink().maxBulkBytes(0)).hasMessageContaining("at least 1");
        assertThatThrownBy(() -> sink().requestTimeout(Duration.ZERO)).hasMessageContaining("1 ms");
    }

    private OpenSearchSink.Builder sink() {
        return OpenSearchSink.builder(client, "assets").mapping("{}").document(Event::payload);
    }

    private static List<Event> events(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> named(EntityRef.of("asset", "a" + i), 1, "one"))
                .toList();
    }

    private static void items(HttpExchange exchange, List<String> items) throws IOException {
        reply(exchange, 200, "{\"items\": [" + String.join(",", items) + "]}");
    }

    private static void reply(HttpExchange exchange, int status, String body) throws IOException {
        byte[] bytes = body.getBytes(UTF_8);
        exchange.getResponseHeaders().add("Content-Type", body.startsWith("{") ? "application/json" : "text/html");
        exchange.sendResponseHeaders(status, bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }
}
