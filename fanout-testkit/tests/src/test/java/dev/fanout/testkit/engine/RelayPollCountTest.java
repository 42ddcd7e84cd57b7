// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.WakeMode;
import dev.fanout.internal.store.Notifications;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the relay's polls in virtual time. */
class RelayPollCountTest {

    private static final Settings NO_BACKSTOP = Settings.defaults().pollInterval(Duration.ofHours(1));

    private final MemoryDatabase database = MemoryDatabase.create();
    private final VirtualPlatform platform = VirtualPlatform.seeded(1);
    private final Deliveries deliveries = new Deliveries();
    private Fanout<MemoryTransaction> fanout;
    private Notifications.Listener hearer;
    private int polls;
    private long running;

    @ParameterizedTest(name = "signalled: {0}")
    @ValueSource(booleans = {true, false})
    void at_a_low_rate_each_commit_costs_one_poll(boolean signalled) {
        start(NO_BACKSTOP);

        for (int i = 0; i < 100; i++) {
            append(signalled, Duration.ofMillis(3));
            platform.pass(Duration.ofMillis(17));
        }

        assertThat(deliveries.count()).isEqualTo(100);
        assertThat(polls).isEqualTo(100);
    }

    @Test
    void the_notification_of_a_commit_that_is_already_published_costs_no_poll() {
        start(NO_BACKSTOP);
        append(false, Duration.ZERO);
        platform.pass(Duration.ofMillis(1));

        hearer.appended(0, running - 1);
        platform.pass(Duration.ofMillis(1));
        assertThat(polls).isEqualTo(1);

        hearer.appended(0, running);
        platform.pass(Duration.ofMillis(1));
        assertThat(polls).isEqualTo(2);
    }

    @Test
    void at_a_high_rate_commits_share_polls() {
        start(NO_BACKSTOP);

        for (int i = 0; i < 2000; i++) {
            append(true, Duration.ofNanos(500_000));
        }
        platform.pass(Duration.ofMillis(30));

        assertThat(deliveries.count()).isEqualTo(2000);
        assertThat(polls).isLessThan(200);
    }

    @Test
    void a_local_commit_that_neither_notifies_nor_signals_is_found_by_a_few_polls() {
        start(NO_BACKSTOP.wakeMode(WakeMode.NEVER));

        append(false, Duration.ofMillis(3));
        platform.pass(Duration.ofSeconds(1));

        assertThat(deliveries.count()).isEqualTo(1);
        assertThat(polls).isLessThanOrEqualTo(3);
    }

    @Test
    void a_local_signal_cancels_the_polls_that_expect_its_commit() {
        start(NO_BACKSTOP.wakeMode(WakeMode.NEVER));

        append(true, Duration.ofMillis(1));
        platform.pass(Duration.ofSeconds(1));

        assertThat(deliveries.count()).isEqualTo(1);
        assertThat(polls).isEqualTo(1);
    }

    private void start(Settings settings) {
        Storage<MemoryTransaction> store =
                Intercepted.store(Storage.of(database.connect(platform)), Outbox.class, call -> {
                    Object result = call.proceed();
                    if (result instanceof Outbox.Publication publication) {
                        polls++;
                        running = publication.running();
                    }
                    return result;
                });
        store = Intercepted.store(store, Notifications.class, call -> {
            if (call.method().getName().equals("listen")) {
                hearer = (Notifications.Listener) call.arguments()[0];
            }
            return call.proceed();
        });
        fanout = Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(deliveries))
                .settings(settings)
                .build();
        fanout.start();
        platform.pass(Duration.ofSeconds(10));
        polls = 0;
    }

    private void append(boolean signalled, Duration untilCommit) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("asset", "1").event("changed", null));
            platform.pass(untilCommit);
            tx.commit();
        }
        if (signalled) {
            fanout.committed();
        }
    }
}
