// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Cursors.Gate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class GateCacheTest {

    private static final int CAPACITY = 10_000;

    private long storedBound = Long.MAX_VALUE;
    private final GateCache gates = new GateCache(CAPACITY / 2, () -> storedBound);
    private final List<Collection<Long>> reads = new ArrayList<>();

    @Test
    void what_is_not_remembered_is_read_all_at_once_and_zero_where_there_is_none() {
        assertThat(of(List.of(1L, 2L), Map.of(2L, 7L))).isEqualTo(Map.of(1L, 0L, 2L, 7L));
        assertThat(reads).containsExactly(List.of(1L, 2L));
    }

    @Test
    void what_was_written_is_not_read_again() {
        gates.applied(Map.of(1L, 5L));

        assertThat(of(List.of(1L, 2L), Map.of())).isEqualTo(Map.of(1L, 5L, 2L, 0L));
        assertThat(reads).containsExactly(List.of(2L));
    }

    @Test
    void what_was_read_is_not_read_again_even_if_it_was_nothing() {
        of(List.of(1L, 2L), Map.of(2L, 7L));
        reads.clear();

        assertThat(of(List.of(1L, 2L), Map.of())).isEqualTo(Map.of(1L, 0L, 2L, 7L));
        assertThat(gates.known(List.of(1L, 2L, 3L))).containsOnlyKeys(1L, 2L);
        assertThat(reads).isEmpty();
    }

    @Test
    void after_a_reload_everything_is_read_again() {
        gates.applied(Map.of(1L, 5L));
        of(List.of(2L), Map.of());
        gates.clear();
        reads.clear();

        assertThat(of(List.of(1L), Map.of(1L, 4L))).isEqualTo(Map.of(1L, 4L));
    }

    @Test
    void the_least_recently_used_are_forgotten_first() {
        Map<Long, Long> full = new HashMap<>();
        LongStream.range(0, CAPACITY).forEach(entity -> full.put(entity, 1L));
        gates.applied(full);
        of(List.of(0L), Map.of());
        gates.applied(Map.of(-1L, 1L, -2L, 1L));

        of(LongStream.range(0, CAPACITY).boxed().toList(), Map.of());
        assertThat(reads).hasSize(1);
        assertThat(reads.get(0)).hasSize(2).doesNotContain(0L);
    }

    @Test
    void between_steps_many_cursors_remember_little_each_and_what_they_used_last() {
        Map<Long, Long> full = new TreeMap<>();
        LongStream.range(0, CAPACITY).forEach(entity -> full.put(entity, 1L));
        gates.applied(full);

        gates.trim(1);
        assertThat(gates.known(full.keySet())).hasSize(CAPACITY);
        gates.trim(Integer.MAX_VALUE);
        assertThat(gates.known(full.keySet())).hasSize(64).containsKey(CAPACITY - 1L);
    }

    @Test
    void an_entity_that_was_parked_or_is_no_longer_is_read_again() {
        gates.applied(Map.of(1L, 5L));
        gates.evict(List.of(1L));

        Map<Long, Gate> known = gates.of(List.of(1L), unknown -> Map.of(1L, new Gate(5, true)));
        assertThat(known).isEqualTo(Map.of(1L, new Gate(5, true)));
    }

    @Test
    void entities_above_the_stored_bound_are_not_read_in_any_order() {
        storedBound = 5;

        assertThat(of(List.of(9L), Map.of())).isEqualTo(Map.of(9L, 0L));
        assertThat(of(List.of(6L, 5L), Map.of(5L, 3L))).isEqualTo(Map.of(5L, 3L, 6L, 0L));
        assertThat(reads).containsExactly(List.of(5L));
    }

    @Test
    void an_entity_above_the_stored_bound_is_read_after_every_kind_of_eviction() {
        storedBound = 0;
        of(List.of(1L), Map.of());

        gates.evict(List.of(2L));
        assertThat(of(List.of(2L), Map.of(2L, 1L))).containsEntry(2L, 1L);

        LongStream.rangeClosed(3, 3 + CAPACITY).forEach(entity -> gates.applied(Map.of(entity, 1L)));
        assertThat(of(List.of(3L), Map.of(3L, 1L))).containsEntry(3L, 1L);

        gates.trim(Integer.MAX_VALUE);
        assertThat(of(List.of(100L), Map.of(100L, 1L))).containsEntry(100L, 1L);
        assertThat(reads).containsExactly(List.of(2L), List.of(3L), List.of(100L));
    }

    @Test
    void clearing_reads_the_stored_bound_again() {
        storedBound = 0;
        of(List.of(1L), Map.of());
        storedBound = 7;
        gates.clear();

        assertThat(of(List.of(7L), Map.of(7L, 2L))).containsEntry(7L, 2L);
    }

    private Map<Long, Long> of(List<Long> entities, Map<Long, Long> stored) {
        Map<Long, Gate> known = gates.of(entities, unknown -> {
            reads.add(List.copyOf(unknown));
            return asGates(stored);
        });
        Map<Long, Long> versions = new HashMap<>();
        known.forEach((entity, gate) -> versions.put(entity, gate.version()));
        return versions;
    }

    private static Map<Long, Gate> asGates(Map<Long, Long> versions) {
        Map<Long, Gate> gates = new HashMap<>();
        versions.forEach((entity, version) -> gates.put(entity, new Gate(version, false)));
        return gates;
    }
}
