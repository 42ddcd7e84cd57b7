// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.EntityRef;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;

/**
 * Polls the live tables of the {@link Ledger}, and records whatever would show a reader that they are being rebuilt. Each write
 * of the primary has a higher amount than all before it, so an amount never falls, and also says which write a row is from.
 */
final class LedgerReader implements AutoCloseable {

    private static final String QUERY =
            "select entity, l.amount, n.amount from ledger l full join ledger_line n using (entity)";

    private final Ledger ledger;
    private final Primary primary;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final Map<EntityRef, Long> highestAmounts = new ConcurrentHashMap<>();
    private final Set<String> faults = ConcurrentHashMap.newKeySet();

    LedgerReader(Ledger ledger, Primary primary) {
        this.ledger = ledger;
        this.primary = primary;
    }

    void start(DataSource pool) {
        var _ = thread.scheduleWithFixedDelay(() -> read(pool), 0, 10, TimeUnit.MILLISECONDS);
    }

    private void read(DataSource pool) {
        Map<String, Long> amounts = new HashMap<>();
        try (Connection connection = pool.getConnection();
                PreparedStatement query = connection.prepareStatement(QUERY);
                ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                if (!Objects.equals(rows.getObject(2), rows.getObject(3))) {
                    faults.add("the two tables differ for " + rows.getString(1));
                }
                amounts.put(rows.getString(1), rows.getLong(2));
            }
            Primary.ENTITIES.forEach(entity -> check(entity, amounts.get(entity.toString())));
        } catch (SQLException | RuntimeException failure) {
            faults.add("a read failed: " + failure);
        }
    }

    private void check(EntityRef entity, Long amount) {
        long highest = highestAmounts.getOrDefault(entity, 0L);
        if (amount == null) {
            if (highest > ledger.completeAfter && !primary.wasRemovedAfter(entity, highest)) {
                faults.add(entity + " was missing after it had the amount " + highest);
            }
        } else if (amount < highest) {
            faults.add(entity + " went back from " + highest + " to " + amount);
        } else {
            highestAmounts.put(entity, amount);
        }
    }

    void assertNoticedNothing() {
        assertThat(faults).as("what the ledger's reader saw").isEmpty();
    }

    void assertSawRows() {
        assertThat(highestAmounts).as("the rows that the ledger's reader saw").isNotEmpty();
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
