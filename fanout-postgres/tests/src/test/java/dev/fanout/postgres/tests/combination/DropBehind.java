// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.combination;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.ChildSpec;
import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;

/** Draws which children declare {@code dropBehind}, and checks that the others lose nothing. */
final class DropBehind {

    /** Finds the expired records that no cursor or queue instance holds, apart from each partition's last. */
    private static final String REMOVABLE = """
            with holding as (
                select a.no, a.stream from fanout.attachment a
                 where a.detached_at is null and (not a.drop_behind or exists (select from fanout.rebuild where ended_at is null)))
            select count(*) from fanout.log l
             where l.committed_at < now() - interval '20 days'
               and exists (select from fanout.log n
                            where (n.stream, n.partition) = (l.stream, l.partition) and n.position > l.position)
               and l.position < all (select max(c.position) from holding h join fanout.cursor c on c.attachment = h.no
                                      where h.stream = l.stream and c.partition = l.partition group by h.no)
               and l.position < all (select b.position from holding h join fanout.queue_behind b on b.attachment = h.no
                                      where h.stream = l.stream and b.partition = l.partition)""";

    private final long seed;

    DropBehind(long seed) {
        this.seed = seed;
    }

    /** In turn all children, none and some declare it. A child keeps its draw when a release changes its number. */
    private boolean isDeclaredBy(String child) {
        return switch (Math.floorMod(seed / 3, 3)) {
            case 0 -> true;
            case 1 -> false;
            default -> Math.floorMod(seed + child.replaceAll("-\\d+$|@.*", "").hashCode(), 2) == 0;
        };
    }

    ChildSpec<Connection> declare(ChildSpec<Connection> child) {
        return isDeclaredBy(child.name()) ? child.dropBehind() : child;
    }

    static boolean hasRetentionRun(TestDatabase database) {
        return database.number(REMOVABLE) == 0;
    }

    void assertOthersLostNothing(Fanout<Connection> fanout) {
        assertThat(fanout.status().allChildren())
                .filteredOn(child -> child.lost() > 0)
                .allMatch(child -> isDeclaredBy(child.child()), "declares dropBehind");
        if (!isDeclaredBy(Application.QUEUE)) {
            assertThat(Primary.TENANTS)
                    .flatMap(tenant -> fanout.queue(Application.QUEUE).instances(tenant, 100))
                    .extracting(Queue.Instance::lost)
                    .allMatch(lost -> lost == 0);
        }
    }
}
