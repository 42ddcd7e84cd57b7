// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import dev.fanout.Rate;
import dev.fanout.RateLimits;
import dev.fanout.internal.engine.Engine;
import dev.fanout.internal.store.Attachments;
import dev.fanout.internal.store.Attachments.Stored;
import dev.fanout.internal.store.RateLimitRecords;
import dev.fanout.internal.store.RateLimitRecords.Source;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/** Implements {@link RateLimits}. */
public record DefaultRateLimits(Engine<?> engine) implements RateLimits {

    private static final Comparator<Target> ORDER = Comparator.comparing(Target::child)
            .thenComparing(Target::scope)
            .thenComparing(Target::tenant)
            .thenComparing(Target::instance);

    @Override
    public List<Limit> list() {
        return engine.requireOpen().rateLimits().list().stream()
                .sorted(Comparator.comparing(Limit::target, ORDER))
                .toList();
    }

    @Override
    public void set(Target target, Rate rate) {
        Objects.requireNonNull(rate, "rate");
        boolean isQueue = find(target, false).attachment().isQueue();
        if (isQueue != (target.scope() == Scope.INSTANCE)) {
            throw new IllegalArgumentException(target.child()
                    + (isQueue
                            ? " is a queue, whose limits apply to its instances; limit one instance, or each instance"
                            : " is not a queue, so it has no instances; limit the child or its rebuild"));
        }
        if (!target.instance().isEmpty()
                && engine.store()
                        .claims()
                        .instanceQueue(target.child(), target.tenant(), target.instance())
                        .isEmpty()) {
            throw new IllegalArgumentException(target + " is not registered; check the tenant and the id");
        }
        records().put(target, Source.OPERATOR, rate);
        engine.services().rateLimiter().refresh();
    }

    @Override
    public boolean reset(Target target) {
        find(target, true);
        boolean removed = records().remove(target, Source.OPERATOR);
        engine.services().rateLimiter().refresh();
        return removed;
    }

    private Stored find(Target target, boolean mayBeDetached) {
        String child = Objects.requireNonNull(target, "target").child();
        List<Stored> candidates = engine.requireOpen().attachments().all().stream()
                .filter(stored -> mayBeDetached || stored.state() != Attachments.State.DETACHED)
                .toList();
        return DefaultChildren.require(child, candidates, "that is attached: check the name");
    }

    private RateLimitRecords records() {
        return engine.requireOpen().rateLimits();
    }
}
