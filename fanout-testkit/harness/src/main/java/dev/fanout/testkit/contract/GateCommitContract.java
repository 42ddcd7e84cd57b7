// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.LogRecord;
import dev.fanout.internal.store.StaleStateException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@link GateCommits}, on an entity that has version 1. */
abstract class GateCommitContract<T> extends StoreFixture<T> {

    private static final Cursor NEXT = Cursor.START.next(1, new Counts(1, 0, 0, 0, 0, 0, 0));

    private Lease lease;
    private Layout.Attachment attachment;
    private LogRecord record;

    @BeforeEach
    void publishEvent() throws Exception {
        appended(AppendBuilder.to("1").event(route(assets(0))));
        publish(new PollBuilder(takeLane()));
        record = read(assets(0)).get(0);
        attachment = child("table");
        lease = take("child/table/0");
    }

    @Test
    void rows_and_gate_commit_before_the_cursor() throws Exception {
        commit(Cursor.START, 0, 1);
        assertThat(harness.get("row")).contains("0 to 1");
        assertThat(store.cursors().cursor(attachment, 0)).isEqualTo(Cursor.START);

        store.cursors().advance(advance(Cursor.START, NEXT, 1, 1));
        assertThat(store.cursors().cursor(attachment, 0)).isEqualTo(NEXT);
        assertThat(gate()).isEqualTo(1);
    }

    @Test
    void a_checkpoint_and_later_commits_do_not_refuse_each_other() throws Exception {
        commit(Cursor.START, 0, 1);
        commit(Cursor.START, 1, 2);
        store.cursors().advance(advance(Cursor.START, NEXT, 1, 1));
        commit(Cursor.START, 2, 3);
        assertThat(gate()).isEqualTo(3);
    }

    @Test
    void an_event_commits_once() throws Exception {
        commit(Cursor.START, 0, 1);
        assertThatThrownBy(() -> commit(Cursor.START, 0, 2)).isInstanceOf(StaleStateException.class);
        assertThat(harness.get("row")).contains("0 to 1");
        assertThat(gate()).isEqualTo(1);
    }

    @Test
    void a_stale_lease_commits_nothing() throws Exception {
        takeOver(lease);
        assertThatThrownBy(() -> commit(Cursor.START, 0, 1)).isInstanceOf(FencedException.class);
        assertThat(harness.get("row")).isEmpty();
    }

    @Test
    void another_epoch_commits_nothing() throws Exception {
        attachment = ofAnotherEpoch(attachment);
        assertThatThrownBy(() -> commit(Cursor.START, 0, 1)).isInstanceOf(FencedException.class);
        assertThat(harness.get("row")).isEmpty();
    }

    @Test
    void nothing_builds_on_a_lost_gate_or_checkpoint() throws Exception {
        assertThatThrownBy(() -> commit(Cursor.START, 1, 2)).isInstanceOf(StaleStateException.class);
        assertThatThrownBy(() -> commit(NEXT, 0, 1)).isInstanceOf(StaleStateException.class);
        assertThatThrownBy(() -> store.cursors().advance(advance(Cursor.START, NEXT, 1, 1)))
                .isInstanceOf(StaleStateException.class);
        assertThat(harness.get("row")).isEmpty();
        assertThat(store.cursors().cursor(attachment, 0)).isEqualTo(Cursor.START);
    }

    @Test
    void a_gate_may_be_missing_if_its_event_is_not_in_the_history() throws Exception {
        commit(Cursor.START, 7, 8);
        assertThat(gate()).isEqualTo(8);
    }

    private long gate() {
        long entity = record.entityNo();
        return store.cursors()
                .gates(attachment, List.of(entity))
                .getOrDefault(entity, Gate.OPEN)
                .version();
    }

    private void commit(Cursor at, long passed, long version) throws Exception {
        store.cursors().advance("table", tx -> {
            harness.put(tx, "row", passed + " to " + version);
            return advance(at, at, passed, version);
        });
    }

    private Checkpoint advance(Cursor from, Cursor to, long passed, long version) {
        long entity = record.entityNo();
        return new Checkpoint(
                lease,
                attachment,
                0,
                from,
                to,
                Map.of(entity, version),
                Map.of(entity, passed),
                Parking.NONE,
                List.of(),
                Optional.of(record));
    }
}
