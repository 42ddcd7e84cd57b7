// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-BillingTest
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.testkit.Drained;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import org.junit.jupiter.api.Test;

@FanoutTest
class BillingTest {
    @Test
    void a_sale_keeps_its_country(TestDatabase database) throws Exception {
        try (var fanout = Billing.start(database.pool(4))) {
            Billing.appendExamples(fanout);
            Drained.await(fanout, Duration.ofSeconds(30));
        }
        assertThat(database.column("select country from sale")).containsExactly("Brazil");
    }
}
// end
