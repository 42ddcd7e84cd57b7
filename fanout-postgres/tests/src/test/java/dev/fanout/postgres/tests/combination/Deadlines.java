// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.postgres.tests.kit.Engines;
import java.sql.Connection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Set;
import org.awaitility.Awaitility;

/**
 * The timers of a scenario. Some writes are appended by a timer, so the oracle checks their delivery. Each write also sets a
 * distant timer, which only an erasure may remove.
 */
final class Deadlines {

    private final Set<EntityRef> waiting = new HashSet<>();
    private final Set<EntityRef> onceErased = new HashSet<>();

    /**
     * The entities that were erased, recreated and deleted. Their timers can no longer fire. Once the tombstone is pruned, such a
     * timer looks like one from before the erasure, and the erasure's sweep may remove it.
     */
    private final Set<EntityRef> mayBeSwept = new HashSet<>();

    /** Returns when the append has committed. */
    void append(Fanout<Connection> fanout, Append append, boolean byTimer) throws Exception {
        EntityRef entity = append.entity();
        long before = fanout.inTransaction(tx -> {
            long version = version(fanout, tx, entity);
            if (byTimer) {
                fanout.schedule(tx, "now", Instant.EPOCH, append);
            } else {
                fanout.append(tx, append);
            }
            fanout.schedule(tx, key(entity), Instant.now().plus(Duration.ofDays(365)), append);
            return version;
        });
        waiting.add(entity);
        mayBeSwept.remove(entity);
        if (byTimer) {
            Awaitility.await("timer")
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(10))
                    .atMost(Engines.PATIENCE)
                    .until(() -> fanout.inTransaction(tx -> version(fanout, tx, entity)) > before);
        }
    }

    void erased(EntityRef entity) {
        waiting.remove(entity);
        mayBeSwept.remove(entity);
        onceErased.add(entity);
    }

    void deleted(EntityRef entity) {
        if (onceErased.contains(entity)) {
            mayBeSwept.add(entity);
        }
    }

    /** Cancels the distant timers, and checks that exactly the expected ones were waiting. */
    void cancelAll(Fanout<Connection> fanout) throws Exception {
        for (EntityRef entity : Primary.ENTITIES) {
            boolean cancelled = fanout.inTransaction(tx -> fanout.cancel(tx, entity.tenant(), key(entity)));
            if (!mayBeSwept.contains(entity)) {
                assertThat(cancelled).as("%s has a timer", entity).isEqualTo(waiting.contains(entity));
            }
        }
    }

    private static long version(Fanout<Connection> fanout, Connection tx, EntityRef entity) {
        return fanout.find(tx, entity).map(found -> found.version()).orElse(0L);
    }

    /** The tenants use the same keys. */
    private static String key(EntityRef entity) {
        return entity.type() + "/" + entity.id();
    }
}
