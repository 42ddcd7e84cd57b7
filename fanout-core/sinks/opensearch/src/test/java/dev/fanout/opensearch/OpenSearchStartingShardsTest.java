// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static dev.fanout.opensearch.OpenSearchWritesTest.named;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.opensearch.client.opensearch.OpenSearchClient;
import org.opensearch.client.opensearch.generic.Request;
import org.opensearch.client.transport.OpenSearchTransport;

/** Uses an index that another replica has just created, and whose shards have not started yet. */
@Tag("long")
class OpenSearchStartingShardsTest {

    private static final EntityRef PUMP = EntityRef.of("asset", "pump");

    private final TestServer server = server();
    private final String name = server.newName();

    TestServer server() {
        return TestServer.running();
    }

    @AfterEach
    void deleteIndexes() {
        server.deleteIndexes();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void the_store_check_waits_for_the_shards(int generation) throws Exception {
        String index = name + ".g" + generation;
        createUnassigned(index);

        assertThat(sink(() -> assign(index))
                        .mapping("{}")
                        .build()
                        .open(generation)
                        .storeId())
                .isPresent()
                .isEqualTo(server.sink(name).build().open(generation).storeId());
    }

    @Test
    void a_read_before_a_write_waits_for_the_shards() throws Exception {
        createUnassigned(name);
        OpenSearchSink sink = sink(() -> assign(name)).existingIndex(name).build();

        assertThat(sink.apply(named(PUMP, 1, "one"))).matches(Outcome::acknowledged);
    }

    @Test
    void shards_that_never_start_are_an_outage_and_later_reads_do_not_wait() {
        createUnassigned(name + ".g0");
        AtomicInteger reads = new AtomicInteger();
        OpenSearchSink sink = sink(reads::incrementAndGet).mapping("{}").build();
        assertThatThrownBy(sink::storeId).isInstanceOf(OutageException.class).hasMessageContaining("503");

        reads.set(0);
        assertThatThrownBy(sink::storeId).isInstanceOf(OutageException.class).hasMessageContaining("503");
        assertThat(reads).hasValue(1);
    }

    private void createUnassigned(String index) {
        server.ok("PUT", "/" + index, Map.of("wait_for_active_shards", "0"), """
                {"settings": {"number_of_shards": 2, "routing.allocation.enable": "none"}}""");
    }

    private void assign(String index) {
        server.ok("PUT", "/" + index + "/_settings", "{\"index.routing.allocation.enable\": \"all\"}");
    }

    /** Runs an action after the server has answered a read, and before the sink sees the answer. */
    private OpenSearchSink.Builder sink(Runnable afterRead) {
        OpenSearchTransport transport = (OpenSearchTransport) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {OpenSearchTransport.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(server.client()._transport(), arguments);
                    if (result instanceof CompletableFuture<?> response
                            && arguments[0] instanceof Request request
                            && request.getEndpoint().matches("/" + name + ".*/_(search|mget)")) {
                        return response.whenCompleteAsync((reply, failure) -> afterRead.run());
                    }
                    return result;
                });
        return OpenSearchSink.builder(new OpenSearchClient(transport), name)
                .requestTimeout(Duration.ofMinutes(1))
                .document(Event::payload);
    }
}
