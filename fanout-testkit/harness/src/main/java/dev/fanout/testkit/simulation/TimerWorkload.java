// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.Fanout;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.store.Timers;
import dev.fanout.testkit.internal.WouldBlockException;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Schedules, replaces and cancels timers in interleaved transactions, and appends to their entities. The events of an
 * asset reach all children. Those of a cart go only to the history, and carts are deleted and reopened.
 */
final class TimerWorkload implements FeatureWorkload {

    static final String CART = "cart";

    private final SimulationContext context;
    private final TimerModel model;
    private @Nullable Storage<?> store;
    private int payloads = 1_000_000;
    private int open;
    private boolean stopped;
    private boolean locksForLong;

    TimerWorkload(SimulationContext context) {
        this.context = context;
        this.model = new TimerModel(context);
    }

    @Override
    public void afterCall(String method) {
        if (method.equals("fire") || method.equals("awaitAndFire")) {
            model.checkFiring(Objects.requireNonNull(store));
        }
    }

    @Override
    public void start(Cluster cluster) {
        store = cluster.appendOnlyNode().store();
        locksForLong = context.random().nextInt(16) == 0;
        tick(cluster);
    }

    private void tick(Cluster cluster) {
        if (context.isDatabaseUp()) {
            model.checkVisibility(cluster.appendOnlyNode().store());
            Node node = cluster.randomNode()
                    .filter(candidate ->
                            candidate.isServing() && !candidate.process().isStopped())
                    .orElse(cluster.appendOnlyNode());
            if (stopped) {
                finish(node);
            } else {
                transact(context.random().nextInt(3) == 0 ? cluster.appendOnlyNode() : node);
            }
        }
        if (!stopped || unfinished().isPresent()) {
            context.schedule(context.randomDuration(Duration.ofMillis(600)), () -> tick(cluster));
        }
    }

    private void transact(Node node) {
        MemoryTransaction tx = context.database().beginWithoutWaiting();
        try {
            Runnable onCommit = write(node.fanout(), tx);
            Duration longest = Duration.ofMillis(context.injects(Fault.LONG_TRANSACTIONS, 0.15) ? 5_000 : 300);
            endAfter(context.randomDuration(longest), tx, () -> {
                if (!context.injects(Fault.ROLLBACKS, 0.3)) {
                    tx.commit();
                    onCommit.run();
                }
            });
        } catch (WouldBlockException | StoreUnavailableException refused) {
            tx.rollback();
        }
    }

    private void endAfter(Duration delay, MemoryTransaction tx, Runnable last) {
        open++;
        context.schedule(delay, () -> {
            open--;
            try (tx) {
                context.tryRequest(last);
            }
        });
    }

    /** Makes one random write, and returns what its commit changes in the model. */
    private Runnable write(Fanout<MemoryTransaction> fanout, MemoryTransaction tx) {
        Random random = context.random();
        String tenant = context.tenants().get(random.nextInt(context.tenants().size()));
        Timers.Key key = new Timers.Key(tenant, "k" + random.nextInt(6));
        boolean cart = random.nextInt(3) > 0;
        boolean deletes = cart && random.nextInt(3) == 0;
        EntityRef entity = new EntityRef(tenant, cart ? CART : "asset", "timed");
        Append append = Append.to(entity).event(random.nextBoolean() ? Child.EVEN : Child.ODD, ++payloads);
        append = cart ? append.historyOnly() : append;
        append = deletes ? append.deleted() : append;
        int choice = random.nextInt(8);
        if (choice == 0) {
            boolean existed = fanout.cancel(tx, tenant, key.name());
            if (existed != model.waiting().contains(key)) {
                context.violated(Invariant.TIMERS, "cancelling " + key + " returned " + existed);
            }
            return existed ? () -> model.cancelled(key) : () -> {};
        }
        if (choice < 4) {
            Appended appended = fanout.append(tx, append);
            context.model().appendOrder.appended(appended);
            return () -> model.appended(appended, deletes);
        }
        Instant dueAt =
                context.clock().instant().truncatedTo(ChronoUnit.MILLIS).plusMillis(random.nextInt(5_000) - 2_000L);
        fanout.schedule(tx, key.name(), dueAt, append);
        TimerModel.Expected timer = model.expect(entity, dueAt, payloads);
        return () -> model.scheduled(key, timer);
    }

    private void finish(Node node) {
        if (locksForLong && open == 0 && !model.waiting().isEmpty()) {
            // Keeps a timer from firing in an otherwise idle cluster, until the status must show it.
            locksForLong = false;
            MemoryTransaction tx = context.database().beginWithoutWaiting();
            node.store().timers().cancel(tx, model.waiting().iterator().next());
            endAfter(TimerModel.VISIBLE_AFTER.plusSeconds(4), tx, () -> {});
        }
        if (context.options().patient() && open == 0 && !model.waiting().isEmpty()) {
            // A node that polls hourly looks for the timers of other processes only when it schedules one itself.
            try (MemoryTransaction tx = context.database().beginWithoutWaiting()) {
                Append append = Append.to(CART, "timed").event(Child.EVEN, 0).historyOnly();
                context.tryRequest(() -> node.fanout().schedule(tx, "rolled back", Instant.EPOCH, append));
            }
        }
    }

    @Override
    public void stop() {
        stopped = true;
    }

    @Override
    public Optional<String> unfinished() {
        return open == 0 && model.waiting().isEmpty() ? Optional.empty() : Optional.of("timers have not fired");
    }
}
