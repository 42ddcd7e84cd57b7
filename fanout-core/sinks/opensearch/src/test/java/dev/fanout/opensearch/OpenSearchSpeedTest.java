// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.opensearch.client.opensearch._types.VersionType;
import org.opensearch.client.opensearch.core.BulkRequest;

/** Compares the drain of a backlog through the engine with a hand-written bulk loop, and prints the ratio. */
@Tag("long")
@FanoutTest
class OpenSearchSpeedTest {

    private static final int EVENTS = 20_000;
    private static final int BULK = 4_096;
    private static final int ROUNDS = Boolean.getBoolean("fanout.speed") ? 3 : 1;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final TestServer server = TestServer.running();
    private final List<Asset> assets = IntStream.range(0, EVENTS)
            .mapToObj(i -> new Asset("centrifugal pump " + i + " in the cooling circuit of hall " + i % 97, i))
            .toList();

    private final List<Double> secondsToFirstEvent = new ArrayList<>();

    record Asset(String name, long size) {}

    @Test
    void the_engine_and_a_bulk_loop_store_the_whole_backlog(TestDatabase database) throws Exception {
        database.reset();
        List<Double> loop = new ArrayList<>();
        List<Double> engine = new ArrayList<>();
        try (HikariDataSource pool = database.pool(8);
                Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(pool)).stream(
                                "assets", s -> s.entities("asset"))
                        .build()) {
            fanout.start();
            List<Append> appends = assets.stream()
                    .map(asset -> Append.to("asset", "a" + asset.size()).event("asset.created", asset))
                    .toList();
            for (int from = 0; from < EVENTS; from += 1_000) {
                List<Append> part = appends.subList(from, from + 1_000);
                fanout.inTransaction(tx -> fanout.append(tx, part));
            }
            Drained.await(fanout, LIMIT);
            for (int round = 0; round <= ROUNDS; round++) {
                loop.add(loopRate());
                engine.add(engineRate(fanout));
            }
        } finally {
            server.deleteIndexes();
        }
        System.out.printf("Rounds: engine %s, bulk loop %s, first event %s%n", engine, loop, secondsToFirstEvent);
        System.out.printf(
                "OpenSearch drain: engine %.0f events/s, bulk loop %.0f events/s, ratio %.2f;"
                        + " the first event arrived %.2f s after the attach%n",
                median(engine), median(loop), median(engine) / median(loop), median(secondsToFirstEvent));
    }

    private double loopRate() throws Exception {
        String name = server.newName();
        server.ok("PUT", "/" + name, "{\"mappings\": " + TestServer.MAPPING + "}");
        long start = System.nanoTime();
        for (int from = 0; from < EVENTS; from += BULK) {
            BulkRequest.Builder bulk = new BulkRequest.Builder().index(name);
            for (Asset asset : assets.subList(from, Math.min(EVENTS, from + BULK))) {
                bulk.operations(operation -> operation.index(index -> index.id("a" + asset.size())
                        .versionType(VersionType.External)
                        .version(1L)
                        .document(asset)));
            }
            assertThat(server.client().bulk(bulk.build()).errors()).isFalse();
        }
        return rate(start, name);
    }

    private double engineRate(Fanout<Connection> fanout) throws Exception {
        String name = server.newName();
        AtomicLong firstEvent = new AtomicLong();
        OpenSearchSink sink = server.sink(name)
                .document(event -> {
                    firstEvent.compareAndSet(0, System.nanoTime());
                    return event.payload();
                })
                .build();
        sink.ensureIndex();
        long start = System.nanoTime();
        fanout.children()
                .attach(ChildSpec.<Connection>named(name)
                        .of("assets")
                        .selfGated(sink)
                        .fromBeginning());
        Drained.await(fanout, LIMIT);
        secondsToFirstEvent.add((firstEvent.get() - start) / 1e9);
        return rate(start, name);
    }

    private double rate(long start, String name) {
        double seconds = (System.nanoTime() - start) / 1e9;
        server.ok("POST", "/" + name + "/_refresh", null);
        String sum = "{\"size\": 0, \"aggs\": {\"size\": {\"stats\": {\"field\": \"size\"}}}}";
        var stats = server.ok("POST", "/" + name + "/_search", sum)
                .getJsonObject("aggregations")
                .getJsonObject("size");
        assertThat(stats.getInt("count")).isEqualTo(EVENTS);
        assertThat(stats.getJsonNumber("sum").longValue()).isEqualTo(EVENTS * (EVENTS - 1L) / 2);
        return EVENTS / seconds;
    }

    /** Leaves out the first round, which warms up both processes. */
    private static double median(List<Double> rates) {
        return rates.stream().skip(1).sorted().toList().get(ROUNDS / 2);
    }
}
