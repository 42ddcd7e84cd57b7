// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.fanout.Append;
import dev.fanout.Fanout;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A new relay begins with a look through the whole outbox. Where an old snapshot holds millions of dead rows, no answer comes in time. */
class FirstLookTest {

    private final VirtualPlatform time = VirtualPlatform.seeded(7);
    private final MemoryDatabase database = MemoryDatabase.create();

    @Test
    void a_relay_that_can_not_look_through_the_whole_outbox_publishes_what_is_new() {
        Shelf shelf = new Shelf();
        Fanout<MemoryTransaction> fanout = Fanout.builder(tooSlowForAFullLook().asStore()).stream(
                        "assets", s -> s.entities("asset"))
                .child("shelf", c -> c.of("assets").selfGated(shelf))
                .build();
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to("asset", "a1").event("asset.changed", Map.of()));
            tx.commit();
        }
        fanout.start();
        Duration most = Duration.ofMinutes(1);
        assertThat(time.passUntil(() -> !shelf.contents().isEmpty(), most)).isLessThan(most);
    }

    private Storage<MemoryTransaction> tooSlowForAFullLook() {
        return Intercepted.store(Storage.of(database.connect(time)), Outbox.class, call -> {
            if (call.is("publish") && ((Outbox.Request) call.arguments()[0]).full()) {
                time.pass(Duration.ofSeconds(10));
                throw new StoreUnavailableException("no answer in time", null);
            }
            return call.proceed();
        });
    }
}
