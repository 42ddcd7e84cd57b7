// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.TransactionalProjection;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** A transactional child that appends a receipt for each event, and is rebuilt. Each receipt is an entity of its own. */
final class Receipts {

    static final String CHILD = "receipts";

    private final Set<String> deliveredAsNew = ConcurrentHashMap.newKeySet();

    /** Declares the child on a node, which the supplier returns once it is built. */
    void declare(FanoutBuilder<Connection> builder, Supplier<Fanout<Connection>> node) {
        builder.stream(CHILD, s -> s.entities("receipt"));
        builder.child(
                CHILD,
                c -> c.of(Application.STREAM).transactional(new TransactionalProjection<>() {
                    @Override
                    public Outcome apply(Event event, Connection tx) {
                        node.get()
                                .append(
                                        tx,
                                        Append.to("receipt", event.id().toString())
                                                .eventJson("receipt.issued", "{}"));
                        if (!event.replayed()) {
                            deliveredAsNew.add(event.id().toString());
                        }
                        return Outcome.applied();
                    }

                    @Override
                    public void reset(Connection tx) {}
                }));
    }

    /** Checks that each event that arrived as new has exactly one receipt, and that no other has any. */
    void assertIssuedOnce(TestDatabase database) {
        assertThat(database.column("select id || ' ' || version from fanout.entity where type = 'receipt'"))
                .isNotEmpty()
                .containsExactlyInAnyOrderElementsOf(
                        deliveredAsNew.stream().map(id -> id + " 1").toList());
    }
}
