// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.fanout.internal.store.Cursors.Checkpoint;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.Cursors.Gate;
import dev.fanout.internal.store.Cursors.Parking;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.StaleStateException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that {@code Cursors.advance} commits the projection's rows, the gates and the cursor atomically. */
abstract class DeliveryContract<T> extends StoreFixture<T> {

    private Lease lease;

    @BeforeEach
    void takeChild() {
        lease = take("child/table/0");
    }

    @Test
    void rows_gates_and_cursor_are_committed_together() throws Exception {
        boolean committed = store.cursors().advance("search", tx -> {
            harness.put(tx, "row", "1");
            assertThat(harness.get("row")).isEmpty();
            return checkpoint(0, child("table"));
        });
        assertThat(committed).isTrue();
        assertThat(harness.get("row")).contains("1");
        assertThat(store.cursors().cursor(child("table"), 0).position()).isEqualTo(1);
        assertThat(store.cursors().gates(child("table"), List.of(5L))).isEqualTo(Map.of(5L, new Gate(1, false)));
    }

    @Test
    void a_delivery_that_returns_no_checkpoint_is_rolled_back() throws Exception {
        boolean committed = store.cursors().advance("search", tx -> {
            harness.put(tx, "row", "1");
            return null;
        });
        assertThat(committed).isFalse();
        assertNothing();
    }

    @Test
    void a_delivery_that_throws_is_rolled_back_and_its_exception_propagates() throws Exception {
        IOException failure = new IOException("on purpose");
        assertThatThrownBy(() -> store.cursors().advance("search", tx -> {
                    harness.put(tx, "row", "1");
                    throw failure;
                }))
                .isSameAs(failure);
        assertNothing();
    }

    @Test
    void a_delivery_under_a_stale_lease_is_rolled_back() throws Exception {
        Checkpoint stale = checkpoint(0, child("table"));
        takeOver(lease);
        assertThatThrownBy(() -> deliver(stale)).isInstanceOf(FencedException.class);
        assertNothing();
    }

    @Test
    void a_delivery_not_based_on_the_head_is_rolled_back() throws Exception {
        assertThatThrownBy(() -> deliver(checkpoint(3, child("table")))).isInstanceOf(StaleStateException.class);
        assertNothing();
    }

    @Test
    void a_delivery_of_another_epoch_is_rolled_back() throws Exception {
        assertThatThrownBy(() -> deliver(checkpoint(0, ofAnotherEpoch(child("table")))))
                .isInstanceOf(FencedException.class);
        assertNothing();
    }

    @Test
    void after_a_failure_the_same_checkpoint_succeeds() throws Exception {
        assertThatThrownBy(() -> deliver(checkpoint(3, child("table")))).isInstanceOf(StaleStateException.class);
        assertThat(deliver(checkpoint(0, child("table")))).isTrue();
        assertThat(harness.get("row")).contains("1");
    }

    private boolean deliver(Checkpoint checkpoint) throws Exception {
        return store.cursors().advance("search", tx -> {
            harness.put(tx, "row", "1");
            return checkpoint;
        });
    }

    private void assertNothing() throws Exception {
        assertThat(harness.get("row")).isEmpty();
        assertThat(store.cursors().cursor(child("table"), 0).position()).isZero();
        assertThat(store.cursors().gates(child("table"), List.of(5L))).isEmpty();
    }

    private Checkpoint checkpoint(long from, Layout.Attachment attachment) {
        Cursor current = new Cursor(0, from, Counts.NONE);
        Cursor behind = current.next(from + 1, new Counts(1, 0, 0, 0, 0, 0, 0));
        return new Checkpoint(
                lease,
                attachment,
                0,
                current,
                behind,
                Map.of(5L, 1L),
                Map.of(),
                Parking.NONE,
                List.of(),
                Optional.empty());
    }
}
