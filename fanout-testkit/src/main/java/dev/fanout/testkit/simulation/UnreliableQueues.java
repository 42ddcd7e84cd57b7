// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.Queue.Instance;
import dev.fanout.spi.Blocks;
import dev.fanout.spi.Layout;
import dev.fanout.spi.LogRecord;
import dev.fanout.spi.Parked.Wish;
import dev.fanout.spi.Queues;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Routes {@link Queues} and {@link Blocks} calls through a connection that can fail. */
record UnreliableQueues(Queues queues, Connection connection) implements Queues, Blocks {

    @Override
    public OptionalInt register(String queue, List<Registration> instances) {
        return connection.write(() -> queues.register(queue, instances));
    }

    @Override
    public boolean remove(String queue, String tenant, String id) {
        return connection.write(() -> queues.remove(queue, tenant, id));
    }

    @Override
    public List<Instance> list(String queue, String tenant, int limit) {
        return connection.read(() -> queues.list(queue, tenant, limit));
    }

    @Override
    public Map<String, Set<String>> functions() {
        return connection.read(queues::functions);
    }

    @Override
    public List<Subscription> changes(String queue, long since, int limit) {
        return connection.read(() -> queues.changes(queue, since, limit));
    }

    @Override
    public List<Behind> behind(Layout.Attachment attachment, int partition) {
        return connection.read(() -> queues.behind(attachment, partition));
    }

    @Override
    public Map<Long, Integer> depths(Collection<Long> instances, int atMost) {
        return connection.read(() -> queues.depths(instances, atMost));
    }

    @Override
    public long horizon(Layout.Attachment attachment, int partition) {
        return connection.read(() -> queues.horizon(attachment, partition));
    }

    @Override
    public Blocks blocks() {
        return this;
    }

    @Override
    public List<Block> of(String queue, int partition) {
        return connection.read(() -> queues.blocks().of(queue, partition));
    }

    @Override
    public List<LogRecord> undecided(long instance, long entityNo, long after, int limit, long bytes) {
        return connection.read(() -> queues.blocks().undecided(instance, entityNo, after, limit, bytes));
    }

    @Override
    public List<ParkedEntity> parked(String queue, String tenant, String id, int limit) {
        return connection.read(() -> queues.blocks().parked(queue, tenant, id, limit));
    }

    @Override
    public long unpark(String queue, String tenant, String id, Optional<EntityRef> entity, Wish wish) {
        return connection.write(() -> queues.blocks().unpark(queue, tenant, id, entity, wish));
    }
}
