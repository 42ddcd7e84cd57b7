// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.differential;

import dev.fanout.Codec;
import dev.fanout.EntityRef;
import dev.fanout.InstanceSpec;
import dev.fanout.InstanceSpec.Policy;
import dev.fanout.Settings;
import dev.fanout.StreamSpec;
import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.internal.store.Declaration;
import dev.fanout.testkit.contract.StoreRecords;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What every sequence begins with: few names, so that operations meet. */
final class World {

    static final int SLOTS = 3;
    static final int LANES = 2;

    static final List<String> ENTITIES = List.of("a", "b", "c", "d", "e", "f");

    /** Of an application's transactions that no slot holds. */
    static final EntityRef ALONE = EntityRef.of("asset", "alone");

    static final List<String> CHILDREN = List.of("search", "table", "late", "link", "lines");

    /** The child that is a queue. */
    static final String QUEUE = "lines";

    static final List<String> TENANTS = List.of(EntityRef.DEFAULT_TENANT, "acme");

    /** Of the queue, by tenant and id. */
    static final List<String> INSTANCES = List.of("one", "many", "stack", "bag", "acme/many");

    /** Streams with their partitions. {@code copies} takes no appends: it is fed by {@code link}. */
    static final Map<String, Integer> STREAMS = new TreeMap<>(Map.of("assets", 2, "audit", 1, "copies", 1));

    static final Duration DELAY = Duration.ofHours(1);

    private static final Codec CODEC = new Codec() {
        @Override
        public String encode(@Nullable Object value) {
            return String.valueOf(value);
        }

        @Override
        public <P> P decode(String json, Class<P> type) {
            return type.cast(json);
        }

        @Override
        public void check(String json) {}
    };

    private World() {}

    static Declaration declaration() {
        return declaration(STREAMS.get("assets"));
    }

    static Declaration declaration(int partitionsOfAssets) {
        return new Declaration(
                List.of(
                        StreamSpec.named("assets").entities("asset").partitions(partitionsOfAssets),
                        StreamSpec.named("audit").lane(1).partitioner(Partitioner.TENANT),
                        StreamSpec.named("copies")),
                CHILDREN.stream().map(name -> child(name, 0)).toList(),
                CODEC,
                Settings.defaults());
    }

    /** A child as it is declared for its nth attachment. */
    static Declaration.Child child(String name, int nth) {
        String epoch = epoch(name, nth);
        return switch (name) {
            case "table" -> StoreRecords.child(name, "assets", "TRANSACTIONAL", false, epoch);
            case "late" -> new Declaration.Child(name, "audit", "PLAIN", null, DELAY, null, true, epoch, null);
            case "link" ->
                new Declaration.Child(name, "assets", "STREAM", "copies", Duration.ZERO, null, true, epoch, null);
            case QUEUE -> StoreRecords.child(name, "assets", "QUEUE", true, epoch);
            default -> StoreRecords.child(name, "assets", "SELF_GATED", true, epoch);
        };
    }

    /** The epoch of a child's nth attachment. */
    static String epoch(String child, int nth) {
        return "%08x%08x".formatted(CHILDREN.indexOf(child) + 1, nth);
    }

    /** How an instance hands out its items, which never changes. */
    static InstanceSpec spec(String instance) {
        return switch (instance) {
            case "one" -> InstanceSpec.of(instance);
            case "many" -> InstanceSpec.of(instance).inFlight(3);
            case "stack" -> InstanceSpec.of(instance).policy(Policy.LIFO).inFlight(2);
            case "bag" -> InstanceSpec.of(instance).policy(Policy.RANDOM).inFlight(1_000);
            default -> InstanceSpec.of("acme", "many").inFlight(2);
        };
    }

    static String instance(String tenant, String id) {
        return tenant.equals(EntityRef.DEFAULT_TENANT) ? id : tenant + "/" + id;
    }

    static String streamOf(String child) {
        return child(child, 0).stream();
    }

    static int partitionsOf(String child) {
        return STREAMS.getOrDefault(streamOf(child), 1);
    }

    static EntityRef entity(String id) {
        return new EntityRef(TENANTS.get(id.compareTo("e") < 0 ? 0 : 1), "asset", id);
    }

    /** An entity is in one partition of a stream, as partitioners see to. */
    static int partition(String stream, EntityRef entity) {
        return Math.floorMod(entity.id().hashCode(), STREAMS.getOrDefault(stream, 1));
    }
}
