// SPDX-License-Identifier: Apache-2.0
package dev.fanout.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.fanout.Audit;
import dev.fanout.OutageException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.providers.ClusterConnectionProvider;
import redis.clients.jedis.resps.ScanResult;

/**
 * Pages through the keys with a prefix. All state is in the position, so another process can continue.
 *
 * <p>On a single server, the position is the cursor of SCAN. A cluster's masters are scanned in the order of their lowest
 * slots, and the position is that slot, the master's address and the cursor.
 *
 * @param type the type of the keys; null selects keys of all types
 */
record KeyScan(Client client, String prefix, @Nullable String type) {

    private static final String START = "0";

    /** Bounds the work for one page if few keys match. */
    private static final int SCANS_PER_PAGE = 10;

    Audit.Page<String> page(@Nullable String position, int limit) {
        ClusterConnectionProvider cluster = client.cluster();
        List<String> keys = new ArrayList<>();
        String next = position;
        int scans = 0;
        do {
            next = cluster == null ? scanServer(next, limit, keys) : scanCluster(cluster, next, limit, keys);
        } while (next != null && keys.size() < limit / 2 && ++scans < SCANS_PER_PAGE);
        return new Audit.Page<>(keys.stream().distinct().toList(), next);
    }

    private @Nullable String scanServer(@Nullable String position, int count, List<String> keys) {
        String cursor = position != null && position.matches("\\d+") ? position : START;
        ScanParams params = new ScanParams().match(KeyLayout.pattern(prefix)).count(count);
        ScanResult<String> result =
                type == null ? client.jedis.scan(cursor, params) : client.jedis.scan(cursor, params, type);
        keys.addAll(result.getResult());
        return result.getCursor().equals(START) ? null : result.getCursor();
    }

    private @Nullable String scanCluster(
            ClusterConnectionProvider nodes, @Nullable String position, int count, List<String> keys) {
        String[] parts = position == null ? new String[0] : position.split(" ", -1);
        if (parts.length != 3) {
            nodes.renewSlotCache();
            parts = new String[] {"0", "", START};
        }
        int slot = Integer.parseInt(parts[0]);
        HostAndPort master = nodes.getNode(slot);
        if (master == null) {
            nodes.renewSlotCache();
            throw new OutageException(
                    "no master of the Redis cluster serves slot " + slot + ": repair the cluster", null);
        }
        // A cursor has no meaning on another server, so the scan of a shard starts again after a failover.
        String pattern = KeyLayout.pattern(prefix);
        CommandArguments command = new CommandArguments(Protocol.Command.SCAN)
                .addObjects(master.toString().equals(parts[1]) ? parts[2] : START, "MATCH", pattern, "COUNT", count);
        List<?> reply;
        try (Connection connection = nodes.getConnection(master)) {
            reply = (List<?>) connection.executeCommand(type == null ? command : command.addObjects("TYPE", type));
        } catch (RuntimeException failure) {
            nodes.renewSlotCache();
            throw failure;
        }
        ((List<?>) reply.get(1)).forEach(key -> keys.add(new String((byte[]) key, UTF_8)));
        String cursor = new String((byte[]) reply.get(0), UTF_8);
        return cursor.equals(START) ? nextMaster(nodes, slot) : slot + " " + master + " " + cursor;
    }

    private static @Nullable String nextMaster(ClusterConnectionProvider nodes, int scannedSlot) {
        Set<String> seen = new HashSet<>();
        for (int slot = 0; slot < Protocol.CLUSTER_HASHSLOTS; slot++) {
            HostAndPort master = nodes.getNode(slot);
            if (master != null && seen.add(master.toString()) && slot > scannedSlot) {
                return slot + " " + master + " " + START;
            }
        }
        return null;
    }
}
