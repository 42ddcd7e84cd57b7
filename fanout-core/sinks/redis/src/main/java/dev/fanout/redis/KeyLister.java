// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import dev.fanout.EntityRef;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Lists a sink's entities in key order.
 *
 * <p>SCAN has no order and cannot start at a key. Each scan therefore reads all keys and keeps a window of the smallest
 * ones after the position. The following pages come from that window; any other position starts a new scan.
 */
final class KeyLister {

    private final Client client;
    private final KeyLayout layout;
    private final int windowSize;

    /** The keys that follow {@link #position}. */
    private NavigableSet<String> window = new TreeSet<>();

    private @Nullable EntityRef position;

    private final UnaryOperator<List<String>> entityKeys;

    /** The function translates a page of hashes to the keys that their entities have in the layout. */
    KeyLister(Client client, KeyLayout layout, int windowSize, UnaryOperator<List<String>> entityKeys) {
        this.entityKeys = entityKeys;
        this.client = client;
        this.layout = layout;
        this.windowSize = windowSize;
    }

    synchronized List<EntityRef> list(@Nullable EntityRef after, int limit) throws InterruptedException {
        if (after == null || !after.equals(position) || window.isEmpty()) {
            window = scan(after == null ? "" : layout.key(after));
        }
        List<EntityRef> page = new ArrayList<>();
        while (page.size() < limit && !window.isEmpty()) {
            page.add(Objects.requireNonNull(layout.entity(Objects.requireNonNull(window.pollFirst()))));
        }
        position = page.isEmpty() ? null : page.getLast();
        return page;
    }

    private NavigableSet<String> scan(String after) throws InterruptedException {
        TreeSet<String> smallest = new TreeSet<>();
        client.scanHashes(layout.pattern(), keys -> {
            for (String key : entityKeys.apply(keys)) {
                if (key.compareTo(after) > 0 && layout.entity(key) != null) {
                    smallest.add(key);
                    if (smallest.size() > windowSize) {
                        smallest.pollLast();
                    }
                }
            }
        });
        return smallest;
    }
}
