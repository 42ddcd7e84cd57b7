// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-RenameCountsTest
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@FanoutTest
class RenameCountsTest {
    @Test
    void each_rename_is_counted(TestDatabase database) throws Exception {
        try (var fanout = Assets.start(database.pool(4))) {
            Assets.rename(fanout, "42", "pump-7");
            Assets.rename(fanout, "42", "pump-8");
            Drained.await(fanout, Duration.ofSeconds(30));
        }
        assertThat(database.number("select renames from rename_count")).isEqualTo(2);
    }
}
// end
