// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.delivery;

import dev.fanout.Status.Problem;
import dev.fanout.internal.runtime.NextStep;
import dev.fanout.internal.runtime.SanitizingLogger;
import dev.fanout.spi.Appends.EntityAppend;
import dev.fanout.spi.Store;
import dev.fanout.spi.internal.DeliveryScope;
import dev.fanout.spi.internal.ProblemKind;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reports the first event that a partition's projection appends for a replayed event, because other children receive
 * it as new. The report follows the delivery's transaction, so it needs no second connection and cannot fail a call.
 */
public final class ReplayAppendDetector implements BatchDelivery {

    private static final SanitizingLogger LOG = SanitizingLogger.of(ReplayAppendDetector.class);

    /** The tenant of the events that fanout appends when a handler awaits documents. */
    private static final String DOCUMENTS_TENANT = "fanout.documents";

    /** Spans the commit and its callbacks, unlike {@link DeliveryScope}. */
    private static final ThreadLocal<@Nullable Replay> CURRENT = new ThreadLocal<>();

    private record Replay(boolean wholeBatch, AtomicReference<@Nullable String> appendedType) {}

    private final BatchDelivery delivery;
    private final String child;
    private final Store<?> store;
    private final AtomicBoolean detected = new AtomicBoolean();
    private final AtomicReference<@Nullable Problem> unreported = new AtomicReference<>();

    public ReplayAppendDetector(BatchDelivery delivery, String child, Store<?> store) {
        this.delivery = delivery;
        this.child = child;
        this.store = store;
    }

    /** Records an append of the calling thread that repeats no idempotency key. */
    public static void appended(EntityAppend append) {
        Replay replay = CURRENT.get();
        if (replay != null
                && (replay.wholeBatch || DeliveryScope.isReplay())
                && !append.events().get(0).routes().isEmpty()
                && !append.entity().tenant().equals(DOCUMENTS_TENANT)) {
            replay.appendedType.compareAndSet(null, append.events().get(0).type());
        }
    }

    @Override
    public DeliveryResult deliver(Batch batch) throws Exception {
        long replayed =
                batch.records().stream().filter(each -> each.event().replayed()).count();
        if (replayed == 0 || detected.get()) {
            return delivery.deliver(batch);
        }
        Replay replay = new Replay(replayed == batch.records().size(), new AtomicReference<>());
        boolean rolledBack = false;
        CURRENT.set(replay);
        try {
            DeliveryResult result = delivery.deliver(batch);
            rolledBack = delivery instanceof TransactionalDelivery
                    && (result.failure() != null || result.outcomes().isEmpty());
            return result;
        } finally {
            CURRENT.remove();
            String type = replay.appendedType.get();
            if (type != null && !rolledBack && !detected.getAndSet(true)) {
                warn(type);
            }
        }
    }

    private void warn(String type) {
        Problem problem = ProblemKind.REPLAY_APPENDED.problem(
                child,
                "the child appended '" + type + "' for a replayed event. Other children receive such events as new,"
                        + " and may repeat emails or payments",
                "If that is not intended, cancel a running rebuild. Skip the append when event.replayed() is true, or give it"
                        + " an idempotency key, which protects only events that were first appended with it. Check the"
                        + " receivers for duplicates, then run `fanout resolve replay_appended " + child + "`.");
        LOG.warn("child={} {}. {}", child, problem.cause(), problem.remedy());
        unreported.set(problem);
        report();
    }

    private void report() {
        Problem problem = unreported.getAndSet(null);
        if (problem != null) {
            try {
                store.distances().report(problem, ProblemKind.UNTIL_RESOLVED);
            } catch (RuntimeException failure) {
                unreported.set(problem);
                LOG.debug("child={} storing replay_appended failed, and is retried at the next step", child, failure);
            }
        }
    }

    @Override
    public NextStep runBackgroundWork() throws Exception {
        report();
        return delivery.runBackgroundWork();
    }

    @Override
    public void beforeCheckpoint() {
        delivery.beforeCheckpoint();
    }
}
