// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.rebuild;

import dev.fanout.Rebuild.State;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.Layout.Rebuilding;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a child's partition: backfills it from the history if a rebuild is in progress, then delegates to its cursor.
 * <p>Because one worker does both, a rebuild needs no extra ownership. The partition's lease determines the node, its
 * epoch determines the rebuild, and one worker delivers each entity's events, first from the history and then from the
 * log. A rebuild is as parallel as the child, since entities are hashed across the stream's partitions.
 * <p>States: waiting (the derived store is being reset) → backfilling → live. Cancelling the rebuild makes the
 * partition live from its current position.
 */
public final class BackfillThenCursorWorker implements Worker {

    private static final Duration WAIT = Duration.ofMillis(50);

    private Worker cursor;
    private final Supplier<Optional<Rebuilding>> rebuild;
    private final BackfillFactory backfillFactory;
    private final Activation activation;
    private final Consumer<Exception> onFailure;
    private @Nullable PartitionBackfill<?> partitionBackfill;
    private boolean backfilled;
    private boolean live;

    /** Creates the backfill of the partition. */
    @FunctionalInterface
    public interface BackfillFactory {

        /**
         * Creates the backfill for a rebuild.
         *
         * @return null if preparations are left, which the next call continues
         * @throws Exception if the generation cannot be opened; the worker retries
         */
        @Nullable
        PartitionBackfill<?> of(Rebuilding rebuild) throws Exception;
    }

    /** Prepares the partition for delivery from the log. */
    @FunctionalInterface
    public interface Activation {

        /**
         * Switches readers to the generation, or makes the partition trail the serving one.
         *
         * @return the worker that delivers from now on; null for a cancelled generation, until its owner is stopped
         * @throws Exception on failure; the worker retries
         */
        @Nullable
        Worker begin(Worker cursor) throws Exception;
    }

    /**
     * Creates the worker of a partition.
     *
     * @param rebuild supplies the attachment's rebuild, as of this node's latest layout
     * @param onFailure receives each failure before the cursor runs, except an outage of the database
     */
    public BackfillThenCursorWorker(
            Worker cursor,
            Supplier<Optional<Rebuilding>> rebuild,
            BackfillFactory backfillFactory,
            Activation activation,
            Consumer<Exception> onFailure) {
        this.onFailure = onFailure;
        this.cursor = cursor;
        this.rebuild = rebuild;
        this.backfillFactory = backfillFactory;
        this.activation = activation;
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
        try {
            return prepare();
        } catch (StoreUnavailableException down) {
            throw down;
        } catch (Exception failure) {
            onFailure.accept(failure);
            throw failure;
        }
    }

    private NextStep prepare() throws Exception {
        Optional<Rebuilding> now = rebuild.get();
        if (now.isPresent() && !backfilled) {
            return now.get().state() == State.EMPTYING ? NextStep.idleFor(WAIT) : backfill(now.get());
        }
        // A cancelled backfill may still run calls, and the cursor's events of those entities MUST follow them.
        if (partitionBackfill != null && !partitionBackfill.drain()) {
            return NextStep.ON_SIGNAL;
        }
        Worker next = activation.begin(cursor);
        if (next == null) {
            return NextStep.idleFor(WAIT);
        }
        cursor = next;
        partitionBackfill = null;
        live = true;
        return NextStep.NOW;
    }

    @Override
    public void finish() {
        if (partitionBackfill != null) {
            partitionBackfill.drain();
        }
        cursor.finish();
    }

    private NextStep backfill(Rebuilding now) throws Exception {
        if (partitionBackfill == null) {
            partitionBackfill = backfillFactory.of(now);
            if (partitionBackfill == null) {
                return NextStep.NOW;
            }
        }
        NextStep next = partitionBackfill.step();
        backfilled = partitionBackfill.isComplete();
        return backfilled ? NextStep.NOW : next;
    }
}
