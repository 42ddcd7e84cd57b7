// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.internal.store.PendingChanges;
import dev.fanout.testkit.internal.DocumentChangeRows;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code PendingChanges}. */
abstract class DocumentChangeContract<T> extends StoreFixture<T> {

    private PendingChanges changes;
    private DocumentChangeRows rows;

    @BeforeEach
    void setUp() {
        changes = store.pendingChanges();
        rows = harness instanceof DocumentChangeRows own ? own : (DocumentChangeRows) changes;
    }

    @Test
    void a_definition_has_changes_until_the_last_is_taken() {
        rows.insertChange("products", "first", Duration.ZERO);
        rows.insertChange("products", "second", Duration.ZERO);

        assertThat(changes.exist("orders")).isFalse();
        assertThat(rows.takeChanges("products", 1)).containsExactly("first");
        assertThat(changes.exist("products")).isTrue();
        assertThat(rows.takeChanges("products", 1)).containsExactly("second");
        assertThat(changes.exist("products")).isFalse();
    }

    @Test
    void several_changes_collapse_into_one_after_a_day() {
        rows.insertChange("old", "first", Duration.ofHours(26));
        rows.insertChange("old", "second", Duration.ZERO);
        rows.insertChange("recent", "first", Duration.ofHours(22));
        rows.insertChange("recent", "second", Duration.ZERO);
        rows.insertChange("single", "first", Duration.ofHours(26));

        assertThat(changes.collapse()).isFalse();

        assertThat(rows.takeChanges("old", 10)).containsExactly("unreadable");
        assertThat(rows.takeChanges("recent", 10)).containsExactlyInAnyOrder("first", "second");
        assertThat(rows.takeChanges("single", 10)).containsExactly("first");
    }
}
