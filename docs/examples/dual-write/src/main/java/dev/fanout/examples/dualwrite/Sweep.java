// SPDX-License-Identifier: Apache-2.0
package dev.fanout.examples.dualwrite;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.params.SetParams;

/** The usual reconciliation job: finds the rows that a store lacks, reports them and writes them. */
final class Sweep {

    private static final Logger LOG = LoggerFactory.getLogger(Sweep.class);

    private Sweep() {}

    /** Checks all rows except those whose write may still be retried. Returns false if the store was unreachable. */
    static boolean run(DataSource pool, Replica replica, UnifiedJedis redis) throws SQLException {
        List<String> ids = new ArrayList<>();
        List<String> values = new ArrayList<>();
        try (Connection connection = pool.getConnection();
                Statement query = connection.createStatement();
                ResultSet rows = query.executeQuery("select id, value from " + replica.table()
                        + " where updated_at < now() - interval '" + Plan.GRACE.toMillis() + " ms'")) {
            while (rows.next()) {
                ids.add(rows.getString(1));
                values.add(rows.getString(2));
            }
        }
        try {
            String[] keys = ids.stream().map(id -> Write.KEY_PREFIX + id).toArray(String[]::new);
            List<String> stored = keys.length == 0 ? List.of() : redis.mget(keys);
            for (int i = 0; i < keys.length; i++) {
                if (stored.get(i) == null) {
                    LOG.warn("{} lacks {}", replica.name(), ids.get(i));
                    Signal.emit(replica, ids.get(i));
                    // NX keeps a newer value that a request has written meanwhile.
                    redis.set(keys[i], values.get(i), SetParams.setParams().nx());
                }
            }
            return true;
        } catch (JedisException failure) {
            LOG.warn("Could not sweep {}: {}", replica.name(), failure.toString());
            return false;
        }
    }
}
