// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs.plain;

// snippet: plain-Main
import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.Rebuild;
import java.time.Duration;

public class Main {
    public static void main(String[] args) throws Exception {
        var pool = new HikariDataSource();
        pool.setJdbcUrl(args[0]);
        pool.setUsername(args[1]);
        pool.setPassword(args[2]);
        try (pool;
                var fanout = Assets.start(pool)) {
            var renamed = Assets.rename(fanout, "42", "pump-8");
            fanout.awaitApplied("counts", renamed, Duration.ofSeconds(30));

            fanout.rebuilds().start("counts");
            Rebuild rebuild = fanout.rebuilds()
                    .await("counts", Duration.ofMinutes(1), progress -> {})
                    .orElseThrow();
            System.out.println(rebuild.state() + " after " + rebuild.applied() + " events");
            Monitor.print(fanout);
        }
    }
}
// end
