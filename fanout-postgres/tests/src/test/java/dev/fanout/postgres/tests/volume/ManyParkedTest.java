// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.volume;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Children;
import dev.fanout.Children.ParkedCause;
import dev.fanout.Children.ParkedPage;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.postgres.tests.kit.Engines;
import dev.fanout.testkit.FanoutTest;
import dev.fanout.testkit.TestDatabase;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads 100,000 parked entities whose causes all differ. */
@FanoutTest
@Tag("long")
class ManyParkedTest {

    @Test
    void a_page_and_the_groups_take_less_than_a_second_each(TestDatabase database) throws Exception {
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

            List<ParkedCause> causes = fast("groups", () -> children.parkedCauses(Engines.CHILD, 50));
            assertThat(causes).hasSize(20).allMatch(group -> group.entities() == 5_000);
            ParkedPage first = fast("page", () -> children.parkedPage(Engines.CHILD, null, "", 100));
            ParkedPage ofGroup = fast(
                    "page of a group",
                    () -> children.parkedPage(
                            Engines.CHILD, causes.get(19).key(), first.next().orElseThrow(), 100));
            assertThat(ofGroup.entities()).hasSize(100).doesNotContainAnyElementsOf(first.entities());
        }
    }

    /** Takes the best of three calls, so that other load on the machine does not decide the result. */
    private static <R> R fast(String what, Supplier<R> call) {
        List<R> results = new ArrayList<>();
        long best = Long.MAX_VALUE;
        for (int i = 0; i < 3; i++) {
            long start = System.nanoTime();
            results.add(call.get());
            best = Math.min(best, System.nanoTime() - start);
        }
        System.out.println(what + ": " + best / 1_000_000 + " ms");
        assertThat(Duration.ofNanos(best)).as(what).isLessThan(Duration.ofSeconds(1));
        return results.get(0);
    }
}
