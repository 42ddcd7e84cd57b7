// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.Append;
import dev.fanout.EntityRef;
import dev.fanout.Event;
import dev.fanout.Fanout;
import dev.fanout.FanoutBuilder;
import dev.fanout.Inspectable;
import dev.fanout.OutageException;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Frontier;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Store;
import dev.fanout.internal.store.StreamPartition;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The application of a {@link QuietPhase}: one child with default settings, and a fault that can be put into one call. */
final class QuietApplication implements Projection, Inspectable<Projection> {
    static final String CHILD = "quiet";
    static final String WORKER = "worker";

    /** A call that can be faulty. */
    enum Call {
        PUBLISH,
        APPLY,
        FILTER,
        HANDLE,
        RESET,
        READ,
        DROP
    }

    /** What a faulty call does. */
    enum Symptom {
        EXCEPTION,
        NETWORK_ERROR,
        OUTAGE,
        HANG,
        UNKNOWN,
        RETRY
    }

    private final VirtualPlatform time;
    private final MemoryDatabase database;
    private @Nullable Call faulty;
    private Symptom symptom = Symptom.EXCEPTION;
    private boolean delivered;

    QuietApplication(VirtualPlatform time) {
        this.time = time;
        this.database = MemoryDatabase.create(SteppingClock.over(time::nanoTime, Instant.EPOCH));
    }

    void inject(Call call, Symptom injected) {
        faulty = call;
        symptom = injected;
    }

    void heal() {
        faulty = null;
    }

    boolean isDelivered() {
        return delivered;
    }

    /** Returns a process without declarations, such as the command line. */
    FanoutBuilder<MemoryTransaction> process() {
        Store<MemoryTransaction> store = database.connect(time.another());
        return Fanout.builder(new ForwardingStore<MemoryTransaction>(store) {
                    @Override
                    public void resetProjection(Appends.Work<MemoryTransaction, ?> reset) throws Exception {
                        store.resetProjection(reset);
                    }

                    @Override
                    public Appends<MemoryTransaction> appends() {
                        return store.appends();
                    }

                    @Override
                    public Cursors<MemoryTransaction> cursors() {
                        return store.cursors();
                    }

                    @Override
                    public Outbox outbox() {
                        return new FaultyOutbox(store.outbox());
                    }
                })
                .codec(new IntegerCodec());
    }

    FanoutBuilder<MemoryTransaction> node(boolean queue, Duration... schedule) {
        return process().stream(Child.ASSETS, s -> s.entities("asset"))
                .instanceFilter(WORKER, config -> event -> call(Call.FILTER).acknowledged())
                .child(
                        CHILD,
                        c -> (queue ? c.queue() : c.projection(this))
                                .of(Child.ASSETS)
                                .retrySchedule(schedule));
    }

    void append(Fanout<MemoryTransaction> node) {
        try (MemoryTransaction tx = database.begin()) {
            node.append(tx, Append.to("asset", "only").event(Child.EVEN, 1));
            tx.commit();
        }
    }

    Outcome call(Call call) {
        if (call == faulty) {
            switch (symptom) {
                case EXCEPTION -> throw new IllegalStateException("simulated failure");
                case NETWORK_ERROR -> throw new UncheckedIOException(new IOException("simulated network error"));
                case OUTAGE -> throw new OutageException("simulated outage", null);
                case HANG -> time.passUntil(() -> faulty == null, Duration.ofHours(1));
                case UNKNOWN -> {
                    return Outcome.unknown("simulated type");
                }
                case RETRY -> {
                    return Outcome.retry(Duration.ofSeconds(20));
                }
            }
        }
        delivered |= call == Call.APPLY || call == Call.HANDLE;
        return Outcome.applied();
    }

    @Override
    public Outcome apply(Event event) {
        return call(Call.APPLY);
    }

    @Override
    public void reset() {
        call(Call.RESET);
    }

    @Override
    public Projection open(int generation) {
        return this;
    }

    @Override
    public void drop(int generation) {
        call(Call.DROP);
    }

    @Override
    public Optional<?> read(int generation, EntityRef entity) {
        return Optional.of(call(Call.READ));
    }

    private final class FaultyOutbox implements Outbox {
        private final Outbox outbox;

        FaultyOutbox(Outbox outbox) {
            this.outbox = outbox;
        }

        @Override
        public Publication publish(Request request) {
            call(Call.PUBLISH);
            return outbox.publish(request);
        }

        @Override
        public Frontier frontier(int lane) {
            return outbox.frontier(lane);
        }

        @Override
        public void keep(Lease lease, int lane, Frontier frontier, Map<StreamPartition, Long> tails) {
            outbox.keep(lease, lane, frontier, tails);
        }

        @Override
        public long waiting(int lane) {
            return outbox.waiting(lane);
        }
    }
}
