// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents.internal.load;

import dev.fanout.documents.internal.analysis.DocumentQuery;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Caches whether a query is cheaper once per id or once per batch, for each power of eight of the batch size. */
final class QueryShapes {

    /** New indexes and statistics can change the answer. */
    private final Duration validity;

    private record Choice(DocumentQuery source, boolean perId, long madeAt) {}

    private final Map<Integer, Choice> choices = new ConcurrentHashMap<>();

    QueryShapes(Duration validity) {
        this.validity = validity;
    }

    Optional<Boolean> isPerId(DocumentQuery source, int ids) {
        return Optional.ofNullable(choices.get(magnitude(ids)))
                .filter(choice ->
                        choice.source().equals(source) && System.nanoTime() - choice.madeAt() < validity.toNanos())
                .map(Choice::perId);
    }

    void put(DocumentQuery source, int ids, boolean perId) {
        choices.put(magnitude(ids), new Choice(source, perId, System.nanoTime()));
    }

    private static int magnitude(int ids) {
        return Integer.toOctalString(ids).length();
    }
}
