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
import dev.fanout.internal.store.Outbox;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryDatabase;
import dev.fanout.testkit.memory.MemoryTransaction;
import dev.fanout.testkit.memory.SteppingClock;
import dev.fanout.testkit.virtual.VirtualPlatform;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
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
        Storage<MemoryTransaction> store = Storage.of(database.connect(time.another()));
        Storage<MemoryTransaction> failing = Parts.intercept(store, Outbox.class, "publish", publish -> {
            call(Call.PUBLISH);
            return publish.proceed();
        });
        return Fanout.builder(failing.asStore()).codec(new IntegerCodec());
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
}
