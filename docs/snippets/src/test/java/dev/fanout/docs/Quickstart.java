// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

// snippet: first-screen
import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.PostgresStore;
import java.time.Duration;

public class Quickstart {
    record Renamed(String name) {}

    public static void main(String[] args) throws Exception {
        var store = PostgresStore.connect(args[0], args[1], args[2]); // JDBC URL, user, password
        try (var fanout = Fanout.builder(store).stream("assets", s -> s.entities("asset"))
                .child("printer", c -> c.of("assets").projection(Quickstart::print))
                .build()) {
            fanout.start();
            var renamed = Append.to("asset", "42").event("asset.renamed", new Renamed("pump-7"));
            // tx is a java.sql.Connection: run your own SQL on it too.
            var appended = fanout.inTransaction(tx -> fanout.append(tx, renamed));
            fanout.awaitApplied("printer", appended, Duration.ofSeconds(30));
        }
    }

    static Outcome print(Event event) {
        Renamed renamed = event.payload().as(Renamed.class);
        System.out.println(event.entity().id() + " is now " + renamed.name());
        return Outcome.applied();
    }
}
// end
