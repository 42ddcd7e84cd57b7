// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.rollup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.postgres.rollup.internal.Changes;
import dev.fanout.postgres.rollup.internal.Changes.Difference;
import dev.fanout.postgres.rollup.internal.Changes.Group;
import dev.fanout.postgres.rollup.internal.Share;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a rollup decides, without a database. */
@Tag("long")
class ChangesTest {

    private static final int HISTORIES = 20_000;

    @Test
    void however_badly_a_history_is_told_the_totals_are_those_of_a_naive_sum() {
        for (long seed = 0; seed < HISTORIES; seed++) {
            Telling telling = new Telling(seed);

            assertThat(summed(telling)).as("seed %s", seed).isEqualTo(naive(telling));
        }
    }

    private static Map<Group, Difference> summed(Telling telling) {
        Map<EntityRef, Share> held = new HashMap<>();
        Map<Group, Difference> totals = new TreeMap<>();
        for (List<Event> slab : telling.slabs()) {
            Changes changes = Changes.between(Changes.newest(slab, telling::of), held);
            held.putAll(changes.shares());
            changes.differences().forEach((group, more) -> totals.merge(group, more, ChangesTest::plus));
        }
        totals.values()
                .removeIf(total -> total.entities() == 0 && total.amount().signum() == 0);
        return totals;
    }

    private static Difference plus(Difference one, Difference other) {
        return new Difference(one.entities() + other.entities(), one.amount().add(other.amount()));
    }

    /** All amounts of a telling have two digits behind the point, so that equal is the same. */
    private static Map<Group, Difference> naive(Telling telling) {
        return telling.totals().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        entry -> new Difference(
                                entry.getValue().count(), entry.getValue().sum())));
    }
}
