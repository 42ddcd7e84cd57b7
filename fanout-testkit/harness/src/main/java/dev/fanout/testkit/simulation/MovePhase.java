// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Outcome;
import dev.fanout.Settings;
import dev.fanout.internal.bridge.EngineAccess;
import dev.fanout.internal.bridge.HandlerDeclarations;
import dev.fanout.internal.bridge.HandlerDeclarations.Handler;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * Lets a handler of orders gain customers at a random moment, and so move to its own stream. Meanwhile nodes of both releases start
 * and are killed, the database crashes and loses commits, and the handler is paused. Its transactions must take effect once for each
 * order, and for each customer since the move, in each entity's order. Another reader of the orders must receive only those.
 */
final class MovePhase {
    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private static final int EVENTS = 60;
    private static final int ENTITIES = 4;
    private static final String OWN = "mail" + Inclusions.OWN;

    private final Random random;
    private final ViolationReporter violations;
    private final CoroutineScheduler scheduler;
    private final CoroutineProcess world;
    private final MemoryDatabase database;
    private final int partitions;
    private final List<Runnable> nodes = new ArrayList<>();

    /** The numbers of the events, by entity. */
    private final Map<String, List<String>> appended = new TreeMap<>();

    /** How many events of each customer precede the move. The handler gets those of them that were not yet published. */
    private final Map<String, Integer> beforeMove = new TreeMap<>();

    private boolean moved;

    private MovePhase(long seed, ViolationReporter violations) {
        this.random = new Random((seed + 5) * 0xbf58476d1ce4e5b9L);
        this.violations = violations;
        this.scheduler = new CoroutineScheduler(random);
        this.world = scheduler.newProcess();
        this.database = MemoryDatabase.create(SteppingClock.over(scheduler::now, Instant.EPOCH));
        this.partitions = 1 + random.nextInt(2);
    }

    static void runIfSelected(Options options, ViolationReporter violations) {
        if (options.has(Use.APPEND_ORDER)) {
            new MovePhase(options.seed(), violations).run();
        }
    }

    private void run() {
        try (scheduler) {
            // A former owner reads on only if it learns of a later publication before it learns of the move.
            database.notifications(() -> List.of(Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(4_000))));
            for (int i = 1 + random.nextInt(5); i > 0; i--) {
                startNode();
            }
            pass(10 * SECOND);
            Fanout<MemoryTransaction> api = engine(database.connect(world));
            int moveAt = 5 + random.nextInt(EVENTS - 15);
            for (int n = 0; n < EVENTS; n++) {
                append(api, n);
                if (n == moveAt) {
                    move();
                }
                disturb(api);
                boolean isBurst = n >= moveAt && n < moveAt + 10;
                pass(
                        !isBurst && random.nextInt(5) == 0
                                ? random.nextLong(2 * SECOND)
                                : random.nextInt(300) * SECOND / 1_000);
            }
            api.children().resume("mail");
            startNode();
            Fanout<MemoryTransaction> latest = engine(database.connect(world));
            for (int i = 0; i < 100 && !latest.status().isDrained(); i++) {
                pass(SECOND);
            }
            appended.forEach(this::check);
        }
    }

    private void append(Fanout<MemoryTransaction> api, int n) {
        String type = random.nextBoolean() ? "order" : "customer";
        String id = type + random.nextInt(ENTITIES);
        try (MemoryTransaction tx = database.begin()) {
            api.append(tx, Append.to(type, id).event("changed", n));
            tx.commit();
        }
        appended.computeIfAbsent(id, any -> new ArrayList<>()).add(String.valueOf(n));
    }

    private void move() {
        moved = true;
        appended.forEach((id, events) -> beforeMove.put(id, id.startsWith("order") ? 0 : events.size()));
        if (random.nextBoolean()) {
            startNode();
        } else {
            // The release is called off before its node starts.
            engine(database.connect(world));
        }
    }

    private void disturb(Fanout<MemoryTransaction> api) {
        switch (random.nextInt(40)) {
            case 0, 1 -> {
                nodes.remove(random.nextInt(nodes.size())).run();
                startNode();
            }
            case 2 -> startNode();
            case 3, 4 -> {
                database.crash(random.nextInt(database.unflushed() + 1));
                database.restart();
            }
            case 5 -> api.children().pause("mail");
            case 6, 7, 8, 9, 10 -> api.children().resume("mail");
            default -> {}
        }
    }

    private void startNode() {
        CoroutineProcess process = scheduler.newProcess();
        MemoryStore store = database.connect(process);
        nodes.add(() -> {
            process.kill();
            store.cut();
            store.close();
        });
        engine(store).start();
    }

    private Fanout<MemoryTransaction> engine(MemoryStore store) {
        FanoutBuilder<MemoryTransaction> builder = Fanout.builder(store).codec(new IntegerCodec());
        Duration surveys = Duration.ofMillis(random.nextBoolean() ? 100 : 3_000);
        builder.settings(Settings.defaults().reconcileInterval(surveys));
        builder.stream("orders", stream -> stream.entities("order").partitions(partitions));
        builder.stream("customers", stream -> stream.entities("customer"));
        if (moved) {
            builder.stream(OWN, stream -> stream.partitions(partitions).including("orders", "customers"));
        }
        child(builder, "mail", moved ? OWN : "orders");
        child(builder, "webhook", "orders");
        // The other nodes do not follow a move, like those of the previous release.
        if (random.nextBoolean()) {
            List<Handler> handlers = List.of(new Handler("mail", List.of("Mail"), Set.of("order")));
            EngineAccess.of(builder)
                    .handlers(
                            new HandlerDeclarations("", handlers, Set.of(), (type, layout) -> List.of(), false, false));
        }
        return builder.build();
    }

    private static void child(FanoutBuilder<MemoryTransaction> builder, String name, String stream) {
        builder.child(
                name,
                child -> child.of(stream).transactional((Event event, MemoryTransaction tx) -> {
                    String key = name + "/" + event.entity().id();
                    tx.put(
                            key,
                            tx.get(key).map(row -> row + " ").orElse("")
                                    + event.payload().json());
                    return Outcome.applied();
                }));
    }

    private void pass(long nanos) {
        scheduler.await(world, nanos, () -> false);
    }

    private void check(String id, List<String> events) {
        expect("mail/" + id, events, beforeMove.getOrDefault(id, 0));
        expect("webhook/" + id, id.startsWith("order") ? events : List.of(), 0);
    }

    /** Requires the events, of which up to {@code optional} may be missing at the start. */
    private void expect(String key, List<String> events, int optional) {
        String received = database.row(key).orElse("");
        boolean fits = IntStream.rangeClosed(0, optional)
                .anyMatch(from ->
                        String.join(" ", events.subList(from, events.size())).equals(received));
        if (!fits || scheduler.failure() != null) {
            violations.violated(
                    Invariant.APPEND_ORDER,
                    "expected that " + key + " receives " + events + " around a move, the first " + optional
                            + " optionally, but it got [" + received + "]: failure=" + scheduler.failure());
        }
    }
}
