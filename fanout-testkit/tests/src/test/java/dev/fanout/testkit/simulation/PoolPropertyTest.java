// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.FlowWorkload.MILLISECOND;
import static dev.fanout.testkit.simulation.FlowWorkload.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.testkit.simulation.PooledApplication.Kind;
import java.time.Duration;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends bursts of events to random handlers, which may outnumber the connections and need a second one. A request waits at
 * most for those second connections, no call fails or is repeated, and each burst drains as fast as the pool allows.
 *
 * <p>{@code -Dfanout.seeds=1000} runs more seeds.
 */
@Tag("long")
class PoolPropertyTest {

    private static final int QUERY_MILLIS = 2;

    static LongStream seeds() {
        return LongStream.range(0, Long.getLong("fanout.seeds", 25));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void requests_and_handlers_share_the_pool(long seed) {
        Random random = new Random((seed + 1) * 0xbf58476d1ce4e5b9L);
        int size = oneOf(random, 4, 10, 10, 20);
        try (PooledApplication app = new PooledApplication(seed, size)) {
            long slowestHandler = 0;
            long allHandlers = 0;
            for (int i = oneOf(random, 1, 2, 5, 14); i > 0; i--) {
                int concurrency = oneOf(random, 1, 8, 16);
                int millis = addHandler(app, random, concurrency);
                slowestHandler = Math.max(slowestHandler, millis / concurrency);
                allHandlers += millis;
            }
            // No call needs 2 seconds, but many wait for longer.
            app.start(Settings.defaults().handlerTimeout(Duration.ofSeconds(2)), oneOf(random, 1, 4));
            app.every(100, () -> app.requests(1, QUERY_MILLIS));

            for (int burst = 0; burst < 3; burst++) {
                int events = oneOf(random, 1, 10, 30);
                app.append(events);
                app.assertDrainsWithin(4 * SECOND + events * (slowestHandler + allHandlers / (size - 2)) * MILLISECOND);
                app.pass(random.nextLong(2 * SECOND));
            }
            assertThat(app.longestRequestWait()).isLessThanOrEqualTo(Duration.ofMillis((long) size * QUERY_MILLIS));
        }
    }

    /** The calls need 64 seconds. A handler that got no turn for 30 would take the last connection, which each call needs. */
    @Test
    void handlers_take_turns_when_their_calls_queue_for_long() {
        try (PooledApplication app = new PooledApplication(1, 4)) {
            for (int i = 0; i < 12; i++) {
                int before = 10 * i;
                app.handler(Kind.PLAIN, 16, () -> {
                    app.sleep(before);
                    app.withConnection(() -> {
                        app.sleep(1_000);
                        app.query(QUERY_MILLIS);
                    });
                });
            }
            app.start(Settings.defaults(), 1);
            app.every(100, () -> app.requests(1, QUERY_MILLIS));

            app.append(16);

            app.assertDrainsWithin(70 * SECOND);
            assertThat(app.longestRequestWait()).isLessThanOrEqualTo(Duration.ofMillis(4L * QUERY_MILLIS));
        }
    }

    /** Returns how long a call of the handler takes. */
    private static int addHandler(PooledApplication app, Random random, int concurrency) {
        boolean looksUp = random.nextBoolean();
        int before = oneOf(random, 0, 0, 300);
        int inTransaction = oneOf(random, 1, 200, 1000);
        boolean needsSecond = random.nextBoolean();
        int after = oneOf(random, 0, 0, 400);
        app.handler(random.nextInt(4) == 0 ? Kind.CONSUMER : Kind.PLAIN, concurrency, () -> {
            if (looksUp) {
                app.query(QUERY_MILLIS);
            }
            app.sleep(before);
            app.withConnection(() -> {
                app.sleep(inTransaction);
                if (needsSecond) {
                    app.query(QUERY_MILLIS);
                }
            });
            app.sleep(after);
        });
        return before + inTransaction + after + 2 * QUERY_MILLIS;
    }

    private static int oneOf(Random random, int... values) {
        return values[random.nextInt(values.length)];
    }
}
