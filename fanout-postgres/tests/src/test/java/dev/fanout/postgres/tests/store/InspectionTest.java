// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Fanout;
import dev.fanout.internal.store.Lag;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.TableSize;
import dev.fanout.postgres.PostgresStore;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the readings that are empty in a store without migrations and tables, and so are not in the contract. */
@FanoutTest
@Tag("long")
class InspectionTest {

    private final Storage<Connection> store;
    private final Fanout<Connection> fanout;

    InspectionTest(TestDatabase database) {
        PostgresStore postgres = PostgresStore.of(database.dataSource());
        fanout = Fanout.builder(postgres).build();
        store = Storage.of(postgres);
    }

    @AfterEach
    void close() {
        fanout.close();
    }

    @Test
    void a_node_has_a_schema_version_while_it_is_registered() {
        Leases versions = store.leases();
        long node = store.leases().join("contract", Duration.ofSeconds(10), Set.of());

        assertThat(versions.schemaVersions()).containsOnlyKeys(node);
        assertThat(versions.schemaVersions().values()).allMatch(version -> version > 0);
        store.leases().remove(node);
        assertThat(versions.schemaVersions()).isEmpty();
    }

    @Test
    void tables_are_listed_once_by_size_and_a_new_sample_shows_no_growth() {
        Lag sizes = store.lag();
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
