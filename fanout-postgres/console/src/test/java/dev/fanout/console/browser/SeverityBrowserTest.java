// SPDX-License-Identifier: Apache-2.0
package dev.fanout.console.browser;

import dev.fanout.Fanout;
import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The overview gives each severity its own badge. */
@Tag("long")
@FanoutTest
class SeverityBrowserTest {

    @RegisterExtension
    static final Chromium browser = new Chromium();

    @Test
    void an_error_precedes_a_warning_and_advice(TestDatabase database) throws Exception {
        database.reset();
        try (Fanout<?> fanout =
                Fanout.builder(PostgresStore.of(database.pool(4))).build()) {
            for (Severity severity : Severity.values()) {
                String kind = "own_" + severity.name().toLowerCase(Locale.ROOT);
                fanout.report(new Problem(kind, "search", severity, "a cause", "A remedy."), Duration.ofHours(1));
            }
            browser.serve(fanout);
            browser.open("/");

            browser.awaitText("#problems li:nth-child(1) .badge.bad", "Error");
            browser.awaitText("#problems li:nth-child(2) .badge.warn", "Warning");
            browser.awaitText("#problems li:nth-child(3) .badge.info", "Advice");
            browser.assertSound();
            browser.screenshot("severities");
        }
    }
}
