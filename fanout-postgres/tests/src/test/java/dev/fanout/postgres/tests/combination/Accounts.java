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
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Two children whose filters reject an erasure's tombstone. Both must still delete each erased account. One of them takes the
 * deletion that holds only the id, which the erasure must keep even while it waits.
 */
final class Accounts {

    static final String BY_TYPE = "accounts-by-type";
    static final String PREMIUM = "premium-accounts";

    private static final String STREAM = "accounts";
    private static final String OPENED = "account.opened";
    private static final String CLOSED = "account.closed";

    private final Deque<Integer> open = new ArrayDeque<>();
    private final Set<Integer> closed = new HashSet<>();
    private final Set<Integer> byType = ConcurrentHashMap.newKeySet();
    private final Set<Integer> premium = ConcurrentHashMap.newKeySet();
    private final Set<Integer> receivedClosings = ConcurrentHashMap.newKeySet();
    private int opened;

    void declare(FanoutBuilder<Connection> builder) {
        builder.stream(STREAM, s -> s.entities("account"));
        builder.child(
                BY_TYPE,
                c -> c.of(STREAM).filter(Filter.type(OPENED, CLOSED)).projection(event -> {
                    if (event.type().equals(CLOSED)) {
                        receivedClosings.add(id(event));
                    }
                    return apply(byType, event);
                }));
        builder.child(
                PREMIUM,
                c -> c.of(STREAM)
                        .filter(Filter.anyType().where("payload.premium").equalTo(true))
                        .projection(event -> apply(premium, event)));
    }

    private static Outcome apply(Set<Integer> store, Event event) {
        if (event.deleted()) {
            store.remove(id(event));
        } else {
            store.add(id(event));
        }
        return Outcome.applied();
    }

    /** Opens four accounts, so that an erasure always finds as many. */
    void write(Fanout<Connection> fanout) throws Exception {
        for (int i = 0; i < 4; i++) {
            int id = opened++;
            Append append = Append.to(account(id)).event(OPENED, Map.of("premium", isPremium(id)));
            fanout.inTransaction(tx -> fanout.append(tx, append));
            open.add(id);
        }
    }

    /** Erases the two oldest accounts and the two newest, which may not be delivered yet. Closes one of each pair first. */
    List<Integer> erase(Fanout<Connection> fanout) throws Exception {
        List<Integer> ids = List.of(open.removeFirst(), open.removeFirst(), open.removeLast(), open.removeLast());
        for (int id : List.of(ids.get(0), ids.get(2))) {
            Append append = Append.to(account(id)).deleted(CLOSED, Map.of("id", "" + id));
            fanout.inTransaction(tx -> fanout.append(tx, append));
            closed.add(id);
        }
        ids.forEach(id -> fanout.erase(account(id)));
        return ids;
    }

    void assertErased() {
        assertThat(byType).as(BY_TYPE).containsExactlyInAnyOrderElementsOf(open);
        assertThat(premium)
                .as(PREMIUM)
                .containsExactlyInAnyOrderElementsOf(
                        open.stream().filter(Accounts::isPremium).toList());
        assertThat(receivedClosings).as("kept deletions").isNotEmpty().isEqualTo(closed);
    }

    private static boolean isPremium(int id) {
        return id % 3 != 2;
    }

    private static EntityRef account(int id) {
        return new EntityRef(STREAM, "account", "" + id);
    }

    private static int id(Event event) {
        return Integer.parseInt(event.entity().id());
    }
}
