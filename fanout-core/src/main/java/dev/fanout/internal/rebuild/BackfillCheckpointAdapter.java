// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Earlier;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.ParkedRecord;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.DeliveryTransaction;
import dev.fanout.internal.store.GateCommits;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.StaleStateException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Translates the checkpoints of a backfill into changes to the child's gates and parked events. The child's cursor
 * stays at the position where log delivery will resume. Each checkpoint still writes a row to the checkpoint table, so
 * that lost or conflicting checkpoints are detected as usual.
 *
 * @param <T> the store's transaction handle
 */
final class BackfillCheckpointAdapter<T> implements Cursors<T> {

    private final Cursors<T> cursors;
    private final ResumableHistoryLogAdapter reader;
    private final CompactionCheck compactionCheck;

    private volatile @Nullable Cursor stored;
    private Cursor at = Cursor.START;
    private long applied;

    BackfillCheckpointAdapter(Cursors<T> cursors, ResumableHistoryLogAdapter reader, CompactionCheck compactionCheck) {
        this.cursors = cursors;
        this.reader = reader;
        this.compactionCheck = compactionCheck;
    }

    /** Returns the number of events applied since the last call. */
    long takeApplied() {
        long since = applied;
        applied = 0;
        return since;
    }

    /**
     * Returns the position in the history. Restarts from the stored progress if the last checkpoint is not this
     * object's.
     */
    @Override
    public Cursor cursor(Attachment attachment, int partition) {
        Cursor now = cursors.cursor(attachment, partition);
        if (!now.equals(stored)) {
            // MUST precede the assignment to stored, so that a failed restart is repeated.
            at = new Cursor(0, reader.restart(now.position()), Counts.NONE);
            stored = now;
        }
        return at;
    }

    /** Loads the previous owner's progress, unless it is already loaded. */
    void begin(Attachment attachment, int partition) {
        if (stored == null) {
            cursor(attachment, partition);
        }
    }

    /** Returns the last checkpoint that this object read or wrote. */
    Cursor lastCheckpoint() {
        return stored == null ? Cursor.START : stored;
    }

    /** Makes the next step restart from the stored progress. */
    void invalidate() {
        stored = null;
    }

    @Override
    public Map<Long, Gate> gates(Attachment attachment, Collection<Long> entities) {
        return cursors.gates(attachment, entities);
    }

    /** Not needed here: the reader decides which events of the history are replays. */
    @Override
    public Earlier earlier(Attachment attachment, int partition, Collection<Long> entities) {
        return Earlier.NOTHING;
    }

    @Override
    public void delivered(Attachment attachment, Map<Long, Long> versions) {
        cursors.delivered(attachment, versions);
    }

    @Override
    public void advance(Checkpoint step) {
        compactionCheck.report();
        Checkpoint written = written(step);
        cursors.advance(written);
        committed(step, written);
    }

    @Override
    public boolean advance(String child, Delivery<T> delivery) throws Exception {
        compactionCheck.report();
        Checkpoint[] steps = new Checkpoint[2];
        Delivery<T> adapted = tx -> {
            Checkpoint step = delivery.in(tx);
            if (step != null && compactionCheck.hasUnreportedFinding()) {
                // The pool may have no second connection, so roll back. The next attempt reports first.
                throw new StaleStateException("the report of an incomplete rebuild is not stored yet");
            }
            steps[0] = step;
            steps[1] = step == null ? null : written(step);
            return steps[1];
        };
        boolean committed =
                cursors.advance(child, DeliveryTransaction.of(delivery).withWork(adapted));
        if (committed) {
            committed(steps[0], steps[1]);
        }
        return committed;
    }

    private Checkpoint written(Checkpoint step) {
        Cursor from = lastCheckpoint();
        return new Checkpoint(
                step.lease(),
                step.attachment(),
                step.partition(),
                from,
                GateCommits.isGateCommit(step) ? from : from.next(from.position(), Counts.NONE),
                step.gates(),
                step.passed(),
                ofHistory(step.parking()),
                List.of(),
                Optional.empty());
    }

    private void committed(Checkpoint step, Checkpoint written) {
        if (GateCommits.isGateCommit(step)) {
            return;
        }
        stored = written.to();
        at = step.to();
        applied += step.to().counts().minus(step.from().counts()).applied();
    }

    /**
     * History events have no log position. They get one that no log reaches, so the cursor never passes or counts them.
     */
    private Parking ofHistory(Parking parking) {
        List<ParkedRecord> parkedRecords = parking.parked().stream()
                .map(one -> new ParkedRecord(
                        one.entityNo(), one.version(), ParkedRecord.OF_HISTORY + one.version(), one.replayed()))
                .toList();
        return new Parking(parking.blocked(), parkedRecords, parking.freed(), parking.givenUp());
    }

    @Override
    public List<Long> appliedVersions(Attachment attachment, List<EntityRef> entities) {
        return cursors.appliedVersions(attachment, entities);
    }

    @Override
    public Gate gate(Attachment attachment, EntityRef entity) {
        return cursors.gate(attachment, entity);
    }

    @Override
    public long gateBound(Attachment attachment) {
        return Long.MAX_VALUE;
    }
}
