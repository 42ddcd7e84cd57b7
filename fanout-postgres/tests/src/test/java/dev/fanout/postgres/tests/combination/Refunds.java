// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Filter;
import dev.fanout.Outcome;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A child that gains refunds in the second release, loses them in the third, which is a rollback, and regains them in the fourth. */
final class Refunds {

    static final int ROLLBACK = 3;

    static final String CHILD = "refunds";

    private final List<String> appended = new ArrayList<>();
    private final Queue<Event> received = new ConcurrentLinkedQueue<>();

    void declare(FanoutBuilder<Connection> builder, int release) {
        Filter filter = Filter.type(release == 1 || release == ROLLBACK ? "payment.made" : "payment.*");
        builder.stream(CHILD, s -> s.entities("payment"));
        builder.child(
                CHILD,
                c -> c.of(CHILD).filter(filter).projection(event -> {
                    received.add(event);
                    return Outcome.applied();
                }));
    }

    /** Appends a payment, which follows a refund once a release has accepted those. */
    void write(Fanout<Connection> fanout, int release) throws Exception {
        EntityRef payment = new EntityRef(CHILD, "payment", "p" + appended.size() % 3);
        for (String type : release == 1 ? List.of("payment.made") : List.of("payment.refunded", "payment.made")) {
            long version = fanout.inTransaction(
                            tx -> fanout.append(tx, Append.to(payment).eventJson(type, "{}")))
                    .version();
            appended.add(payment.id() + "/" + version);
        }
    }

    void assertNoneLost() {
        assertThat(received.stream()
                        .map(event -> event.entity().id() + "/" + event.version())
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(appended);
    }
}
