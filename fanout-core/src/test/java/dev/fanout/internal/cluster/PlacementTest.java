// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.Leases.Node;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PlacementTest {

    private static final List<String> RESOURCES = IntStream.range(0, 300)
            .mapToObj(i -> "child/search-" + i % 10 + "/" + i / 10)
            .toList();

    @Test
    void nobody_owns_anything_where_nobody_is() {
        assertThat(Placement.owner("lane/0", List.of())).isEmpty();
    }

    @Test
    void all_come_to_the_same_answer_whatever_the_order_of_their_lists() {
        List<Long> nodes = new ArrayList<>(LongStream.rangeClosed(1, 9).boxed().toList());
        Map<String, Long> placed = place(nodes);
        Collections.reverse(nodes);

        assertThat(place(nodes)).isEqualTo(placed);
    }

    @Test
    void resources_spread_over_the_nodes() {
        Map<Long, Integer> shares = new HashMap<>();
        place(List.of(1L, 2L, 3L)).values().forEach(node -> shares.merge(node, 1, Integer::sum));

        assertThat(shares.values()).hasSize(3).allMatch(share -> share > 60 && share < 140);
    }

    @Test
    void a_node_that_comes_takes_only_its_own_share_and_gives_it_back_when_it_goes() {
        Map<String, Long> before = place(List.of(1L, 2L, 3L));
        Map<String, Long> with = place(List.of(1L, 2L, 3L, 4L));

        with.forEach((resource, node) -> assertThat(node).isIn(before.get(resource), 4L));
        assertThat(with.values().stream().filter(node -> node == 4L).count()).isBetween(40L, 115L);
        assertThat(place(List.of(1L, 2L, 3L))).isEqualTo(before);
    }

    @Test
    void each_partition_has_one_owner_and_the_shares_differ_by_at_most_one() {
        for (int count = 1; count <= 7; count++) {
            for (int size = 1; size <= 20; size++) {
                List<String> group = RESOURCES.subList(size, 2 * size);
                Map<String, Long> owners = placeGroup(group, count);

                assertThat(owners).containsOnlyKeys(group);
                for (long node = 1; node <= count; node++) {
                    assertThat(Collections.frequency(owners.values(), node))
                            .isBetween(size / count, (size + count - 1) / count);
                }
            }
        }
    }

    @Test
    void a_single_partition_goes_to_the_node_with_the_highest_score() {
        place(List.of(1L, 2L, 3L))
                .forEach((resource, node) ->
                        assertThat(placeGroup(List.of(resource), 3)).containsEntry(resource, node));
    }

    @Test
    void a_fourth_node_moves_little_more_than_its_quarter_of_a_large_group() {
        Map<String, Long> moved = placeGroup(RESOURCES, 4);
        placeGroup(RESOURCES, 3).forEach(moved::remove);

        assertThat(moved).hasSizeBetween(75, 100);
    }

    /** Each node computes its own share, from a list of nodes in another order. */
    private static Map<String, Long> placeGroup(List<String> group, int count) {
        List<Node> nodes = new ArrayList<>();
        for (long no = 1; no <= count; no++) {
            nodes.add(new Node(no, "node", 0, Duration.ZERO, Set.of()));
        }
        Map<String, Long> owners = new HashMap<>();
        for (long no = 1; no <= count; no++) {
            Collections.rotate(nodes, 1);
            for (String resource : Placement.share(group, nodes, no)) {
                assertThat(owners.put(resource, no)).isNull();
            }
        }
        return owners;
    }

    private static Map<String, Long> place(List<Long> nodes) {
        Map<String, Long> placed = new HashMap<>();
        for (String resource : RESOURCES) {
            OptionalLong owner = Placement.owner(resource, nodes);
            placed.put(resource, owner.getAsLong());
        }
        return placed;
    }
}
