// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

/** Tests a plain projection with the testkit, as testing.md describes. */
@FanoutTest
class AssetsTest {

    @Test
    void a_rename_reaches_the_cache(TestDatabase database) throws Exception {
        var names = new ConcurrentHashMap<String, String>();
        Projection cache = event -> {
            names.put(event.entity().id(), event.payload().as(String.class));
            return Outcome.applied();
        };
        var store = PostgresStore.of(database.pool(4));
        try (var fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("names", c -> c.of("assets").projection(cache))
                .build()) {
            fanout.start();
            var renamed = Append.to("asset", "42").event("asset.renamed", "pump-7");
            fanout.inTransaction(tx -> fanout.append(tx, renamed));
            Drained.await(fanout, Duration.ofSeconds(30));
        }
        assertThat(names).containsEntry("42", "pump-7");
    }
}
