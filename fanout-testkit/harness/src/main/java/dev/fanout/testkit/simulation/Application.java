// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.AwaitWorkload.CommittedAppend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Simulates the application: runs interleaved transactions, appends through random processes, and commits or rolls
 * back. The model checks everything against these commits.
 */
final class Application {

    private final SimulationContext context;
    private final Cluster cluster;
    private final AwaitWorkload awaitWorkload;
    private final AppendChecker checker;
    private final List<Transaction> open = new ArrayList<>();
    private boolean stopped;
    private int appends;
    private int scheduled;

    Application(SimulationContext context, Cluster cluster) {
        this.context = context;
        this.cluster = cluster;
        this.awaitWorkload = new AwaitWorkload(context, cluster);
        this.checker =
                new AppendChecker(context, cluster.appendOnlyNode().store().appends());
    }

    void start() {
        context.schedule(context.randomDuration(context.options().pace()), this::startNext);
    }

    private void startNext() {
        if (context.isDatabaseUp() && !stopped) {
            begin(Duration.ofMillis(20));
        }
        if (!stopped) {
            context.schedule(context.randomDuration(context.options().pace().multipliedBy(2)), this::startNext);
        }
    }

    private void begin(Duration longestPause) {
        Transaction transaction = new Transaction(longestPause);
        open.add(transaction);
        transaction.step();
    }

    /** Starts a burst of transactions of different lengths, so that a relay wakes and goes idle between them. */
    void startBurst() {
        for (int i = 0; i < 5; i++) {
            scheduled++;
            context.schedule(context.randomDuration(Duration.ofMillis(50)), () -> {
                scheduled--;
                begin(Duration.ofMillis(200));
            });
        }
    }

    /** Stops starting transactions. */
    void stop() {
        stopped = true;
    }

    boolean isDone() {
        return stopped && scheduled == 0 && open.isEmpty();
    }

    /** Rolls back the transactions of a dead process. */
    void nodeDied(Node node) {
        List.copyOf(open).stream()
                .filter(transaction -> transaction.node == node)
                .forEach(Transaction::rollback);
    }

    /** Rolls back all transactions after a database crash. */
    void databaseCrashed() {
        List.copyOf(open).forEach(Transaction::rollback);
    }

    /** An application transaction. */
    private final class Transaction {
        private final MemoryTransaction tx = context.database().beginWithoutWaiting();
        private final List<CommittedAppend> written = new ArrayList<>();
        private final Node node = context.random().nextInt(3) == 0
                ? cluster.appendOnlyNode()
                : cluster.randomNode()
                        .filter(candidate -> !candidate.process().isStopped())
                        .orElse(cluster.appendOnlyNode());
        private int remainingAppends = 1 + context.random().nextInt(3);
        private int refusals;
        private final Duration longestPause;
        private boolean ended;

        Transaction(Duration longestPause) {
            this.longestPause = longestPause;
        }

        void step() {
            if (ended) {
                return;
            }
            if (remainingAppends > 0) {
                append();
                context.schedule(randomPause(), this::step);
            } else if (context.injects(Fault.ROLLBACKS, 0.3) || written.isEmpty()) {
                rollback();
            } else {
                commit();
            }
        }

        private Duration randomPause() {
            boolean isLong = context.injects(Fault.LONG_TRANSACTIONS, 0.15);
            return context.randomDuration(isLong ? Duration.ofSeconds(5) : longestPause);
        }

        /**
         * Appends random events. Retries later if the entity is locked and eventually gives up, which also resolves
         * deadlocks.
         */
        private void append() {
            boolean isBatch =
                    context.options().has(Use.APPEND_ORDER) && context.random().nextInt(4) == 0;
            List<Append> batch = Stream.generate(this::randomAppend)
                    .limit(isBatch ? 2 + context.random().nextInt(2) : 1)
                    .toList();
            List<Appended> appended = checker.append(node, tx, batch, Integer.toString(appends));
            for (int i = 0; i < appended.size(); i++) {
                written.add(new CommittedAppend(
                        appended.get(i),
                        batch.get(i).events().stream()
                                .map(event -> event.type())
                                .toList()));
            }
            if (!appended.isEmpty()) {
                remainingAppends--;
            } else if (isBatch || ++refusals > 5) {
                // a rejected batch may hold some of its locks
                remainingAppends = 0;
                rollback();
            }
        }

        private Append randomAppend() {
            boolean order = context.options().twoStreams() && context.random().nextInt(3) == 0;
            String id = "e" + context.random().nextInt(context.options().entities());
            List<String> tenants = context.tenants();
            String tenant =
                    tenants.get(tenants.size() == 1 ? 0 : context.random().nextInt(tenants.size()));
            Append append = Append.to(new EntityRef(tenant, order ? "order" : "asset", id));
            for (int i = 0; i <= context.random().nextInt(2); i++) {
                append = append.event(context.random().nextBoolean() ? Child.EVEN : Child.ODD, ++appends);
            }
            return append;
        }

        private void commit() {
            end();
            tx.commit();
            checker.ended(tx, true);
            context.model()
                    .committed(written.stream().map(CommittedAppend::appended).toList());
            context.workloads()
                    .forEach(workload -> written.forEach(append -> workload.applicationCommitted(append.appended())));
            if (context.random().nextBoolean() && node.isAlive()) {
                node.fanout().committed();
            }
            awaitWorkload.wrote(written.get(written.size() - 1));
        }

        void rollback() {
            end();
            tx.rollback();
            checker.ended(tx, false);
        }

        private void end() {
            ended = true;
            open.remove(this);
        }
    }
}
