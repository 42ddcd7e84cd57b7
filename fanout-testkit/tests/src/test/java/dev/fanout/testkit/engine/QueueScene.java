// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.engine;

import dev.fanout.Append;
import dev.fanout.ChildSpec;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.Queue;
import dev.fanout.Queue.Instance;
import dev.fanout.Settings;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/** A queue whose filter functions fail as they are told, in a store in memory, on virtual time. */
abstract class QueueScene {

    static final String QUEUE = "reviews";
    static final Duration UNDECIDED = Duration.ofMinutes(3);

    /** The name of a function for the queue, and of one for instances. It passes all but events of the type "unwanted". */
    static final String ASKS = "asks";

    final VirtualPlatform time = VirtualPlatform.seeded(42);
    final MemoryDatabase database =
            MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.parse("2026-01-01T00:00:00Z")));
    final Set<String> broken = new HashSet<>();
    final List<String> shown = new ArrayList<>();
    Duration kept = Duration.ofMinutes(10);
    boolean down;
    Fanout<MemoryTransaction> fanout;
    Queue queue;

    /** Starts a process, in the place of the one before. */
    void start(UnaryOperator<ChildSpec<MemoryTransaction>> more) {
        if (fanout != null) {
            fanout.close();
        }
        fanout = Fanout.builder(connect().asStore())
                .settings(Settings.defaults()
                        .retentionFloor(Duration.ofMinutes(1))
                        .undecidedFor(UNDECIDED))
                .stream("assets", s -> s.entities("asset").retention(kept))
                .child(QUEUE, c -> more.apply(c.of("assets").queue()))
                .filter(ASKS, this::ask)
                .instanceFilter(ASKS, config -> this::ask)
                .build();
        queue = fanout.queue(QUEUE);
        fanout.start();
        time.pass(Duration.ofSeconds(3));
    }

    Storage<MemoryTransaction> connect() {
        return Storage.of(database.connect(time.another()));
    }

    void start() {
        start(child -> child);
    }

    private boolean ask(Event event) {
        shown.add(event.type());
        if (down || broken.contains(event.entity().id())) {
            throw new IllegalStateException("no answer for " + event.entity().id());
        }
        return !event.type().equals("unwanted");
    }

    /** Appends an event to each of some entities, in this order, and lets a second pass. */
    void change(String... ids) {
        for (String id : ids) {
            append(EntityRef.of("asset", id), "asset.changed");
        }
        time.pass(Duration.ofSeconds(1));
    }

    void append(EntityRef entity, String type) {
        try (MemoryTransaction tx = database.begin()) {
            fanout.append(tx, Append.to(entity).event(type, null));
            tx.commit();
        }
    }

    /** What waits for an instance, each as entity/version. */
    List<String> line(String instance) {
        return database.waiting(QUEUE, EntityRef.DEFAULT_TENANT, instance).stream()
                .map(event -> event.entity().id() + "/" + event.version())
                .toList();
    }

    Instance instance(String id) {
        return queue.instances(100).stream()
                .filter(one -> one.spec().id().equals(id))
                .findFirst()
                .orElseThrow();
    }
}
