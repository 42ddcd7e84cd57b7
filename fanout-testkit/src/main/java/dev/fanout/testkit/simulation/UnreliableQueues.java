// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Queue.Instance;
import dev.fanout.spi.Layout;
import dev.fanout.spi.Queues;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The instances of queues behind a connection that may fail.
 *
 * @param queues the instances
 * @param connection the connection
 */
record UnreliableQueues(Queues queues, Connection connection) implements Queues {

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
}
