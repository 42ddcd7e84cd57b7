// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.Status;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Records expire during a rebuild, while a node still caches them for another child. Every child declares dropBehind. */
class RetentionDuringRebuildTest extends VirtualScene {

    private static final String CHILD = "revenue";

    private final List<String> seen = new ArrayList<>();
    private final List<String> mailed = new ArrayList<>();
    private Fanout<MemoryTransaction> fanout;
    private boolean resetFails;

    private final class Revenue implements Projection {
        @Override
        public Outcome apply(Event event) {
            seen.add(event.entity().id() + "/" + event.version() + (event.replayed() ? " replayed" : ""));
            return Outcome.applied();
        }

        @Override
        public void reset() {
            if (resetFails) {
                throw new IllegalStateException("the store is down");
            }
            seen.clear();
        }
    }

    /** The backfill must not replay the second price ahead of the event before it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expired_records_stay_and_follow_the_backfill_as_new_events(boolean strict) {
        rebuildWhileRecordsArrive(strict);
        time.pass(HOUR.multipliedBy(2));
        resume();

        assertThat(seen).containsExactly("price/1 replayed", "first/1", "price/2", "second/1");
        assertThat(status().lost()).isZero();
        assertThat(status().needsRebuild()).isFalse();
    }

    @Test
    void another_child_receives_the_records_that_the_backfill_holds() {
        rebuildWhileRecordsArrive(false);
        time.pass(HOUR.multipliedBy(2));
        fanout.children().resume("mail");
        time.pass(MINUTE);

        assertThat(mailed).containsExactly("price/1", "first/1", "price/2", "second/1");
    }

    /** The backfill starts with an empty cache, which then fills for another child. */
    @Test
    void records_that_are_cached_and_removed_during_the_backfill_are_reported() {
        start(false);
        send("price");
        fanout.close();
        start(false);
        resetFails = true;
        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);
        List.of("first", "price", "second").forEach(this::send);
        removeAllButTheLastRecord();
        resetFails = false;
        time.pass(MINUTE.multipliedBy(5));

        assertThat(seen).containsExactly("price/1 replayed", "price/2 replayed", "second/1");
        assertThat(status().lost()).isEqualTo(2);
    }

    /** Release 0.12 may have removed such records before the upgrade. A cursor that finds them in its cache would deliver them too late. */
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void the_status_reports_removed_records_and_another_rebuild_repairs_them(boolean strict, boolean cached) {
        rebuildWhileRecordsArrive(strict);
        removeAllButTheLastRecord();
        if (!cached) {
            fanout.close();
            start(strict);
        }
        resume();

        assertThat(seen).doesNotContain("first/1");
        assertThat(status().lost()).isEqualTo(2);
        assertThat(status().needsRebuild()).isTrue();

        fanout.rebuilds().start(CHILD);
        time.pass(MINUTE);

        assertThat(seen.stream().map(call -> call.replace(" replayed", "")))
                .containsExactlyInAnyOrder("price/1", "first/1", "price/2", "second/1");
        assertThat(status().needsRebuild()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retained_records_follow_the_backfill_as_new_events(boolean strict) {
        rebuildWhileRecordsArrive(strict);
        resume();

        assertThat(seen).containsExactly("price/1 replayed", "first/1", "price/2", "second/1");
        assertThat(status().needsRebuild()).isFalse();
    }

    private void start(boolean strict) {
        fanout = Fanout.builder(connect()).stream(
                        "sales", stream -> stream.entities("item").partitions(1).retention(HOUR))
                .child(CHILD, child -> {
                    var revenue = child.of("sales")
                            .projection(new Revenue())
                            .concurrency(1)
                            .dropBehind();
                    return strict ? revenue.strictOrder() : revenue;
                })
                .child("other", child -> child.of("sales").dropBehind().projection(event -> Outcome.applied()))
                .child(
                        "mail",
                        child -> child.of("sales").concurrency(1).dropBehind().projection(event -> {
                            mailed.add(event.entity().id() + "/" + event.version());
                            return Outcome.applied();
                        }))
                .build();
        fanout.start();
    }

    private void removeAllButTheLastRecord() {
        int stream = Storage.of(connect())
                .leases()
                .survey()
                .layout()
                .streams()
                .get(0)
                .no();
        database.removeRecords(new StreamPartition(stream, 0), 0, 3);
    }

    private void rebuildWhileRecordsArrive(boolean strict) {
        start(strict);
        send("price");
        fanout.rebuilds().start(CHILD);
        fanout.children().pause(CHILD);
        fanout.children().pause("mail");
        send("first");
        send("price");
        send("second");
    }

    private void send(String id) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("item", id).event("item.saved", null));
            tx.commit();
        }
        time.pass(MINUTE);
    }

    private void resume() {
        fanout.children().resume(CHILD);
        time.pass(MINUTE);
    }

    private Status.Child status() {
        return fanout.status().children().stream()
                .filter(child -> child.child().equals(CHILD))
                .findFirst()
                .orElseThrow();
    }
}
