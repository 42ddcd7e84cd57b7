// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.fanout.Inspector.TableSize;
import dev.fanout.internal.store.NodeVersions;
import dev.fanout.internal.store.TableSizes;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests {@code NodeVersions} and {@code TableSizes}, which only a store with a schema has. */
abstract class InspectionContract<T> extends StoreFixture<T> {

    @Test
    void a_node_has_a_schema_version_while_it_is_registered() {
        assumeTrue(store.extension(NodeVersions.class).isPresent(), "the store has no migrations");
        NodeVersions versions = store.extension(NodeVersions.class).orElseThrow();
        long node = store.leases().join("contract", Duration.ofSeconds(10), Set.of());

        assertThat(versions.schemaVersions()).containsOnlyKeys(node);
        assertThat(versions.schemaVersions().values()).allMatch(version -> version > 0);
        store.leases().remove(node);
        assertThat(versions.schemaVersions()).isEmpty();
    }

    @Test
    void tables_are_listed_once_by_size_and_a_new_sample_shows_no_growth() {
        assumeTrue(store.extension(TableSizes.class).isPresent(), "the store has no tables");
        TableSizes sizes = store.extension(TableSizes.class).orElseThrow();
        sizes.sampleTableSizes();
        sizes.sampleTableSizes();

        assertThat(sizes.tableSizes())
                .isNotEmpty()
                .isSortedAccordingTo(Comparator.comparingLong(TableSize::bytes).reversed())
                .allMatch(size -> size.bytesPerDay().isEmpty())
                .extracting(TableSize::table)
                .doesNotHaveDuplicates();
    }
}
