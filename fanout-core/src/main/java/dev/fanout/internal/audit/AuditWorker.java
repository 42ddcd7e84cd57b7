// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.AuditedStore;
import dev.fanout.ChildSpec;
import dev.fanout.StoreUnavailableException;
import dev.fanout.internal.runtime.LeaseGuard;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.internal.runtime.Worker;
import dev.fanout.internal.store.FencedException;
import dev.fanout.internal.store.Inclusions;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Lease;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.UpstreamChain;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs one audit under its lease. It follows the child's attachment, starts passes, and writes the checkpoints. It holds no
 * connection between two statements, and takes no part in outage tracking: it stores its own failures.
 *
 * @param <T> the store's transaction handle
 */
public final class AuditWorker<T> implements Worker {

    private static final SanitizingLogger LOG = SanitizingLogger.of(AuditWorker.class);

    private final Lease lease;
    private final LeaseGuard leaseGuard;
    private final EngineConfig<T> config;
    private final ChildRegistry<T> registry;
    private final AuditContext context;
    private final AuditDefinition audit;
    private final AuditRun.Task opening = new AuditRun.Task();

    private @Nullable AuditState current;
    private @Nullable AuditRun run;
    private @Nullable Target target;
    private long syncAt;
    private boolean failing;

    /**
     * Creates the worker of a declared audit.
     *
     * @param layout supplies the layout as of the node's last survey
     * @param interceptors wraps a child's projection as for a delivery
     */
    public AuditWorker(
            AuditDefinition audit,
            Lease lease,
            LeaseGuard leaseGuard,
            Storage<T> store,
            EngineConfig<T> config,
            ChildRegistry<T> registry,
            Supplier<Layout> layout,
            UnaryOperator<ChildSpec<T>> interceptors) {
        this.audit = audit;
        this.lease = lease;
        this.leaseGuard = leaseGuard;
        this.config = config;
        this.registry = registry;
        this.context = new AuditContext(
                audit,
                store,
                store.audits(),
                config,
                new ProjectionCaller<>(
                        store, config, name -> registry.find(name).orElseThrow(), interceptors),
                layout,
                () -> leaseGuard.mayCall(lease),
                store.platform().nanoTime());
    }

    @Override
    public String name() {
        return lease.resource();
    }

    @Override
    public NextStep step() {
        try {
            if (leaseGuard.mayCall(lease)) {
                return new NextStep(Math.max(0, work() - context.now()), true);
            }
        } catch (FencedException fenced) {
            leaseGuard.lost(lease);
        } catch (RuntimeException failure) {
            // The status shows an audit that cannot write its checkpoints as stopped.
            if (!(failure instanceof StoreUnavailableException) && !failing) {
                failing = true;
                LOG.warn("audit={} cannot store its state", audit.name(), failure);
            }
            current = null;
        }
        return NextStep.idleFor(config.settings().reconcileInterval());
    }

    /** Saves the progress for the next owner. Without it, that owner repeats a few pages. */
    @Override
    public void finish() {
        AuditState last = current;
        current = null;
        try {
            if (last != null && leaseGuard.holds(lease)) {
                last.sync();
            }
        } catch (RuntimeException failure) {
            LOG.debug("audit={} could not store its last checkpoint", audit.name(), failure);
        }
    }

    private long work() {
        if (current == null || current.isRemoved()) {
            current = new AuditState(context, lease);
            run = null;
            syncAt = 0;
        }
        AuditState state = current;
        Layout layout = context.layout().get();
        Attachment child = audit.child() == null
                ? null
                : Target.auditable(layout, audit.name()).orElse(null);
        boolean waiting = audit.child() != null && child == null;
        long next = Long.MAX_VALUE;
        if (waiting) {
            run = null;
        } else {
            follow(state, child, layout);
            next = run == null ? next : run.step();
        }
        String error = run != null ? run.error() : opening.error();
        state.condition(waiting, waiting ? null : error);
        if (context.now() >= syncAt || state.hasUnsavedFindings()) {
            state.sync();
            syncAt = context.now() + audit.tick();
            failing = false;
            if (run != null && state.isPassDue(state.progress().epoch())) {
                return 0;
            }
        }
        return Math.min(next, syncAt);
    }

    /** Starts a pass if one is due, and opens the store that the child writes now. */
    private void follow(AuditState state, @Nullable Attachment child, Layout layout) {
        if (child != null && run != null && !isCurrent(child, layout)) {
            run = null;
        }
        String epoch = child == null ? "" : Target.epoch(child);
        // A position has a meaning only for the kind of listing that returned it.
        epoch += audit.source() == null ? "" : "/source";
        if (state.isPassDue(epoch)) {
            state.startPass(epoch);
            state.sync();
            if (run != null) {
                run.restartPass();
            }
            if (child != null) {
                child.formerNames().stream()
                        .filter(former -> !config.shadowAudits().containsKey(former))
                        .forEach(context.records()::remove);
            }
        }
        if (run == null) {
            opening.run(context, () -> {
                target = child == null
                        ? null
                        : Target.of(child, layout, Inclusions.sources(context.store()), config, registry);
                AuditedStore store = child == null
                        ? audit.store()
                        : context.call(
                                "AuditedStore.generation", () -> audit.store().generation(child.generation()));
                run = new AuditRun(context, state, store, target);
                return 0L;
            });
        }
    }

    private boolean isCurrent(Attachment child, Layout layout) {
        return target != null
                && Target.epoch(target.child()).equals(Target.epoch(child))
                && target.scope()
                        .upstream()
                        .equals(UpstreamChain.upstream(layout, child).stream()
                                .map(Attachment::no)
                                .toList());
    }
}
