// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import dev.fanout.EntityRef;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;

/** Remembers the entities of the latest keys, to notice a key function that gives two entities one key. Thread-safe. */
final class RecentKeys {

    private static final int CAPACITY = 10_000;

    private final SequencedMap<Map.Entry<String, ByteBuffer>, EntityRef> entities = new LinkedHashMap<>();

    /** Records a key, and returns whether another entity had it in the same topic. */
    synchronized boolean isShared(String topic, byte[] key, EntityRef entity) {
        EntityRef previous = entities.put(Map.entry(topic, ByteBuffer.wrap(key)), entity);
        if (entities.size() > CAPACITY) {
            entities.pollFirstEntry();
        }
        return previous != null && !previous.equals(entity);
    }
}
