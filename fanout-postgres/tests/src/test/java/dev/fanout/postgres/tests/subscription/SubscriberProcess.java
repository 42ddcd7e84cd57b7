// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.subscription;

import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Filter;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.postgres.tests.kit.OwnProcess;
import java.io.IOException;
import java.sql.Connection;
import javax.sql.DataSource;

/** A node that prints what its subscriber receives, as a server-sent-events endpoint would send it. */
final class SubscriberProcess {

    private SubscriberProcess() {}

    public static void main(String[] arguments) throws IOException {
        OwnProcess.run(arguments, 4, pool -> {
            Fanout<Connection> fanout = engine(pool);
            fanout.subscribe("orders", Filter.anyType(), new Recorder() {
                @Override
                public void onEvent(Event event, String token) {
                    System.out.println("sent " + event.entity().id() + ":" + event.version() + " " + token + " .");
                }
            });
            return fanout;
        });
    }

    static Fanout<Connection> engine(DataSource dataSource) {
        return Fanout.builder(PostgresStore.of(dataSource)).settings(Engines.BRISK).stream(
                        "orders", s -> s.entities("order").partitions(4))
                .build();
    }
}
