// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.Applied;
import dev.fanout.Fanout;
import dev.fanout.Outcome;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Leases.Held;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Who runs what, and what whoever waits is told, with real threads. */
@Timeout(120)
class NodesTest extends ThreadedScene {

    @Test
    void a_process_that_never_starts_only_appends_and_another_one_delivers() throws Exception {
        Deliveries idle = new Deliveries();
        Fanout<MemoryTransaction> api =
                keep(base(database.connect(), idle, builder -> builder).build());
        Fanout<MemoryTransaction> runner = started(builder -> builder);

        Appended one;
        try (MemoryTransaction tx = database.begin()) {
            one = api.append(tx, Append.to("asset", "1").event("made", null));
            tx.commit();
        }

        assertThat(api.awaitApplied("search", one, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(runner.awaitApplied("search", one, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(idle.count()).isZero();
        assertThat(search.count()).isEqualTo(1);
    }

    @Test
    void waiting_answers_honestly() throws Exception {
        Deliveries sales = new Deliveries();
        sales.answer(event -> Outcome.retry(Duration.ofHours(1)));
        Fanout<MemoryTransaction> fanout = started(builder -> builder.stream("orders", s -> s.entities("order"))
                .child("sales", c -> c.of("orders").projection(sales)));
        Appended asset = append(fanout, Append.to("asset", "1").event("made", null));
        Appended order = append(fanout, Append.to("order", "1").event("made", null));
        Appended history =
                append(fanout, Append.to("asset", "1").event("noted", null).historyOnly());

        assertThat(fanout.awaitApplied("sales", asset, LONG)).isEqualTo(Applied.FILTERED);
        assertThat(fanout.awaitApplied("search", history, LONG)).isEqualTo(Applied.FILTERED);
        assertThat(fanout.awaitApplied("sales", order, Duration.ofMillis(50))).isEqualTo(Applied.TIMED_OUT);
        assertThat(fanout.awaitApplied("sales", order, Duration.ZERO)).isEqualTo(Applied.TIMED_OUT);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fanout.awaitApplied("sails", order, LONG))
                .withMessageContaining("'sails'")
                .withMessageContaining("[search, sales]");
    }

    @Test
    void a_wait_that_is_interrupted_ends_at_once_with_the_flag_set() throws Exception {
        search.answer(event -> Outcome.retry(Duration.ofHours(1)));
        Fanout<MemoryTransaction> fanout = started(builder -> builder);
        Appended one = append(fanout, Append.to("asset", "1").event("made", null));

        Thread.currentThread().interrupt();
        assertThat(fanout.awaitApplied("search", one, LONG)).isEqualTo(Applied.TIMED_OUT);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void a_worker_whose_lease_was_taken_commits_nothing_more_and_takes_it_back_by_the_rules() throws Exception {
        Heard heard = new Heard();
        Fanout<MemoryTransaction> fanout = started(builder -> builder.listener(heard));
        Appended one = append(fanout, Append.to("asset", "1").event("made", null));
        assertThat(fanout.awaitApplied("search", one, LONG)).isEqualTo(Applied.APPLIED);
        MemoryStore thief = database.connect();
        for (Held held : Storage.of(thief).leases().survey().leases()) {
            Lease stolen = Storage.of(thief)
                    .leases()
                    .take(held.resource(), held.token(), 999)
                    .orElseThrow();
            assertThat(stolen.token()).isGreaterThan(held.token());
        }

        Appended two = append(fanout, Append.to("asset", "1").event("renamed", null));

        // node 999 does not exist, so that the engine may take its leases at the next pass
        assertThat(fanout.awaitApplied("search", two, LONG)).isEqualTo(Applied.APPLIED);
        assertThat(heard.news).anyMatch(news -> news.startsWith("leaseLost lane/"));
        assertThat(search.types()).containsExactly("made", "renamed");
        thief.close();
    }

    @Test
    void two_nodes_share_the_work_and_go_on_alone_when_one_leaves() throws Exception {
        Deliveries both = new Deliveries();
        Fanout<MemoryTransaction> a =
                keep(base(database.connect(), both, builder -> builder).build());
        Fanout<MemoryTransaction> b =
                keep(base(database.connect(), both, builder -> builder).build());
        a.start();
        b.start();
        for (int i = 0; i < 200; i++) {
            append(i % 2 == 0 ? a : b, Append.to("asset", "e" + i % 20).event("changed", i));
        }
        awaitDrained(a);
        assertThat(a.close(LONG)).isTrue();
        for (int i = 0; i < 200; i++) {
            append(b, Append.to("asset", "e" + i % 20).event("changed", i));
        }
        awaitDrained(b);

        assertThat(both.count()).isEqualTo(400);
        both.assertDenseAndOnce();
        assertConserved(b.status(), 400);
    }
}
