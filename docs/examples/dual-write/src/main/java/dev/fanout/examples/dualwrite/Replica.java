// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.util.List;
import java.util.stream.IntStream;

/**
 * One derived store: a logical database on one Redis server.
 *
 * @param stores the number of stores that follow the same table
 * @param index which of them this is, and so which server holds it
 */
record Replica(Approach approach, int stores, int index) {

    static List<Replica> all(Approach approach, List<Integer> storeCounts) {
        return storeCounts.stream()
                .flatMap(stores -> IntStream.range(0, stores).mapToObj(index -> new Replica(approach, stores, index)))
                .toList();
    }

    static String table(int stores) {
        return "item" + stores;
    }

    String table() {
        return table(stores);
    }

    String name() {
        return table() + "-redis" + index;
    }

    int database() {
        return stores * Approach.values().length + List.of(Approach.values()).indexOf(approach);
    }
}
