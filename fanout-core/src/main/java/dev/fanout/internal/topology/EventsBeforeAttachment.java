// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.RebuildRecords;
import dev.fanout.internal.store.Storage;
import java.util.stream.IntStream;

/** Determines which events a child never received because it, or a child upstream, was attached after them. */
public final class EventsBeforeAttachment {

    private EventsBeforeAttachment() {}

    /**
     * Returns the highest entity number for which the child may lack older events; 0 if it started at the beginning.
     */
    public static long lacksUpTo(Storage<?> store, Layout layout, Attachment child) {
        long older = store.rebuilds()
                .beginning(child.child())
                .map(RebuildRecords.Beginning::lastEntity)
                .orElse(0L);
        boolean complete = older == 0
                || (beganAtZero(store, layout, child)
                        && UpstreamChain.upstream(layout, child).stream()
                                .allMatch(parent -> beganAtZero(store, layout, parent)));
        return complete ? 0 : older;
    }

    private static boolean beganAtZero(Storage<?> store, Layout layout, Attachment child) {
        Layout.Stream stream = layout.stream(child.stream()).orElseThrow();
        return IntStream.range(0, stream.partitions())
                .mapToObj(partition -> store.cursors().cursor(child, partition))
                .allMatch(cursor -> cursor.position() == cursor.counts().sum());
    }
}
