// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.FanoutException;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.store.TableSize;
import dev.fanout.postgres.internal.doctor.DiskReport;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Base64;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@FanoutTest
@Tag("long")
class DiskUseTest {

    @Test
    void a_growing_history_is_measured_and_gets_a_suggestion(TestDatabase database) throws Exception {
        try (Fanout<Connection> fanout = Engines.on(database.pool(4)).build()) {
            fanout.start();
            assertThat(DiskReport.read(database.dataSource(), "fanout").suggestion())
                    .isEmpty();
            assertThat(EngineAccess.of(fanout.inspect()).tableSizes())
                    .isNotEmpty()
                    .allMatch(size -> size.bytesPerDay().isEmpty());
            await().atMost(Engines.PATIENCE)
                    .until(() -> !database.column("select name from fanout.size_sample")
                            .isEmpty());
            database.execute("update fanout.size_sample set sampled_at = sampled_at - interval '12 hours'");

            byte[] noise = new byte[75_000];
            new Random(1).nextBytes(noise);
            String payload = '"' + Base64.getEncoder().encodeToString(noise) + '"';
            for (int i = 0; i < 100; i++) {
                fanout.inTransaction(
                        tx -> fanout.append(tx, Append.to("asset", "1").eventJson("changed", payload)));
            }

            TableSize largest = EngineAccess.of(fanout.inspect()).tableSizes().get(0);
            assertThat(largest.table()).isEqualTo("event");
            assertThat(largest.bytes()).isCloseTo(10_500_000, withinPercentage(20));
            assertThat(largest.bytesPerDay().orElseThrow()).isCloseTo(2 * largest.bytes(), withinPercentage(5));
            assertThat(DiskReport.read(database.dataSource(), "fanout")
                            .suggestion()
                            .orElseThrow())
                    .contains("assets", "'latest'");

            try (Connection other = database.dataSource().getConnection();
                    Statement statement = other.createStatement()) {
                other.setAutoCommit(false);
                statement.execute("lock table fanout.rollup_part");
                assertThatThrownBy(() -> EngineAccess.of(fanout.inspect()).tableSizes())
                        .isInstanceOf(FanoutException.class);
            }
        }
    }
}
