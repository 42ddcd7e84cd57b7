// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.fanout.Append;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.FanoutListener;
import dev.fanout.InstanceSpec;
import dev.fanout.Outcome;
import dev.fanout.Queue;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.UnreadableException;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An item was claimed, and its event can't be had. */
@Timeout(120)
class UnreadableItemTest extends ThreadedScene {

    private final Map<Long, RuntimeException> unreadable = new ConcurrentHashMap<>();
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final List<String> dead = new CopyOnWriteArrayList<>();
    private Queue queue;

    @BeforeEach
    void start() throws Exception {
        Fanout<MemoryTransaction> fanout =
                keep(Fanout.builder(failingToRead().asStore()).stream("assets", s -> s.entities("asset"))
                        .child("reviews", c -> c.of("assets").queue())
                        .settings(ShelfScene.BRISK.attempts(2))
                        .listener(new FanoutListener() {
                            @Override
                            public void itemDead(String queue, String tenant, String instance, String cause) {
                                dead.add(instance + ": " + cause);
                            }
                        })
                        .build());
        fanout.start();
        queue = fanout.queue("reviews");
        queue.register(InstanceSpec.of("x").inFlight(10));
        for (String id : List.of("a", "b", "c", "d")) {
            append(fanout, Append.to("asset", id).event("asset.changed", Map.of()));
        }
        awaitDrained(fanout);
    }

    /** They are claimed together, and would come back together. */
    @Test
    void one_that_is_too_large_is_retried_alone() {
        unreadable.put(1L, new UnreadableException("too large", null));
        queue.consume(ConsumerSpec.of(item -> {
                    seen.add(item.event().entity().id());
                    return Outcome.applied();
                })
                .concurrency(4));
        await().atMost(LONG)
                .until(() -> seen.size() == 3 && queue.status("x").orElseThrow().retrying() == 1);
        assertThat(queue.status("x").orElseThrow().lastFailure()).isEqualTo("its event can't be read");
        assertThat(dead).isEmpty();
        assertThat(seen).containsExactlyInAnyOrder("b", "c", "d");
    }

    @Test
    void when_the_connection_is_lost_at_that_moment_it_comes_again_before_its_lease_is_over() {
        unreadable.put(1L, new StoreUnavailableException("lost", null));
        assertThatThrownBy(() -> queue.claim(10, Duration.ofHours(1))).isInstanceOf(StoreUnavailableException.class);
        unreadable.clear();
        await().atMost(LONG).until(() -> {
            queue.claim(10, Duration.ofHours(1))
                    .forEach(item -> seen.add(item.event().entity().id()));
            return seen.size() == 4;
        });
        assertThat(queue.dead("x", 10)).isEmpty();
    }

    private Storage<MemoryTransaction> failingToRead() {
        return Intercepted.store(Storage.of(database.connect()), Claims.class, call -> {
            if (call.is("events")) {
                for (Object claim : (Collection<?>) call.arguments()[0]) {
                    RuntimeException why = unreadable.get(((Claims.Claim) claim).entityNo());
                    if (why != null) {
                        throw why;
                    }
                }
            }
            return call.proceed();
        });
    }
}
