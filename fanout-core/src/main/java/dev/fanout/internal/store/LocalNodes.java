// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.store;

import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The nodes that this process has registered in any database, so that a test's reset can recognize those of other processes. The
 * stored time of joining identifies a node, because numbers repeat between databases.
 */
public final class LocalNodes {

    private static final Set<Instant> JOINED = ConcurrentHashMap.newKeySet();

    private LocalNodes() {}

    public static void add(Instant joinedAt) {
        JOINED.add(joinedAt);
    }

    public static boolean contains(Instant joinedAt) {
        return JOINED.contains(joinedAt);
    }
}
