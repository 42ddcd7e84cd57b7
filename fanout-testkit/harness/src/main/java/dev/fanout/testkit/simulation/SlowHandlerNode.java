// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import static dev.fanout.testkit.simulation.SlowHandlerSetup.CHILD;
import static dev.fanout.testkit.simulation.SlowHandlerSetup.WORKER;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.Fanout;
import dev.fanout.InstanceSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.store.Appends;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Cursors;
import dev.fanout.internal.store.InstanceProbes;
import dev.fanout.internal.store.Leases;
import dev.fanout.internal.store.SelectiveClaims;
import dev.fanout.testkit.internal.ForwardingStore;
import dev.fanout.testkit.memory.MemoryStore;
import dev.fanout.testkit.memory.MemoryTransaction;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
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
        this.fanout = Fanout.builder(new ObservedStore())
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
    private final class ObservedStore extends ForwardingStore<MemoryTransaction> {
        private final Leases leases = observed(Leases.class, store.leases());
        private final Claims claims = observed(Claims.class, store.claims());

        ObservedStore() {
            super(store);
        }

        private <I> I observed(Class<I> type, I target) {
            InvocationHandler observer = (proxy, method, arguments) -> {
                if (losesHeartbeats && HEARTBEATS.contains(method.getName())) {
                    throw new StoreUnavailableException("the simulated heartbeat was lost", null);
                }
                if (method.getParameterCount() == 2 && arguments[1] instanceof Cursors.Delivery<?> delivery) {
                    return deliver((String) arguments[0], delivery);
                }
                try {
                    Object result = method.invoke(target, arguments);
                    lateCalls.returned(SlowHandlerNode.this, method.getName(), arguments, result);
                    return result;
                } catch (InvocationTargetException thrown) {
                    throw thrown.getTargetException();
                }
            };
            return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, observer));
        }

        @Override
        public Leases leases() {
            return leases;
        }

        @Override
        public Claims claims() {
            return claims;
        }

        @Override
        public <E> Optional<E> extension(Class<E> type) {
            return store.extension(type)
                    .map(found -> type == SelectiveClaims.class || type == InstanceProbes.class
                            ? observed(type, found)
                            : found);
        }

        @Override
        public void resetProjection(Appends.Work<MemoryTransaction, ?> reset) throws Exception {
            store.resetProjection(reset);
        }

        @Override
        public Appends<MemoryTransaction> appends() {
            return store.appends();
        }

        @Override
        @SuppressWarnings("unchecked") // a class literal has no type argument
        public Cursors<MemoryTransaction> cursors() {
            return observed(Cursors.class, store.cursors());
        }

        @SuppressWarnings("unchecked")
        private boolean deliver(String child, Cursors.Delivery<?> delivery) throws Exception {
            Cursors.Checkpoint[] written = new Cursors.Checkpoint[1];
            boolean committed = store.cursors()
                    .advance(child, tx -> written[0] = ((Cursors.Delivery<MemoryTransaction>) delivery).in(tx));
            if (committed) {
                lateCalls.committed(SlowHandlerNode.this, written[0].lease());
            }
            return committed;
        }
    }
}
