// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.internal.store.Log;
import dev.fanout.internal.store.StreamPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Reads what a subscription needs to know about a stream. */
record ReadHeads(String stream) implements Operation {

    @Override
    public <T> String on(Side<T> side) {
        Log heads = side.store.log();
        return "waiting "
                + heads.upstreamWaits(stream).stream().map(Optional::isPresent).toList()
                + heads.heads(stream)
                        .map(snapshot -> describe(snapshot, heads, side.store.log()))
                        .orElse("");
    }

    private static String describe(Log.Snapshot snapshot, Log heads, Log log) {
        Map<Long, Long> from = new HashMap<>();
        log.read(new StreamPartition(snapshot.stream(), 0), 0, 10, 100_000, Duration.ZERO)
                .records()
                .forEach(record ->
                        from.putIfAbsent(record.entityNo(), record.event().version()));
        return ", sets " + snapshot.setSizes() + ", heads "
                + snapshot.heads().stream().map(Log.Head::position).toList() + ", erased up to "
                + heads.erasedUpTo(from).values().stream().sorted().toList();
    }
}
