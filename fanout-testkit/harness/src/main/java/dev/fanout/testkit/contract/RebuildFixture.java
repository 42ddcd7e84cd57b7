// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import dev.fanout.Rebuild;
import dev.fanout.Rebuild.Form;
import dev.fanout.internal.store.Cursors.Cursor;
import dev.fanout.internal.store.History;
import dev.fanout.internal.store.Layout.Rebuilding;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.RebuildRecords.Order;
import dev.fanout.internal.store.RebuildRecords.Place;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;

/** Fixture for tests that rebuild the child {@code search}. */
abstract class RebuildFixture<T> extends AttachmentFixture<T> {

    static final long ALL = Long.MAX_VALUE;
    static final Order IN_PLACE = new Order("search", Form.IN_PLACE, true, false, "00000000000000f1");
    static final Order BESIDE = new Order("search", Form.BESIDE, true, false, "00000000000000f2");

    History history;
    RebuildRecords rebuilds;

    @BeforeEach
    void poll() {
        history = store.history();
        rebuilds = store.rebuilds();
    }

    void complete(Rebuilding rebuild, Lease lease, int partition) {
        rebuilds.move(lease, rebuild, partition, storedCursor(rebuild, partition), new Place(1, 9, ALL, 10, 7, true));
    }

    /** Returns the stored cursor of the attachment being backfilled. */
    Cursor storedCursor(Rebuilding rebuild, int partition) {
        return store.leases().survey().layout().attachments().stream()
                .filter(one -> one.no() == rebuild.attachment())
                .map(one -> store.cursors().cursor(one, partition))
                .findFirst()
                .orElseThrow();
    }

    Rebuilding running() {
        return store.leases().survey().layout().rebuilds().stream()
                .filter(one -> one.child().equals("search"))
                .findFirst()
                .orElseThrow();
    }

    Rebuild latest() {
        return rebuilds.latest("search").orElseThrow();
    }

    Lease takeFree(String resource) {
        long node = store.leases().join("next", Duration.ofSeconds(10), Set.of("search", "table"));
        long seen = store.leases().survey().leases().stream()
                .filter(one -> one.resource().equals(resource))
                .findFirst()
                .orElseThrow()
                .token();
        return store.leases().take(resource, seen, node).orElseThrow();
    }
}
