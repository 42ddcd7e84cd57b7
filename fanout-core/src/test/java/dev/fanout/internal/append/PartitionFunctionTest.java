// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.append;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.runtime.Randomly;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.PartitionFunction;
import java.time.Duration;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

class PartitionFunctionTest {

    /** The SQL functions are tested with the same file. */
    @ParameterizedTest(name = "{0}/{1}/{2}")
    @CsvFileSource(resources = "partition-vectors.csv")
    void the_hash_is_fixed_for_ever(
            String tenant,
            String type,
            String id,
            String entityHash,
            String tenantHash,
            int partitions,
            int byEntity,
            int byTenant) {
        EntityRef entity = new EntityRef(tenant, type, id);
        Layout.Stream tenants = new Layout.Stream(
                1, "archive", Set.of(), partitions, 0, StreamSpec.Partitioner.TENANT, Duration.ofDays(7));

        assertThat(PartitionFunction.hash(entity)).isEqualTo(Long.parseUnsignedLong(entityHash, 16));
        assertThat(Layout.Stream.hash(entity, Partitioner.TENANT)).isEqualTo(Long.parseUnsignedLong(tenantHash, 16));
        assertThat(PartitionFunction.partition(entity, byEntity(partitions))).isEqualTo(byEntity);
        assertThat(PartitionFunction.partition(entity, tenants)).isEqualTo(byTenant);
    }

    @Test
    void parts_do_not_run_into_each_other() {
        assertThat(PartitionFunction.hash(new EntityRef("ab", "c", "d")))
                .isNotEqualTo(PartitionFunction.hash(new EntityRef("a", "bc", "d")));
        assertThat(PartitionFunction.hash(new EntityRef("a", "bc", "d")))
                .isNotEqualTo(PartitionFunction.hash(new EntityRef("a", "b", "cd")));
    }

    @Test
    void entities_spread_evenly() {
        for (int partitions : new int[] {2, 3, 4, 7, 16, 64}) {
            int[] counts = new int[partitions];
            for (int i = 0; i < 1_000 * partitions; i++) {
                counts[PartitionFunction.partition(EntityRef.of("asset", Integer.toString(i)), byEntity(partitions))]++;
            }
            assertThat(IntStream.of(counts)).as("%d partitions", partitions).allMatch(n -> n > 850 && n < 1_150);
        }
    }

    @Test
    void a_partition_is_in_range_and_the_same_each_time() {
        Randomly.times(1_000, random -> {
            EntityRef entity = EntityRef.of("asset", letters(random));
            int partitions = Randomly.between(random, 1, 1024);

            assertThat(PartitionFunction.partition(entity, byEntity(partitions)))
                    .isBetween(0, partitions - 1)
                    .isEqualTo(PartitionFunction.partition(entity, byEntity(partitions)));
        });
    }

    private static Layout.Stream byEntity(int partitions) {
        return new Layout.Stream(1, "assets", Set.of(), partitions, 0, Partitioner.ENTITY, Duration.ofDays(7));
    }

    private static String letters(Random random) {
        return random.ints(Randomly.between(random, 1, 30), 'A', 'z' + 1)
                .filter(Character::isLetter)
                .collect(() -> new StringBuilder("x"), StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    @Test
    void by_tenant_neither_type_nor_id_matters() {
        Layout.Stream stream =
                new Layout.Stream(1, "archive", Set.of(), 7, 0, StreamSpec.Partitioner.TENANT, Duration.ofDays(7));
        for (int tenant = 0; tenant < 100; tenant++) {
            int expected = PartitionFunction.partition(new EntityRef("t" + tenant, "asset", "1"), stream);
            for (int id = 0; id < 20; id++) {
                assertThat(PartitionFunction.partition(new EntityRef("t" + tenant, "order", "e" + id), stream))
                        .isEqualTo(expected);
            }
        }
    }
}
