// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.springshop;

import dev.fanout.spring.boot.FanoutScheduled;
import java.time.Instant;
import org.springframework.stereotype.Component;

/** A schedule. Every replica declares it, and one of them runs it at each due time. */
// snippet: readme-schedule
@Component
record NightlyReport(Reports reports) {

    @FanoutScheduled(name = "report", cron = "${report.cron}", zone = "Europe/Berlin")
    void write(Instant dueAt) {
        reports.write(dueAt);
    }
}
// end
