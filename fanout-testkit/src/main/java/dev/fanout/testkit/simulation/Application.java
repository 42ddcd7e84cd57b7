// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.Appended;
import dev.fanout.EntityRef;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.simulation.Readers.Written;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Simulates the application: runs interleaved transactions, appends through random processes, and commits or rolls
 * back. The model checks everything against these commits.
 */
final class Application {

    private final World world;
    private final Cluster cluster;
    private final Readers readers;
    private final AppendRules rules;
    private final List<Session> open = new ArrayList<>();
    private boolean over;
    private int appends;
    private int coming;

    Application(World world, Cluster cluster) {
        this.world = world;
        this.cluster = cluster;
        this.readers = new Readers(world, cluster);
        this.rules = new AppendRules(world, cluster.api().store().appends());
    }

    void start() {
        world.later(world.upTo(world.options().pace()), this::next);
    }

    private void next() {
        if (world.isUp() && !over) {
            begin(Duration.ofMillis(20));
        }
        if (!over) {
            world.later(world.upTo(world.options().pace().multipliedBy(2)), this::next);
        }
    }

    private void begin(Duration longestPause) {
        Session session = new Session(longestPause);
        open.add(session);
        session.step();
    }

    /** Starts a burst of transactions of different lengths, so that a relay wakes and goes idle between them. */
    void meet() {
        for (int i = 0; i < 5; i++) {
            coming++;
            world.later(world.upTo(Duration.ofMillis(50)), () -> {
                coming--;
                begin(Duration.ofMillis(200));
            });
        }
    }

    /** Stops starting transactions. */
    void stop() {
        over = true;
    }

    boolean isDone() {
        return over && coming == 0 && open.isEmpty();
    }

    /** Rolls back the transactions of a dead process. */
    void died(Node node) {
        List.copyOf(open).stream().filter(session -> session.node == node).forEach(Session::rollback);
    }

    /** Rolls back all transactions after a database crash. */
    void lost() {
        List.copyOf(open).forEach(Session::rollback);
    }

    /** An application transaction. */
    private final class Session {
        private final MemoryTransaction tx = world.database().beginWithoutWaiting();
        private final List<Written> written = new ArrayList<>();
        private final Node node = world.random().nextInt(3) == 0
                ? cluster.api()
                : cluster.any().filter(one -> !one.process().isStopped()).orElse(cluster.api());
        private int left = 1 + world.random().nextInt(3);
        private int refusals;
        private final Duration longestPause;
        private boolean ended;

        Session(Duration longestPause) {
            this.longestPause = longestPause;
        }

        void step() {
            if (ended) {
                return;
            }
            if (left > 0) {
                append();
                world.later(pause(), this::step);
            } else if (world.chance(Fault.ROLLBACKS, 0.3) || written.isEmpty()) {
                rollback();
            } else {
                commit();
            }
        }

        private Duration pause() {
            boolean dawdles = world.chance(Fault.LONG_TRANSACTIONS, 0.15);
            return world.upTo(dawdles ? Duration.ofSeconds(5) : longestPause);
        }

        /**
         * Appends random events. Retries later if the entity is locked and eventually gives up, which also resolves
         * deadlocks.
         */
        private void append() {
            Append append = random();
            Optional<Appended> appended = rules.append(node, tx, append, Integer.toString(appends));
            if (appended.isPresent()) {
                written.add(new Written(
                        appended.get(),
                        append.events().stream().map(event -> event.type()).toList()));
                left--;
            } else if (++refusals > 5) {
                left = 0;
                rollback();
            }
        }

        private Append random() {
            boolean order = world.options().twoStreams() && world.random().nextInt(3) == 0;
            String id = "e" + world.random().nextInt(world.options().entities());
            List<String> tenants = world.tenants();
            String tenant = tenants.get(tenants.size() == 1 ? 0 : world.random().nextInt(tenants.size()));
            Append append = Append.to(new EntityRef(tenant, order ? "order" : "asset", id));
            for (int i = 0; i <= world.random().nextInt(2); i++) {
                append = append.event(world.random().nextBoolean() ? Child.EVEN : Child.ODD, ++appends);
            }
            return append;
        }

        private void commit() {
            end();
            tx.commit();
            rules.ended(tx, true);
            world.model().committed(written.stream().map(Written::appended).toList());
            if (world.random().nextBoolean() && node.isAlive()) {
                node.fanout().committed();
            }
            readers.wrote(written.get(written.size() - 1));
        }

        void rollback() {
            end();
            tx.rollback();
            rules.ended(tx, false);
        }

        private void end() {
            ended = true;
            open.remove(this);
        }
    }
}
