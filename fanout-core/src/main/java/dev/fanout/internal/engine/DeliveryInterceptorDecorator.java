// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.ConsumerSpec;
import dev.fanout.DeliveryContext;
import dev.fanout.Event;
import dev.fanout.FanoutInterceptor.Delivery;
import dev.fanout.Outcome;
import dev.fanout.Projection;
import dev.fanout.TransactionalProjection;
import dev.fanout.internal.append.FanoutInterceptorChain;
import dev.fanout.internal.handler.BatchMethod;
import dev.fanout.internal.runtime.ContextCalls;
import dev.fanout.internal.topology.LazyGenerationProjection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the user code of one child in the interceptors. Without interceptors, a projection stays unwrapped. The
 * wrappers serve deliveries only: they hide {@code reset} and any other interface of the projection.
 */
public record DeliveryInterceptorDecorator(
        FanoutInterceptorChain fanoutInterceptorChain, String child, String source, boolean fromHistory) {

    private record InterceptedDelivery(String child, String source, List<Event> events, boolean fromHistory)
            implements Delivery {}

    /** Returns a spec that holds the intercepted projection of a child, and none of its options. */
    static <T> ChildSpec<T> child(
            FanoutInterceptorChain fanoutInterceptorChain, ChildSpec<T> spec, boolean fromHistory) {
        if (fanoutInterceptorChain.isEmpty() || LazyGenerationProjection.projectionOf(spec) == null) {
            return spec;
        }
        var calls = new DeliveryInterceptorDecorator(
                fanoutInterceptorChain, spec.name(), String.valueOf(spec.stream()), fromHistory);
        ChildSpec<T> named = ChildSpec.named(spec.name());
        Projection plain = spec.projection();
        return plain != null
                ? named.projection(calls.wrap(plain))
                : named.transactional(calls.wrap(Objects.requireNonNull(spec.transactional())));
    }

    public static ConsumerSpec consumer(
            FanoutInterceptorChain fanoutInterceptorChain, String queue, ConsumerSpec spec) {
        var calls = new DeliveryInterceptorDecorator(fanoutInterceptorChain, queue, queue, false);
        ConsumerSpec.Handler target = spec.handler();
        return withHandler(
                spec,
                item -> fanoutInterceptorChain.deliver(
                        calls.call(List.of(item.event())), () -> target.handle(item), List::of));
    }

    /** Runs a consumer's handler in the context of each item's tenant. */
    public static ConsumerSpec inContext(@Nullable DeliveryContext context, ConsumerSpec spec) {
        if (context == null) {
            return spec;
        }
        ConsumerSpec.Handler target = spec.handler();
        return withHandler(
                spec,
                item -> ContextCalls.callFor(context, item.event().entity().tenant(), () -> target.handle(item)));
    }

    private static ConsumerSpec withHandler(ConsumerSpec spec, ConsumerSpec.Handler handler) {
        return new ConsumerSpec(
                handler, spec.concurrency(), spec.lease(), spec.tenant(), spec.instance(), spec.timeout());
    }

    private Projection wrap(Projection target) {
        return new Projection() {
            @Override
            public Outcome apply(Event event) throws Exception {
                return fanoutInterceptorChain.deliver(call(List.of(event)), () -> target.apply(event), List::of);
            }

            @Override
            public List<Outcome> apply(List<Event> batch) throws Exception {
                return takesBatches(target, false)
                        ? fanoutInterceptorChain.deliver(call(batch), () -> target.apply(batch), List::copyOf)
                        : Projection.super.apply(batch);
            }
        };
    }

    private <T> TransactionalProjection<T> wrap(TransactionalProjection<T> target) {
        return new TransactionalProjection<>() {
            @Override
            public Outcome apply(Event event, T tx) throws Exception {
                return fanoutInterceptorChain.deliver(call(List.of(event)), () -> target.apply(event, tx), List::of);
            }

            @Override
            public List<Outcome> apply(List<Event> batch, T tx) throws Exception {
                return takesBatches(target, true)
                        ? fanoutInterceptorChain.deliver(call(batch), () -> target.apply(batch, tx), List::copyOf)
                        : TransactionalProjection.super.apply(batch, tx);
            }
        };
    }

    private Delivery call(List<Event> events) {
        return new InterceptedDelivery(child, source, List.copyOf(events), fromHistory);
    }

    private static boolean takesBatches(Object projection, boolean transactional) {
        try {
            return BatchMethod.takesBatches(projection, transactional);
        } catch (Exception unopened) {
            // The wrapper's own batch method tries again, and reports the failure.
            return true;
        }
    }
}
