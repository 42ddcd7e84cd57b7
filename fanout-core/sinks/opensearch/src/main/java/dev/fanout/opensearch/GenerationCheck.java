// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import dev.fanout.OutageException;
import dev.fanout.internal.ownership.ManagedStore.Child;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Keeps a rebuild from adopting or dropping an index of another database, which numbers its generations from 0 too. */
record GenerationCheck(Indexes indexes, boolean rebuildsOnChange) {

    Optional<String> unknownGeneration(@Nullable Child child) throws InterruptedException {
        try {
            int serving = indexes.active();
            int known = serving <= 0 || child == null ? serving : child.generation();
            return serving > known && !isFromPeer(meta(serving))
                    ? Optional.of(indexes.replaced(known, serving))
                    : Optional.empty();
        } catch (OutageException outage) {
            return Optional.empty(); // switchRefusal() and the reset repeat the check
        }
    }

    Optional<String> switchRefusal(int generation) throws InterruptedException {
        int serving = indexes.active();
        String index = indexes.index(generation);
        if (serving < generation) {
            indexes.open(generation);
        }
        IndexMeta meta = meta(generation);
        if ((serving >= generation || isFromOther(meta)) && !isFromPeer(meta)) {
            return Optional.of(
                    index + " existed before this rebuild, so it may hold documents that this database lacks");
        }
        String checksum = meta.text(IndexDefinition.CHECKSUM);
        // If an old node has created the index, the switch changes no definition, and the automatic rebuild repeats.
        IndexMeta old = meta(serving);
        boolean repeats = rebuildsOnChange
                && (old.text(IndexDefinition.CHECKSUM).equals(checksum)
                        || old.list(IndexMeta.APPLIED).contains(checksum));
        return checksum.isEmpty() || repeats || indexes.mappingCheck.fits(indexes.describe(generation))
                ? Optional.empty()
                : Optional.of(index + " has another mapping or other settings than the application declares");
    }

    /** Returns whether a generation serves searches although the database has not switched to it. */
    boolean servesOthers(@Nullable Child child, int generation) throws InterruptedException {
        return child != null && indexes.active() == generation && child.generation() < generation;
    }

    /** A client that may not read the mapping keeps working. */
    private IndexMeta meta(int generation) throws InterruptedException {
        return IndexMeta.of(indexes.describeIfAllowed(generation));
    }

    private boolean isFromOther(IndexMeta meta) {
        List<String> installations = meta.list(IndexMeta.INSTALLATIONS);
        return installations.isEmpty()
                ? !List.of("", indexes.creator).contains(meta.text(IndexMeta.CREATOR))
                : !installations.getFirst().equals(indexes.installation.get());
    }

    /** Shards or children that shared the previous generation each fill the next one. */
    private boolean isFromPeer(IndexMeta meta) {
        boolean isFromSibling =
                !isFromOther(meta) && !List.of("", indexes.child).contains(meta.text(IndexMeta.CHILD));
        return (isFromSibling || !meta.text(IndexMeta.CREATOR).equals(indexes.creator))
                && meta.list(IndexMeta.PEERS).contains(indexes.installation.get());
    }
}
