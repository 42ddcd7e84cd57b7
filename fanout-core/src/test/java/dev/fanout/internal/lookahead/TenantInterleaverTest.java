// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.lookahead;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Payload;
import dev.fanout.internal.delivery.BatchPlan.Due;
import dev.fanout.internal.json.Jackson3Codec;
import dev.fanout.spi.LogRecord;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TenantInterleaverTest {

    private static final Payload NOTHING = Payload.of("{}", new Jackson3Codec());

    @Test
    void a_slab_of_one_tenant_is_handed_over_as_it_is() {
        List<Due> due = slab("a".repeat(500));
        assertThat(TenantInterleaver.chunks(due)).containsExactly(due);
        assertThat(TenantInterleaver.chunks(List.of())).containsExactly(List.of());
    }

    @Test
    void tenants_take_turns_and_each_keeps_its_order() {
        assertThat(TenantInterleaver.chunks(slab("aaaabbc")))
                .hasSize(1)
                .allSatisfy(
                        share -> assertThat(named(share)).containsExactly("a0", "b4", "c6", "a1", "b5", "a2", "a3"));
    }

    @Test
    void what_a_tenant_has_beyond_all_others_is_handed_over_by_itself() {
        List<List<Due>> shares = TenantInterleaver.chunks(slab("a".repeat(1_000) + "bbb"));
        assertThat(shares).hasSize(2);
        assertThat(named(shares.get(0))).containsExactly("a0", "b1000", "a1", "b1001", "a2", "b1002");
        assertThat(shares.get(1)).hasSize(997);
    }

    @Test
    void at_a_slow_child_whoever_has_most_takes_every_second_turn() {
        assertThat(named(TenantInterleaver.order(slab("aaaaaabb"), Set.of())))
                .containsExactly("b6", "a0", "b7", "a1", "a2", "a3", "a4", "a5");
        assertThat(named(TenantInterleaver.order(slab("aaaa"), Set.of()))).containsExactly("a0", "a1", "a2", "a3");
        assertThat(named(TenantInterleaver.order(slab("abbb"), Set.of("a")))).containsExactly("b1", "a0", "b2", "b3");
        assertThat(TenantInterleaver.order(List.of(), Set.of())).isEmpty();
    }

    @Test
    void no_tenant_makes_another_wait_for_more_than_twice_as_many_events_as_without_it() {
        for (int seed = 0; seed < 200; seed++) {
            List<Due> due = slab(mixed(new Random(seed)));
            Map<Integer, Integer> with = places(due);
            for (char noisy = 'a'; noisy < 'f'; noisy++) {
                String left = String.valueOf(noisy);
                Map<Integer, Integer> without = places(
                        due.stream().filter(one -> !tenant(one).equals(left)).toList());
                without.forEach((event, place) ->
                        assertThat(with.get(event)).as("event %s", event).isLessThanOrEqualTo(2 * place));
            }
        }
    }

    @Test
    void nobody_waits_for_the_end_of_a_share_of_more_than_twice_as_many_events_as_without_the_noisy_tenant() {
        for (int seed = 0; seed < 200; seed++) {
            List<Due> due = slab(mixed(new Random(seed)) + "z".repeat(3_000));
            long others = due.stream().filter(one -> !tenant(one).equals("z")).count();
            assertThat(TenantInterleaver.chunks(due).get(0).size()).isLessThanOrEqualTo((int) (2 * others));
        }
    }

    /** Runs of a few tenants, some long and some short. */
    private static String mixed(Random random) {
        StringBuilder tenants = new StringBuilder("ab");
        for (int i = 0; i < 1 + random.nextInt(12); i++) {
            tenants.append(String.valueOf((char) ('a' + random.nextInt(5))).repeat(1 + random.nextInt(40)));
        }
        return tenants.toString();
    }

    /** After how many events each has been delivered, itself included. */
    private static Map<Integer, Integer> places(List<Due> due) {
        Map<Integer, Integer> places = new HashMap<>();
        TenantInterleaver.chunks(due)
                .forEach(share -> share.forEach(one -> places.put(one.index(), places.size() + 1)));
        return places;
    }

    private static List<String> named(List<Due> due) {
        return due.stream().map(one -> tenant(one) + one.index()).toList();
    }

    private static String tenant(Due one) {
        return one.event().entity().tenant();
    }

    /** An event for each letter, of the tenant that is named so. */
    static List<Due> slab(String tenants) {
        List<Due> due = new ArrayList<>();
        for (int i = 0; i < tenants.length(); i++) {
            EntityRef entity = new EntityRef(tenants.substring(i, i + 1), "asset", "1");
            Event event = new Event(new UUID(0, i), entity, i + 1, "made", NOTHING, Map.of(), Instant.EPOCH, false);
            due.add(new Due(i, new LogRecord(i, Instant.EPOCH, 1, 2, event)));
        }
        return due;
    }
}
