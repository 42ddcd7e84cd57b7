// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Rebuild;
import dev.fanout.Status;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A database crash or a change of owner interrupts a rebuild in place after a partition's backfill is complete. */
class InterruptedRebuildTest extends VirtualScene {

    private static final String[] ENTITIES = {"a", "b", "c", "d", "e", "f", "g", "h"};

    private final Shelf shelf = new Shelf();
    private boolean crashed;

    @Test
    void a_crash_does_not_undo_a_completed_backfill() {
        Fanout<MemoryTransaction> fanout = start(crashingAfterTheBackfill(), 1);
        append(fanout, ENTITIES);
        time.pass(SECOND);

        fanout.rebuilds().start("shelf");
        time.pass(MINUTE);

        assertThat(crashed).isTrue();
        assertThat(fanout.rebuilds().latest("shelf")).map(Rebuild::state).contains(Rebuild.State.DONE);
        assertThat(shelf.contents()).containsOnlyKeys(ENTITIES);
    }

    @Test
    void the_new_owner_of_a_backfilled_partition_counts_discarded_events() {
        Fanout<MemoryTransaction> first = start(stallingPartitionOne(), 2);
        first.rebuilds().start("shelf");
        time.pass(Duration.ofSeconds(10));
        shelf.answer(event -> Outcome.park("invalid"));
        append(first, ENTITIES);
        time.pass(Duration.ofSeconds(10));
        first.close();

        Fanout<MemoryTransaction> second = node(stallingPartitionOne(), 2);
        List<EntityRef> parked = second.children().parked("shelf").stream()
                .map(one -> one.entity())
                .toList();
        parked.forEach(entity -> second.children().discard("shelf", entity));
        second.start();
        time.pass(MINUTE);

        assertThat(parked).isNotEmpty();
        assertThat(second.rebuilds().latest("shelf")).map(Rebuild::state).contains(Rebuild.State.FILLING);
        assertThat(second.status().children())
                .filteredOn(child -> child.partition() == 0)
                .singleElement()
                .extracting(Status.Child::parked, Status.Child::discarded)
                .containsExactly(0L, (long) parked.size());
    }

    /** Crashes the database once, and loses every commit that was not flushed. */
    private Storage<MemoryTransaction> crashingAfterTheBackfill() {
        return Intercepted.store(Storage.of(connect()), RebuildRecords.class, call -> {
            boolean completes = call.is("move") && ((RebuildRecords.Place) call.arguments()[4]).through() && !crashed;
            if (!completes) {
                return call.proceed();
            }
            Object result = call.proceed();
            crashed = true;
            database.crash(database.unflushed());
            database.restart();
            return result;
        });
    }

    /** Keeps the rebuild running, because partition 1 can never store its progress. */
    private Storage<MemoryTransaction> stallingPartitionOne() {
        return Intercepted.store(Storage.of(connect()), RebuildRecords.class, call -> {
            if (call.is("move") && call.arguments()[2].equals(1)) {
                throw new StoreUnavailableException("the connection was lost", null);
            }
            return call.proceed();
        });
    }

    private Fanout<MemoryTransaction> start(Storage<MemoryTransaction> store, int partitions) {
        Fanout<MemoryTransaction> fanout = node(store, partitions);
        fanout.start();
        time.pass(Duration.ofSeconds(3));
        return fanout;
    }

    private Fanout<MemoryTransaction> node(Storage<MemoryTransaction> store, int partitions) {
        return Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(partitions))
                .child("shelf", c -> c.of("assets").selfGated(shelf))
                .build();
    }
}
