// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-Main
import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;

public class Main {
    public static void main(String[] args) throws Exception {
        var pool = new HikariDataSource();
        pool.setJdbcUrl(args[0]);
        pool.setUsername(args[1]);
        pool.setPassword(args[2]);
        try (pool;
                var fanout = Billing.start(pool)) {
            var last = Billing.appendExamples(fanout);
            fanout.awaitApplied("sales", last, Duration.ofSeconds(30));

            fanout.rebuilds().start("sales");
            var rebuild = fanout.rebuilds()
                    .await("sales", Duration.ofMinutes(1), progress -> {})
                    .orElseThrow();
            System.out.println(rebuild.state() + " after " + rebuild.applied() + " events");

            var status = fanout.status();
            for (var child : status.children()) {
                System.out.println(child.child() + " lags by " + child.lag().events());
            }
            for (var problem : fanout.inspect().problems(status)) {
                System.out.println(problem.kind() + ": " + problem.subject());
            }
        }
    }
}
// end
