// SPDX-License-Identifier: Apache-2.0
package dev.fanout.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import org.junit.jupiter.api.Test;

/** The snippet on changed declarations. */
@FanoutTest
class ChangingStreamsTest {

    @Test
    void three_changes_in_one_release(TestDatabase database) {
        Projection search = event -> Outcome.applied();
        FanoutBuilder<Connection> before = Fanout.builder(PostgresStore.of(database.dataSource()));
        FanoutBuilder<Connection> after = Fanout.builder(PostgresStore.of(database.dataSource()));
        before.stream("sales", s -> s.entities("order"));
        before.child("search", c -> c.of("sales").projection(search));

        after.stream("sales", s -> s.entities("order", "invoice"));
        after.child("sales-search", c -> c.renamedFrom("search").of("sales").selfGated(search));
        try (Fanout<Connection> old = before.build()) {
            String epoch = old.children().list().get(0).epoch();
            try (Fanout<Connection> next = after.build()) {
                assertThat(next.children().list())
                        .singleElement()
                        .returns("sales-search", Children.Child::name)
                        .returns(epoch, Children.Child::epoch);
            }
        }
    }
}
