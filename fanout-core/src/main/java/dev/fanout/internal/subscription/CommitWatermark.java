// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.subscription;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Tracks a stream's watermark: the time before which every committed event has reached the stream's log. Times are those of the
 * process's monotonic clock. Not thread-safe.
 *
 * <p>The store knows when an event arrived at a lane or a forwarding child, but not when it was committed. Each stage therefore
 * remembers the watermarks of the stage before it, and passes one on when all the events that had arrived by then have left.
 * The waits of an event at successive stages thus add up.
 */
final class CommitWatermark {

    /** Samples are at least this fraction of the wait apart, so their number grows with the logarithm of a stall. */
    private static final int RESOLUTION = 64;

    private final List<Stage> stages = new ArrayList<>();
    private long watermark;

    private record Sample(long takenAt, long watermark) {}

    private static final class Stage {
        private final Deque<Sample> inputs = new ArrayDeque<>();
        private long output;

        Stage(long output) {
            this.output = output;
        }

        long update(Sample input, long begun, Optional<Duration> waited, boolean first) {
            if (waited.isEmpty()) {
                inputs.clear();
                output = input.watermark();
                return output;
            }
            if (!waited.get().isZero()) {
                long oldestArrival = begun - waited.get().toNanos();
                while (!inputs.isEmpty() && inputs.getFirst().takenAt() - oldestArrival < 0) {
                    output = inputs.removeFirst().watermark();
                }
                output = first ? oldestArrival : earlier(output, oldestArrival);
            }
            if (inputs.isEmpty()
                    || input.takenAt() - inputs.getLast().takenAt()
                            > (input.takenAt() - inputs.getFirst().takenAt()) / RESOLUTION) {
                inputs.addLast(input);
            }
            return earlier(output, input.watermark());
        }
    }

    CommitWatermark(long now) {
        this.watermark = now;
    }

    /** Applies the result of {@link dev.fanout.internal.store.Log#upstreamWaits}, which ran between two times. */
    void update(List<Optional<Duration>> waits, long begun, long ended) {
        boolean initial = stages.isEmpty();
        if (waits.size() != stages.size()) {
            stages.clear();
            waits.forEach(waited -> stages.add(new Stage(watermark)));
        }
        long passed = begun;
        for (int i = 0; i < waits.size(); i++) {
            passed = stages.get(i).update(new Sample(ended, passed), begun, waits.get(i), i == 0);
        }
        // The events of a long transaction look older than their commit.
        if (initial || passed - watermark > 0) {
            watermark = passed;
        }
    }

    long get() {
        return watermark;
    }

    private static long earlier(long one, long other) {
        return one - other < 0 ? one : other;
    }
}
