// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Rebuild.State;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.spi.Layout.Rebuilding;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The owner of a child's partition: fills it from the history where a rebuild is under way, and then is its cursor.
 *
 * <p>That one worker does both is why a rebuild needs no more ownership than a child has: the partition's lease says who fills it, its
 * epoch says for which rebuild, and an entity has one that delivers its events, first from the history, then from the log. It is as
 * parallel as the child is: the entities of a stream are spread over its partitions by their hash.
 *
 * <p>States: waiting (the store is being emptied) → filling → live. A rebuild that is called off makes it live from where it is.
 */
public final class BackfillWorker implements Worker {

    private static final Duration WAIT = Duration.ofMillis(50);

    private Worker cursor;
    private final Supplier<Optional<Rebuilding>> rebuild;
    private final Fillers fillers;
    private final Serving serving;
    private @Nullable PartitionBackfill<?> partitionBackfill;
    private boolean through;
    private boolean live;

    /** Makes what fills the partition. */
    @FunctionalInterface
    public interface Fillers {

        /**
         * Makes a filler.
         *
         * @param rebuild for which rebuild
         * @return the filler
         * @throws Exception if the copy can't be opened; the partition waits, and it is tried again
         */
        PartitionBackfill<?> of(Rebuilding rebuild) throws Exception;
    }

    /** What has to be done before anything is delivered from the log. */
    @FunctionalInterface
    public interface Serving {

        /**
         * Lets readers use the copy, or makes the partition follow the one that serves.
         *
         * @param cursor the partition's cursor
         * @return what delivers from now on; null for a copy that was called off, until its owner is stopped
         * @throws Exception if it failed; the partition waits, and it is tried again
         */
        @Nullable
        Worker begin(Worker cursor) throws Exception;
    }

    /**
     * Makes the owner of a partition.
     *
     * @param cursor the partition's cursor
     * @param rebuild the rebuild that the child's attachment belongs to, as far as this node knows
     * @param fillers makes what fills the partition
     * @param serving what comes before the cursor
     */
    public BackfillWorker(Worker cursor, Supplier<Optional<Rebuilding>> rebuild, Fillers fillers, Serving serving) {
        this.cursor = cursor;
        this.rebuild = rebuild;
        this.fillers = fillers;
        this.serving = serving;
    }

    @Override
    public String name() {
        return cursor.name();
    }

    @Override
    public NextStep step() throws Exception {
        if (live) {
            return cursor.step();
        }
        Optional<Rebuilding> now = rebuild.get();
        if (now.isPresent() && !through) {
            return now.get().state() == State.EMPTYING ? NextStep.idleFor(WAIT) : fill(now.get());
        }
        Worker next = serving.begin(cursor);
        if (next == null) {
            return NextStep.idleFor(WAIT);
        }
        cursor = next;
        partitionBackfill = null;
        live = true;
        return NextStep.NOW;
    }

    private NextStep fill(Rebuilding now) throws Exception {
        PartitionBackfill<?> known = partitionBackfill;
        if (known == null) {
            known = fillers.of(now);
            partitionBackfill = known;
        }
        NextStep next = known.step();
        through = known.isThrough();
        return through ? NextStep.NOW : next;
    }
}
