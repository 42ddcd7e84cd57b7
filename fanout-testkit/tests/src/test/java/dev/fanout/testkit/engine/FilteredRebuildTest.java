// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.CodecException;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A rebuild asks the filters on the way to a child as its cursors would have. */
@Timeout(120)
class FilteredRebuildTest extends ShelfScene {

    private static final Map<String, List<Long>> EVEN = Map.of("a0", List.of(2L, 4L, 6L));

    private Fanout<MemoryTransaction> belowAParentThatPassesEvenVersions(Predicate<Event> own) throws Exception {
        Fanout<MemoryTransaction> fanout = started(b -> b.stream("audit", s -> s.partitions(1))
                .filter("even", event -> event.version() % 2 == 0)
                .filter("own", own)
                .child("to-audit", c -> c.of("assets").filter("even").stream("audit"))
                .child(
                        "shelf",
                        c -> c.of("audit")
                                .filter("own")
                                .noRetryOn(CodecException.class)
                                .selfGated(shelf)));
        changeMany(fanout, 1, 6);
        awaitDrained(fanout);
        assertThat(shelf.contents()).isEqualTo(EVEN);
        return fanout;
    }

    @Test
    void a_filter_is_shown_nothing_that_the_parent_keeps_out() throws Exception {
        List<Long> shown = new CopyOnWriteArrayList<>();
        Fanout<MemoryTransaction> fanout = belowAParentThatPassesEvenVersions(event -> shown.add(event.version()));
        Appended odd = fanout.inTransaction(
                tx -> fanout.append(tx, Append.to("asset", "a0").event("asset.changed", Map.of())));
        assertThat(fanout.awaitApplied("shelf", odd, LONG)).isEqualTo(Applied.FILTERED);
        fanout.rebuilds().start("shelf");
        ended(fanout);

        assertThat(shown).containsOnly(2L, 4L, 6L);
    }

    @Test
    void what_was_set_aside_behind_a_failing_filter_has_to_pass_the_parent_when_it_is_requeued() throws Exception {
        AtomicBoolean broken = new AtomicBoolean();
        Fanout<MemoryTransaction> fanout = belowAParentThatPassesEvenVersions(event ->
                !broken.get() || event.version() != 2 || event.payload().as(Boolean.class));
        broken.set(true);
        fanout.rebuilds().start("shelf");
        assertThat(ended(fanout).parked()).isPositive();

        broken.set(false);
        fanout.children().requeue("shelf");
        await().atMost(LONG)
                .until(() -> shelf.contents().getOrDefault("a0", List.of()).contains(6L));
        assertThat(shelf.contents()).isEqualTo(EVEN);
    }
}
