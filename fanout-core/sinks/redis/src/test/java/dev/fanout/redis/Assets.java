// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.fanout.Audit;
import dev.fanout.AuditedStore;
import dev.fanout.AuditedStore.Entry;
import dev.fanout.AuditedStore.Repair;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.testkit.Events;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Test events and checks. */
final class Assets {

    private Assets() {}

    static EntityRef asset(int number) {
        return EntityRef.of("asset", "a" + number);
    }

    /** Returns an event whose payload is its version. */
    static Event event(EntityRef entity, long version) {
        return Events.of(entity, version, "asset.changed", version);
    }

    static List<Event> events(int entities, long version) {
        return IntStream.range(0, entities)
                .mapToObj(i -> event(asset(i), version))
                .toList();
    }

    static void applyAll(RedisSink sink, List<Event> events) {
        assertThat(sink.apply(events)).hasSameSizeAs(events).containsOnly(Outcome.applied());
    }

    static void assertStored(RedisSink sink, int entities, long version) {
        for (int i = 0; i < entities; i++) {
            assertThat(sink.get(asset(i))).as("asset %s", i).contains("" + version);
        }
    }

    /** Runs every command that a sink uses, except WAIT. */
    static void useEveryCommand(RedisSink sink) throws InterruptedException {
        assertThat(sink.storeId()).isPresent();
        applyAll(sink, events(50, 1));
        applyAll(sink, List.of(Events.tombstone(asset(0), 2)));
        applyAll(sink, events(50, 3));
        assertStored(sink, 50, 3);
        assertThat(sink.read(keys(sink))).hasSize(50).allMatch(entry -> "3".equals(entry.content()));
        AuditedStore.Key key = new AuditedStore.Key(sink.key(asset(1)), asset(1));
        assertThat(sink.repair(new Repair(key, entry(sink, asset(1)), "repaired", event(asset(1), 3), 3)))
                .isTrue();
        assertThat(sink.get(asset(1))).contains("repaired");
        sink.remove(asset(0));
        assertThat(sink.held(sink.list(null, 100))).hasSize(49);
        sink.reset();
        assertThat(sink.list(null, 100)).isEmpty();
    }

    /** Lists a store in small pages. */
    static List<AuditedStore.Key> keys(AuditedStore store) {
        Set<AuditedStore.Key> keys = new LinkedHashSet<>();
        String position = null;
        do {
            String from = position;
            Audit.Page<AuditedStore.Key> page = assertDoesNotThrow(() -> store.keys(from, 10));
            keys.addAll(page.items());
            position = page.next();
        } while (position != null);
        return List.copyOf(keys);
    }

    static Entry entry(RedisSink sink, EntityRef entity) {
        String id = sink.key(entity);
        return sink.read(List.of(new AuditedStore.Key(id, entity))).stream()
                .findFirst()
                .orElse(new Entry(id, null));
    }

    static void assertOutage(List<Outcome> outcomes, String text) {
        assertThat(outcomes.get(outcomes.size() - 1))
                .isInstanceOfSatisfying(
                        Outcome.Failed.class,
                        failed -> assertThat(failed.cause())
                                .isInstanceOf(OutageException.class)
                                .hasMessageContaining(text));
    }
}
