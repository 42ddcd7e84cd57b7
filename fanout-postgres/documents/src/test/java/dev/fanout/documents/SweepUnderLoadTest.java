// SPDX-License-Identifier: Apache-2.0
package dev.fanout.documents;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.documents.internal.sql.Sql;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Ordinary writes cause no repair and no warning, and do not keep the sweep from finding an unrecorded one. With {@code
 * -Dfanout.sweep.seconds=300}, the test runs that long with the default budget and a lighter load.
 */
@FanoutTest
@Tag("long")
class SweepUnderLoadTest {

    private static final int SECONDS = Integer.getInteger("fanout.sweep.seconds", 0);

    private static final List<String> WRITES = List.of(
            "update product set name = md5(name) where id = ?",
            "update product set listed = not listed where id = ? % 3",
            "update product set brand_id = brand_id % 10 + 1 where id = ?",
            "update brand set name = md5(name) where id = ? % 10",
            "update maker set name = md5(name) where id = ? % 30",
            "update review set stars = 4 - stars where id = ? % 3",
            "delete from product where id = ? + 10",
            "insert into product (id, name, brand_id) values (?, 'new', 1) on conflict do nothing");

    private final Random random = new Random(1);

    @Test
    void only_the_unrecorded_write_is_repaired_and_reported(TestDatabase database) throws SQLException {
        Node.reset(database);
        Shop.create(database, 300);
        database.execute("insert into product (id, name) values (1000, 'quiet')");
        Documents products =
                SECONDS > 0 ? Shop.swept() : Shop.swept().pageSize(60).sweepBudget(1);
        try (Node node = new Node(database.pool(6), products).settled();
                Connection writer = database.connect()) {
            long end = System.nanoTime()
                    + Duration.ofSeconds(SECONDS > 0 ? SECONDS : 3).toNanos();
            writeUntil(
                    writer,
                    () -> System.nanoTime() - end > 0
                            && node.documents.sweepAge().isPresent());
            node.applied();
            assertThat(node.documents.sweepRepairs()).isZero();
            assertThat(node.problemKinds()).isEmpty();
            assertThat(
                            database.text(
                                    "select count(*) from fanout.document_sweep where drift_pass is not null or unstable_pass is not null"))
                    .isEqualTo("0");

            database.execute(
                    "set session_replication_role = replica; update product set name = 'unseen' where id = 1000;"
                            + " reset session_replication_role");
            writeUntil(writer, () -> node.documents.sweepRepairs() > 0);
            node.applied();
            assertThat(node.documents.sweepRepairs()).isOne();
            assertThat(Node.stored(database)).isEqualTo(Shop.expected(database));
            Node.eventually(() -> assertThat(node.problemKinds()).containsExactly("document_drift"));
        }
    }

    private void writeUntil(Connection writer, BooleanSupplier done) {
        Awaitility.await()
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(SECONDS > 0 ? 200 : 10))
                .atMost(Node.PATIENCE.plusSeconds(SECONDS))
                .until(() -> {
                    Sql.run(writer, WRITES.get(random.nextInt(WRITES.size())), random.nextInt(300));
                    return done.getAsBoolean();
                });
    }
}
