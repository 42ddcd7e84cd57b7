// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.internal.cursor.CursorWorker;
import dev.fanout.internal.cursor.Drive;
import dev.fanout.internal.cursor.Slabs;
import dev.fanout.internal.cursor.Sources;
import dev.fanout.internal.cursor.Surroundings;
import dev.fanout.internal.step.Next;
import dev.fanout.internal.step.Worker;
import dev.fanout.spi.Cursors;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.Log;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Store;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The cursor of a copy that does not serve yet: it follows that of the child which does, and never overtakes it. So what the child has not
 * been delivered is new when the copy takes its place, and to the copy nothing is: the child has seen to what is done once.
 */
final class FollowingWorker implements Worker {

    private static final long LOOK = Duration.ofMillis(100).toNanos();

    private final CursorWorker<?> worker;
    private final Slabs slabs;

    private FollowingWorker(CursorWorker<?> worker, Slabs slabs) {
        this.worker = worker;
        this.slabs = slabs;
    }

    static <T> Worker of(Filler.Part part, Store<T> store, Drive<T> drive, Surroundings surroundings) {
        Slabs slabs = new Slabs(surroundings.settings());
        Log log = new Followed(
                store.log(), store.cursors(), part.serving(), part.rebuild().effects());
        CursorWorker<T> worker = new CursorWorker<>(
                part.lease(),
                part.attachment(),
                part.partition(),
                Sources.of(store).paged(log, store.cursors()),
                drive,
                surroundings.with(slabs, surroundings.settings()),
                () -> {});
        worker.trust(false);
        return new FollowingWorker(worker, slabs);
    }

    @Override
    public String name() {
        return worker.name();
    }

    /** Nobody tells it when the other cursor moves. */
    @Override
    public Next step() throws Exception {
        slabs.clear();
        Next next = worker.step();
        return next.nanos() > LOOK ? new Next(LOOK, next.idle()) : next;
    }

    /** The log as far as the serving child has come. */
    private record Followed(Log log, Cursors<?> cursors, Attachment serving, boolean effects) implements Log {

        @Override
        public Slab read(StreamPartition partition, long from, int limit, long bytes, Duration delay) {
            long end = cursors.cursor(serving, partition.partition()).position();
            if (from >= end) {
                return new Slab(List.of(), Optional.empty());
            }
            List<LogRecord> records = log.read(partition, from, (int) Math.min(limit, end - from), bytes, delay)
                    .records();
            return new Slab(
                    effects
                            ? records
                            : records.stream().map(LogRecord::asReplayed).toList(),
                    Optional.empty());
        }

        @Override
        public Optional<Event> event(EntityRef entity, long version) {
            return log.event(entity, version);
        }
    }
}
