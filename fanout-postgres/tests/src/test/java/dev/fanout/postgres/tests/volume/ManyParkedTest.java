// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.ParkedOperations.ParkedPage;
import dev.fanout.internal.store.ParkedCause;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads 100,000 parked entities whose causes all differ. */
@FanoutTest
@Tag("long")
class ManyParkedTest {

    private static final String SCAN = "select count(md5(cause)) from fanout.parked_entity";
    private static final int ROUNDS = 5;

    /** About a second on an idle machine. */
    private static final int MAX_SCANS = 15;

    @Test
    void a_page_and_the_groups_take_a_bounded_multiple_of_a_table_scan(TestDatabase database) throws Exception {
        try (Fanout<Connection> fanout = Engines.on(database.dataSource())
                .child(Engines.CHILD, child -> child.of(Engines.STREAM).projection(event -> Outcome.applied()))
                .build()) {
            for (int from = 0; from < 100_000; from += 1_000) {
                List<Append> batch = IntStream.range(from, from + 1_000)
                        .mapToObj(n -> Engines.renamed("a" + n))
                        .toList();
                fanout.inTransaction(tx -> fanout.append(tx, batch));
            }
            database.execute("""
                    insert into fanout.parked_entity (attachment, entity_no, partition, attempts, asks, version, cause)
                    select a.no, e.no, 0, 1, 0, 1,
                           'java.lang.IllegalStateException: index ' || chr(97 + (e.no % 20)::int) || ' rejected document '
                           || gen_random_uuid() || ' of asset ' || e.id || ' with status 400 after 12 ms'
                      from fanout.attachment a, fanout.entity e""");
            Children<Connection> children = fanout.children();

            Runnable scan = () -> database.number(SCAN);

            List<ParkedCause> causes =
                    fast("groups", scan, () -> EngineAccess.of(children).parkedCauses(Engines.CHILD, 50));
            assertThat(causes).hasSize(20).allMatch(group -> group.entities() == 5_000);
            ParkedPage first =
                    fast("page", scan, () -> EngineAccess.of(children).parkedPage(Engines.CHILD, null, "", 100));
            ParkedPage ofGroup = fast(
                    "page of a group",
                    scan,
                    () -> EngineAccess.of(children)
                            .parkedPage(
                                    Engines.CHILD,
                                    causes.get(19).key(),
                                    first.next().orElseThrow(),
                                    100));
            assertThat(ofGroup.entities()).hasSize(100).doesNotContainAnyElementsOf(first.entities());
        }
    }

    /** Alternates the call with the scan, so that other load on the machine slows both, and compares their medians. */
    private static <R> R fast(String what, Runnable scan, Supplier<R> call) {
        List<R> results = new ArrayList<>();
        long[] scans = new long[ROUNDS];
        long[] calls = new long[ROUNDS];
        for (int round = 0; round < ROUNDS; round++) {
            scans[round] = nanos(scan);
            calls[round] = nanos(() -> results.add(call.get()));
        }
        System.out.printf("%s: %d ms, scan: %d ms%n", what, median(calls) / 1_000_000, median(scans) / 1_000_000);
        assertThat((double) median(calls) / median(scans)).as(what).isLessThan(MAX_SCANS);
        return results.get(0);
    }

    private static long nanos(Runnable work) {
        long start = System.nanoTime();
        work.run();
        return System.nanoTime() - start;
    }

    private static long median(long[] nanos) {
        return Arrays.stream(nanos).sorted().toArray()[nanos.length / 2];
    }
}
