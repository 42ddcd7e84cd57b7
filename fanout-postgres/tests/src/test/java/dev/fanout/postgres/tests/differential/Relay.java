// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Frontier.Range;
import dev.fanout.internal.store.Outbox.Placed;
import dev.fanout.internal.store.StreamPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** What a relay remembers of its lanes: here every id below the mark that was not published stays missing. */
final class Relay {

    private final Map<Integer, SortedSet<Long>> published = new HashMap<>();
    private final Map<StreamPartition, Long> tails = new HashMap<>();

    void placed(int lane, List<Placed> placed) {
        placed.forEach(row -> {
            lane(lane).add(row.id());
            tails.put(row.at(), row.position() + 1);
        });
    }

    Frontier frontier(int lane) {
        List<Range> missing = new ArrayList<>();
        long before = 0;
        for (long id : lane(lane)) {
            if (id > before + 1) {
                missing.add(new Range(before + 1, id - 1));
            }
            before = id;
        }
        return new Frontier(before, missing);
    }

    /** The tails of a lane's partitions, each by so much too high. */
    Map<StreamPartition, Long> tails(long tooHigh) {
        Map<StreamPartition, Long> remembered = new HashMap<>();
        tails.forEach((at, tail) -> remembered.put(at, tail + tooHigh));
        return remembered;
    }

    /** How many of the lane's published rows are above a mark. */
    String isBelow(int lane, long mark) {
        return lane(lane).tailSet(mark + 1).size() + " published";
    }

    private SortedSet<Long> lane(int lane) {
        return published.computeIfAbsent(lane, l -> new TreeSet<>());
    }
}
