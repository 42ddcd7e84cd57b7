// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.Settings;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A commit or a crash falls right after one of the relay's publications. */
class RelayRacesTest extends VirtualScene {

    private final Deliveries deliveries = new Deliveries();
    private Runnable afterNextPublication = () -> {};
    private Fanout<MemoryTransaction> fanout;

    @BeforeEach
    void start() {
        Storage<MemoryTransaction> store = Intercepted.store(Storage.of(connect()), Outbox.class, call -> {
            Object result = call.proceed();
            if (result instanceof Outbox.Publication publication
                    && !publication.placed().isEmpty()) {
                Runnable once = afterNextPublication;
                afterNextPublication = () -> {};
                once.run();
            }
            return result;
        });
        // The periodic scan of the whole outbox would find a row that the relay has skipped.
        fanout = Fanout.builder(store.asStore()).stream(
                        "assets", s -> s.entities("asset").partitions(1))
                .child("search", c -> c.of("assets").projection(deliveries))
                .settings(Settings.defaults().pollInterval(HOUR))
                .build();
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    @Test
    void a_row_that_commits_right_after_a_later_row_was_published_is_not_skipped() {
        try (MemoryTransaction slow = database.begin()) {
            fanout.append(slow, Append.to("asset", "slow").event("changed", null));
            afterNextPublication = slow::commit;
            append(fanout, "fast");
            time.pass(SECOND);
        }

        assertThat(deliveries.all()).extracting(event -> event.entity().id()).containsExactly("fast", "slow");
    }

    @Test
    void a_publication_that_a_crash_undid_is_repeated_before_later_versions() {
        afterNextPublication = () -> {
            database.crash(database.unflushed());
            database.restart();
            append(fanout, "a");
        };
        append(fanout, "a");
        time.pass(MINUTE);

        assertThat(Storage.of(connect())
                        .log()
                        .read(firstPartition(), 0, 10, Long.MAX_VALUE, Duration.ZERO)
                        .records())
                .extracting(record -> record.event().version())
                .containsExactly(1L, 2L);
    }
}
