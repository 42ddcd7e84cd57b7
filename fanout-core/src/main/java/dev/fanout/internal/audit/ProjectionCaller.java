// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.audit;

import dev.fanout.ChildSpec;
import dev.fanout.Event;
import dev.fanout.Outcome;
import dev.fanout.internal.call.DeliveryScope;
import dev.fanout.internal.call.HandlerCall;
import dev.fanout.internal.runtime.ContextCalls;
import dev.fanout.internal.runtime.FailureText;
import dev.fanout.internal.store.AuditRecords.EntityState;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.LazyGenerationProjection;
import java.io.Flushable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Calls a child's projection for a repair, with the interceptors and the tenant's context of a delivery. */
record ProjectionCaller<T>(
        Storage<T> store,
        EngineConfig<T> config,
        Function<String, ChildSpec<T>> children,
        UnaryOperator<ChildSpec<T>> interceptors) {

    /** Makes the store roll back a dry run. */
    private static final class Rollback extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    AuditedTable.Redelivery redelivery(Target target, EntityState entity, Event event, boolean expectedFromEvent) {
        ChildSpec<T> child = LazyGenerationProjection.of(
                children.apply(target.child().child()), target.child().generation());
        return new Call<>(this, child, target.child().no(), entity, event.asReplayed(), expectedFromEvent);
    }

    private record Call<T>(
            ProjectionCaller<T> caller,
            ChildSpec<T> child,
            int attachment,
            EntityState entity,
            Event event,
            boolean isExpectedFromEvent)
            implements AuditedTable.Redelivery {

        @Override
        public boolean hasWholeState() {
            return isExpectedFromEvent || child.isLatestOnly();
        }

        @Override
        public boolean isTransactional() {
            return child.transactional() != null;
        }

        @Override
        public boolean hasWritten(String revision) {
            return caller.store.audits().isWrittenByDelivery(attachment, entity, revision);
        }

        @Override
        public void claimWrites() {
            caller.store.audits().extendDelivery(attachment, entity);
        }

        @Override
        public void dryRun(AuditedTable.DryRun work) throws Exception {
            LazyGenerationProjection.openTables(child);
            try {
                inTenantContext(() -> {
                    // This is the store's transaction for a projection without a checkpoint. Frameworks can join it.
                    caller.store.lifecycle().resetProjection(tx -> {
                        work.in(tx);
                        throw new Rollback();
                    });
                    return true;
                });
            } catch (Rollback expected) {
                // The work has succeeded.
            }
        }

        @Override
        public boolean exclusively(Callable<Boolean> work) throws Exception {
            return caller.store.audits().whileUnchanged(entity, caller.config.longestTimeout(Stream.of(child)), work);
        }

        @Override
        public Optional<String> deliver(@Nullable Object tx) throws InterruptedException {
            try {
                List<Outcome> outcomes = DeliveryScope.call(
                        () -> Optional.of(event),
                        null,
                        (repaired, stored) -> {},
                        () -> DeliveryScope.Sending.ALL,
                        () -> HandlerCall.deliver(List.of(event), null, () -> {}, () -> apply(tx)));
                Outcome outcome = outcomes.isEmpty() ? null : outcomes.getFirst();
                if (outcome instanceof Outcome.Failed failed) {
                    return Optional.of(FailureText.summary(failed.cause()));
                }
                return outcome == null || !outcome.acknowledged() ? Optional.of("not acknowledged") : Optional.empty();
            } catch (InterruptedException timeout) {
                throw timeout;
            } catch (Exception | AssertionError failure) {
                return Optional.of(FailureText.summary(failure));
            }
        }

        @SuppressWarnings("unchecked") // the handle comes from dryRun
        private List<Outcome> apply(@Nullable Object tx) throws Exception {
            ChildSpec<T> intercepted = caller.interceptors.apply(child);
            if (tx == null) {
                return inTenantContext(
                        () -> Objects.requireNonNull(intercepted.projection()).apply(List.of(event)));
            }
            List<Outcome> outcomes =
                    Objects.requireNonNull(intercepted.transactional()).apply(List.of(event), (T) tx);
            if (tx instanceof Flushable buffered) {
                buffered.flush();
            }
            return outcomes;
        }

        private <R> R inTenantContext(Callable<R> code) throws Exception {
            return ContextCalls.callFor(
                    caller.config.deliveryContext(child.name()), event.entity().tenant(), code);
        }
    }
}
