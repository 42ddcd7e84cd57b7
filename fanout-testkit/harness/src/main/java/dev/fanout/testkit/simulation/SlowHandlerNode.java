// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.SlowHandlerSetup.CHILD;
import static dev.fanout.testkit.simulation.SlowHandlerSetup.WORKER;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** A process of a {@link SlowHandlerPhase}, with a real engine and one handler. */
final class SlowHandlerNode {

    private static final Set<String> HEARTBEATS = Set.of("beat", "join");

    private final String name;
    private final SlowHandlerSetup setup;
    private final CoroutineProcess process;
    private final MemoryStore store;
    private final LateCallChecker lateCalls;
    private final SlowHandler handler;
    private final Fanout<MemoryTransaction> fanout;
    private boolean closing;
    private boolean losesHeartbeats;

    /** When the last call of the handler ended. */
    long lastCallEnded;

    SlowHandlerNode(
            String name,
            SlowHandlerSetup setup,
            CoroutineProcess process,
            MemoryStore store,
            LateCallChecker lateCalls,
            Function<SlowHandlerNode, SlowHandler> handlerOf) {
        this.name = name;
        this.setup = setup;
        this.process = process;
        this.store = store;
        this.lateCalls = lateCalls;
        this.handler = handlerOf.apply(this);
        this.fanout = Fanout.builder(observedStore().asStore())
                .nodeName(name)
                .codec(new IntegerCodec())
                // A projection declares its own timeout, so the process's must have no effect on it.
                .settings(setup.isQueue() ? setup.settings() : setup.settings().handlerTimeout(Duration.ofSeconds(1)))
                .stream(Child.ASSETS, stream -> stream.entities("asset").partitions(setup.partitions()))
                .child(CHILD, child -> declare(child.of(Child.ASSETS)))
                .build();
    }

    private ChildSpec<MemoryTransaction> declare(ChildSpec<MemoryTransaction> untimed) {
        ChildSpec<MemoryTransaction> child = untimed.timeout(setup.settings().handlerTimeout());
        return switch (setup.kind()) {
            case QUEUE -> untimed.queue();
            case TRANSACTIONAL -> child.transactional(handler).concurrency(setup.concurrency());
            case SELF_GATED -> child.selfGated(handler).concurrency(setup.concurrency());
            default -> child.projection(handler).concurrency(setup.concurrency());
        };
    }

    void start() {
        fanout.start();
        if (setup.isQueue()) {
            fanout.queue(CHILD).register(InstanceSpec.of(WORKER).inFlight(setup.inFlight()));
            ConsumerSpec consumer = ConsumerSpec.of(item -> handler.apply(item.event()))
                    .concurrency(setup.concurrency())
                    .lease(setup.lease());
            fanout.queue(CHILD).consume(setup.namesInstance() ? consumer.instance(WORKER) : consumer);
        }
    }

    Fanout<MemoryTransaction> fanout() {
        return fanout;
    }

    CoroutineProcess process() {
        return process;
    }

    /** Closes the node gracefully. Returns whether it finished within the timeout. */
    boolean close(Duration timeout) {
        closing = true;
        return fanout.close(timeout);
    }

    boolean isClosing() {
        return closing;
    }

    void kill() {
        process.kill();
        store.cut();
        store.close();
    }

    void setDisconnected(boolean disconnected) {
        if (disconnected) {
            store.cut();
        } else {
            store.mend();
        }
    }

    void setLosesHeartbeats(boolean value) {
        losesHeartbeats = value;
    }

    @Override
    public String toString() {
        return name;
    }

    /** Reports the calls that concern leases and claims. */
    private Storage<MemoryTransaction> observedStore() {
        Storage<MemoryTransaction> observed = Storage.of(store);
        for (Class<?> part : List.of(Leases.class, Claims.class, Cursors.class)) {
            observed = Parts.intercept(observed, part, this::observe);
        }
        return observed;
    }

    private Object observe(Parts.Call call) throws Exception {
        if (losesHeartbeats && HEARTBEATS.contains(call.name())) {
            throw new StoreUnavailableException("the simulated heartbeat was lost", null);
        }
        if (call.method().getParameterCount() == 2 && call.argument(1) instanceof Cursors.Delivery<?>) {
            return deliver(call.argument(0), call.argument(1));
        }
        Object result = call.proceed();
        lateCalls.returned(this, call, result);
        return result;
    }

    private boolean deliver(String child, Cursors.Delivery<MemoryTransaction> delivery) throws Exception {
        Cursors.Checkpoint[] written = new Cursors.Checkpoint[1];
        boolean committed = Storage.of(store).cursors().advance(child, tx -> written[0] = delivery.in(tx));
        if (committed) {
            lateCalls.committed(this, written[0].lease());
        }
        return committed;
    }
}
