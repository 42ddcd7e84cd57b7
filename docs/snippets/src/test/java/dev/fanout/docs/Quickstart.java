// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

// snippet: first-screen
import dev.fanout.Append;
import dev.fanout.EventType;
import dev.fanout.Fanout;
import dev.fanout.postgres.PostgresStore;
import java.time.Duration;

public class Quickstart {
    record Renamed(String name) {}

    static final EventType<Renamed> RENAMED = EventType.of("asset.renamed", Renamed.class);

    public static void main(String[] args) throws Exception {
        var store = PostgresStore.connect(args[0], args[1], args[2]); // JDBC URL, user, password
        try (var fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("printer", c -> c.of("assets").on(RENAMED, (renamed, event) -> System.out.println(renamed)))
                .build()) {
            fanout.start();
            var append = Append.to("asset", "42").event(RENAMED, new Renamed("pump-7"));
            var appended = fanout.inTransaction(tx -> fanout.append(tx, append));
            fanout.awaitApplied("printer", appended, Duration.ofSeconds(30));
        }
    }
}
// end
