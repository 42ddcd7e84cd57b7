// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.EntityRef;
import dev.fanout.FanoutException;
import dev.fanout.internal.store.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * One of the two stores, with what was learned from its answers: numbers that it gave, which differ between the two, and
 * what they stand for.
 *
 * @param <T> the transaction handle
 */
final class Side<T> {

    final Host<T> host;
    final Storage<T> store;
    final List<Slot<T>> slots = new ArrayList<>();
    final Book book = new Book();
    final Lines lines = new Lines();
    final Relay relay = new Relay();

    /** How the next statement of the application meets a lock. */
    Host.Meeting meeting = Host.Meeting.NEVER;

    private Side(Host<T> host, Storage<T> store) {
        this.host = host;
        this.store = store;
        for (int no = 0; no < World.SLOTS; no++) {
            slots.add(new Slot<>(host, no));
        }
    }

    static <T> Side<T> open(Host<T> host) throws Exception {
        Side<T> side = new Side<>(host, host.fresh());
        side.book.met(side.store.leases().survey().layout());
        return side;
    }

    /** Does an operation and says what came of it, refusals included. */
    String answer(Operation operation) throws Exception {
        try {
            return operation.on(this);
        } catch (FanoutException refused) {
            return Words.refused(refused);
        }
    }

    Slot<T> slot(int no) {
        return slots.get(no);
    }

    /** Whether another transaction may hold an entity's lock or not. */
    boolean isUnsure(int own, EntityRef entity) {
        return others(own).anyMatch(slot -> slot.unsure.contains(entity));
    }

    /** Whether another transaction holds an entity's lock. */
    boolean isLocked(int own, EntityRef entity) {
        return others(own).anyMatch(slot -> slot.locked.contains(entity));
    }

    private Stream<Slot<T>> others(int own) {
        return slots.stream().filter(slot -> slot != slots.get(own));
    }
}
