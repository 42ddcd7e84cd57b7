// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.subscription;

import static dev.fanout.postgres.tests.subscription.Recorder.eventually;
import static dev.fanout.postgres.tests.subscription.Recorder.save;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.ChildJvm;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills the node that runs the relay and serves a client. The client resumes on the other node. */
@FanoutTest
@Tag("long")
class SubscriberKilledTest {

    private static final String[] ORDERS = {"a", "b", "c", "d", "e"};
    private static final int VERSIONS = 30;

    @Test
    void a_client_and_the_surviving_node_get_each_event_once_and_in_order(TestDatabase database) throws Exception {
        database.reset();
        try (HikariDataSource pool = database.pool(4);
                Fanout<Connection> survivor = SubscriberProcess.engine(pool);
                ChildJvm victim = ChildJvm.running(SubscriberProcess.class)
                        .options("-Xmx64m", "-XX:+UseSerialGC")
                        .arguments(database.jdbcUrl(), database.user())
                        .start()) {
            Recorder cache = new Recorder();
            survivor.subscribe("orders", Filter.anyType(), cache);
            victim.awaitLine("started", Engines.PATIENCE);
            save(survivor, ORDERS);
            victim.awaitLine("sent a:1 .*", Engines.PATIENCE);
            survivor.start();
            for (int version = 2; version <= VERSIONS; version++) {
                save(survivor, ORDERS);
                if (version == VERSIONS / 2) {
                    victim.kill();
                }
            }

            List<MatchResult> sent = Pattern.compile("sent (\\S+) (\\S+) \\.")
                    .matcher(victim.output())
                    .results()
                    .toList();
            Recorder client = new Recorder();
            survivor.subscribe(
                    "orders", Filter.anyType(), null, sent.get(sent.size() - 1).group(2), client);
            eventually(() -> {
                List<String> received = new ArrayList<>();
                sent.forEach(line -> received.add(line.group(1)));
                received.addAll(client.calls);
                assertComplete(received);
                assertComplete(List.copyOf(cache.calls));
            });
        }
    }

    private static void assertComplete(List<String> calls) {
        assertThat(calls).hasSize(ORDERS.length * VERSIONS);
        for (String id : ORDERS) {
            assertThat(calls.stream().filter(call -> call.startsWith(id + ":")))
                    .containsExactlyElementsOf(IntStream.rangeClosed(1, VERSIONS)
                            .mapToObj(version -> id + ":" + version)
                            .toList());
        }
    }
}
