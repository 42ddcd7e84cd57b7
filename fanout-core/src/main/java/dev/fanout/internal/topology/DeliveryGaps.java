// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.topology;

import dev.fanout.internal.store.AttachmentEpochs;
import dev.fanout.internal.store.Cursors.Counts;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Storage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Determines whether a rebuild may replay events that the child never processed. Gates cannot tell, because a later
 * version hides a missed one.
 *
 * <p>A rebuild replaces the attachment that holds the evidence. The result is therefore a suffix of the new epoch, which
 * commits with the rebuild's start and reaches every node. Filter histories and upstream discards outlive a rebuild, so
 * the suffix also has their fingerprint, and the next rebuild counts them only if they have changed.
 */
public final class DeliveryGaps {

    private DeliveryGaps() {}

    /** Returns whether an attachment's replays may include events that the child never processed. */
    public static boolean isMarked(Attachment attachment) {
        return AttachmentEpochs.hasGaps(attachment.epoch());
    }

    /**
     * Returns the suffix for the epoch of a child's next attachment.
     *
     * @param awaitsParked whether the rebuild waits for the child's parked events, or delivers them as new
     */
    public static String epochSuffix(Storage<?> store, Layout layout, Attachment child, boolean awaitsParked) {
        List<String> lasting = new ArrayList<>(widenings(store, child));
        for (Attachment parent : UpstreamChain.upstream(layout, child)) {
            lasting.addAll(widenings(store, parent));
            long discarded = count(store, layout, parent, Counts::discarded);
            if (discarded > 0) {
                lasting.add(parent.no() + " discarded " + discarded);
            }
        }
        String fingerprint = lasting.isEmpty() ? "" : AttachmentEpochs.fingerprint(lasting.hashCode());
        boolean hasGaps = !AttachmentEpochs.hasFingerprint(child.epoch(), fingerprint)
                || store.attachments().all().stream()
                        .anyMatch(stored -> stored.attachment().no() == child.no() && stored.needsRebuild())
                || EventsBeforeAttachment.lacksUpTo(store, layout, child) > 0
                || count(store, layout, child, counts -> counts.discarded() + (awaitsParked ? 0 : counts.parked())) > 0;
        return hasGaps ? AttachmentEpochs.withGaps(fingerprint) : fingerprint;
    }

    private static List<String> widenings(Storage<?> store, Attachment child) {
        return store.filterHistories().filterHistories(List.of(child.child())).values().stream()
                .flatMap(history -> history.filters().stream()
                        .filter(earlier ->
                                !DeclaredFilter.parse(earlier).covers(DeclaredFilter.parse(history.current())))
                        .map(earlier -> earlier + " to " + history.current()))
                .toList();
    }

    private static long count(Storage<?> store, Layout layout, Attachment child, ToLongFunction<Counts> counter) {
        return IntStream.range(0, layout.stream(child.stream()).orElseThrow().partitions())
                .mapToObj(partition -> store.cursors().cursor(child, partition).counts())
                .mapToLong(counter)
                .sum();
    }
}
