// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import dev.fanout.internal.store.Layout.Attachment;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Gives a stream the events of the streams that it includes, its <em>sources</em>, and backfills new children.
 *
 * <p>Appends and stored events do not change. The relay copies a source's outbox rows into the including stream's log, and the
 * readers of the history accept the events of all {@linkplain #roots roots}. Opening a store records the declared sources. They
 * take effect in a transaction that fences the lane's relay, and notes the highest sequence number as the <em>boundary</em>. The
 * log lacks events up to it, so a rebuild starts only behind them. {@code docs/models/inclusion.py} checks every interleaving.
 *
 * <p>Opening a store <em>moves</em> a child to its {@linkplain #OWN own stream}, if that is unused and includes what the child has
 * read so far. The move fences the relay, and copies the unread records at the same positions, so that cursors, gates and parked
 * events stay valid. It does not fence the child's owner, which would then repeat its last calls. That owner may read on in the
 * former log, whose later positions hold other events. So the next owner {@linkplain #rewindMoved rewinds} once.
 */
public interface Inclusions {

    /** Ends the name of the stream that the starter declares for one handler. A stored format. */
    String OWN = "-handler-history";

    /** Reads the sources of each stream that has some, by stream number. They may not be in effect yet. */
    Map<Integer, List<Integer>> sources();

    /**
     * Puts the sources into effect that had to wait for a rebuild. Children that have
     * missed events meanwhile are marked as needing a rebuild.
     *
     * @param checked the children to leave unmarked, because the caller checks their {@link Gains}
     * @return the streams that still wait
     */
    Set<Integer> activate(Set<String> checked);

    /**
     * Starts a rebuild that does not empty the store, unless the attachment was replaced.
     *
     * @throws dev.fanout.StartRefusedException if it cannot start yet
     */
    void backfill(RebuildRecords.Order order, int attachment);

    /**
     * Takes a moved child's cursor back to the position from which its two logs differ, at the first call for a partition. The
     * gates then drop the events that the child has had. A new owner MUST call it before it reads the cursor.
     *
     * @throws FencedException if the lease is lost
     */
    void rewindMoved(Lease lease, Attachment child, int partition);

    /** Returns whether a stream's name is that of a handler's own stream. */
    static boolean isOwn(@Nullable String stream) {
        return stream != null && stream.endsWith(OWN);
    }

    /** Returns a store's {@link #sources()}. */
    static Map<Integer, List<Integer>> sources(Storage<?> store) {
        return store.inclusions().sources();
    }

    /** Returns a stream and its sources. An event belongs to the stream if it was appended to any of them. */
    static Set<Integer> roots(int stream, Map<Integer, List<Integer>> sources) {
        Set<Integer> roots = new TreeSet<>(sources.getOrDefault(stream, List.of()));
        roots.add(stream);
        return roots;
    }

    static boolean isAwaiting(Attachment child) {
        return AttachmentEpochs.isAwaiting(child.epoch());
    }

    static boolean isBackfilled(Attachment child) {
        return AttachmentEpochs.isHistoryBackfill(child.epoch());
    }

    /** Returns the epoch of a child that is attached again. Its store keeps what it has received, and a backfill would repeat that. */
    static String epochAfter(String detachedEpoch, Declaration.Child child) {
        return AttachmentEpochs.isAwaiting(detachedEpoch)
                ? child.epoch()
                : AttachmentEpochs.withoutAwaiting(child.epoch());
    }
}
