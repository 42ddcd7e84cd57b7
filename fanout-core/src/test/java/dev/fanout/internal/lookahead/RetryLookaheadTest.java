// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import static dev.fanout.internal.cursor.Records.record;
import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Settings;
import dev.fanout.internal.cursor.ListedStore;
import dev.fanout.internal.delivery.Disposition;
import dev.fanout.internal.log.CursorStoreAccess;
import dev.fanout.internal.log.LogCache;
import dev.fanout.internal.log.MemoryBudget;
import dev.fanout.internal.log.PartitionReader;
import dev.fanout.internal.log.RecordSourceKind;
import dev.fanout.internal.runtime.TestPlatform;
import dev.fanout.spi.Layout.Attachment;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.StreamPartition;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RetryLookaheadTest {

    private static final StreamPartition AT = new StreamPartition(1, 0);
    private static final Attachment SEARCH = new Attachment(1, "search", "PLAIN", 1, "e", false, Duration.ZERO);

    private final Settings settings = Settings.defaults().slabRecords(4);
    private final ListedStore store = new ListedStore(new TestPlatform());
    private final RetryLookahead retryLookahead = new RetryLookahead(
            new PartitionReader(
                    AT,
                    SEARCH,
                    new CursorStoreAccess<>(
                            store.log, store.cursors(), store.parked(), null, null, RecordSourceKind.LOG),
                    new LogCache(settings)),
            settings,
            new MemoryBudget(settings));

    /** Appends an event of each entity, named by a digit; a dash is a record that is gone. */
    private void add(String entities) {
        for (int i = 0; i < entities.length(); i++) {
            if (entities.charAt(i) != '-') {
                store.log.records.add(record(i, Character.digit(entities.charAt(i), 10), i + 1));
            }
        }
    }

    /** All that is held waits for its next attempt, but for those whose time has come. */
    private List<Long> others(Set<Long> held, Set<Long> due, Map<Long, Disposition> settled, int most) {
        Set<Long> waiting = new HashSet<>(held);
        waiting.removeAll(due);
        return others(4, held, waiting, settled, most);
    }

    private List<Long> others(int slab, Set<Long> held, Set<Long> waiting, Map<Long, Disposition> settled, int most) {
        return retryLookahead.scan(store.log.records.subList(0, slab), held, waiting, settled, most).stream()
                .map(LogRecord::position)
                .toList();
    }

    @Test
    void others_are_found_behind_many_slabs_of_the_held_entity_also_when_its_time_has_come() {
        add("1".repeat(40) + "2131");
        assertThat(others(Set.of(1L), Set.of(), Map.of(), 9)).containsExactly(40L, 42L);
        assertThat(others(Set.of(1L), Set.of(1L), Map.of(40L, Disposition.APPLIED), 9))
                .containsExactly(42L);
    }

    @Test
    void no_more_are_taken_than_asked_for_and_the_rest_comes_next() {
        add("11112345");
        assertThat(others(Set.of(1L), Set.of(), Map.of(), 2)).containsExactly(4L, 5L);
        assertThat(others(Set.of(1L), Set.of(), Map.of(4L, Disposition.APPLIED, 5L, Disposition.GATED), 2))
                .containsExactly(6L, 7L);
    }

    @Test
    void a_large_event_takes_the_places_of_several() {
        add("11112345");
        store.log.records.replaceAll(one -> new LogRecord(
                one.position(), one.committedAt(), one.entityNo(), settings.slabBytes() / 3, one.event()));
        assertThat(others(Set.of(1L), Set.of(), Map.of(), 4)).containsExactly(4L, 5L);
    }

    @Test
    void an_entity_that_failed_behind_the_slab_comes_from_where_it_was_passed_when_its_time_has_come() {
        add("1111222213");
        assertThat(others(Set.of(1L, 2L), Set.of(), Map.of(), 9)).containsExactly(9L);
        assertThat(others(Set.of(1L, 2L), Set.of(2L), Map.of(9L, Disposition.APPLIED), 9))
                .containsExactly(4L, 5L, 6L, 7L);
    }

    /** Seed 110178: an entity in the slab's end was overtaken by its own later event when the next slab was smaller. */
    @Test
    void who_was_in_the_slab_once_comes_from_there_when_the_slab_is_smaller() {
        add("1112222");
        assertThat(others(4, Set.of(1L, 2L), Set.of(1L, 2L), Map.of(), 9)).isEmpty();
        assertThat(others(2, Set.of(1L, 2L), Set.of(1L), Map.of(), 9)).containsExactly(3L, 4L, 5L, 6L);
    }

    @Test
    void who_is_tried_again_leaves_room_for_one_that_never_failed() {
        add("1111" + "234567");
        Set<Long> held = Set.of(1L, 2L, 3L, 4L, 5L);
        assertThat(others(held, held, Map.of(), 1)).containsExactly(4L, 8L);
    }

    @Test
    void where_very_many_are_held_few_others_are_tried() {
        add("1111" + "2345678923456789".repeat(2));
        Set<Long> held = LongStream.rangeClosed(1, 200)
                .filter(entity -> entity == 1 || entity > 9)
                .boxed()
                .collect(Collectors.toSet());
        assertThat(others(held, Set.of(), Map.of(), 100)).hasSize(4).contains(4L);
    }

    /** What is gone is the cursor's to count: whoever passed it would have a later event of its entity delivered first. */
    @Test
    void nobody_is_found_behind_a_record_that_is_gone() {
        add("1111-22");
        assertThat(others(Set.of(1L), Set.of(), Map.of(), 9)).isEmpty();
    }
}
