// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.memory;

import dev.fanout.Status;
import dev.fanout.spi.Cursors.Advance;
import dev.fanout.spi.Distances.Failed;
import dev.fanout.testkit.memory.CursorTable.Place;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;

/** Records the latest relay polls, cursor advances and failures. */
final class ProgressTable {

    private final Map<Integer, Instant> looks = new HashMap<>();
    private final Map<Place, Instant> advances = new HashMap<>();
    private final Map<Place, Status.Failure> failures = new HashMap<>();
    private final Journal journal;

    ProgressTable(Journal journal) {
        this.journal = journal;
    }

    /** Records a relay poll as a liveness signal, without journaling it. */
    void looked(int lane, Instant now) {
        looks.put(lane, now);
    }

    Optional<Instant> looked(int lane) {
        return Optional.ofNullable(looks.get(lane));
    }

    void advanced(Advance step, Instant now) {
        journal.put(advances, new Place(step.attachment().no(), step.partition()), now);
    }

    Optional<Instant> advanced(Place place) {
        return Optional.ofNullable(advances.get(place));
    }

    void failed(Failed failed, Instant now) {
        journal.put(
                failures, new Place(failed.attachment(), failed.partition()), new Status.Failure(now, failed.cause()));
    }

    Optional<Status.Failure> failure(Place place) {
        return Optional.ofNullable(failures.get(place));
    }

    /** Deletes the rows of ended attachments. */
    void sweep(IntPredicate over) {
        journal.removeIf(advances, place -> over.test(place.attachment()));
        journal.removeIf(failures, place -> over.test(place.attachment()));
    }
}
