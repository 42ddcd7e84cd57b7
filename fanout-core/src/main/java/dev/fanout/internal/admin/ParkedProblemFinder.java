// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.admin;

import static dev.fanout.internal.admin.ProblemText.count;
import static dev.fanout.internal.runtime.FailureText.statusLine;

import dev.fanout.ParkedEntity;
import dev.fanout.Status;
import dev.fanout.Status.Problem;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.problem.ProblemKind;
import dev.fanout.internal.store.AttemptLimit;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Leases.Survey;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Parked.Waiting;
import dev.fanout.internal.store.Storage;
import dev.fanout.internal.topology.StrictOrderValidator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds a child's parked events, and a strict order that they or a repartition break. */
final class ParkedProblemFinder {

    /** The number of children for which the cause of a parked entity is read. Each costs a query. */
    private static final int MAX_CAUSE_QUERIES = 10;

    private final Storage<?> store;
    private final Survey survey;
    private int causeQueries;
    private @Nullable List<Waiting> waiting;
    private @Nullable Map<Integer, AttemptLimit> limits;

    ParkedProblemFinder(Storage<?> store, Survey survey) {
        this.store = store;
        this.survey = survey;
    }

    Optional<Problem> orderNotStrict(ChildStatus child) {
        if (!child.isStrict() || child.attachment().isCopy()) {
            return Optional.empty();
        }
        String name = child.name();
        String summary = name + " does not get the strict order that it declares";
        String rebuild = ". Then run `fanout rebuild " + name + "`.";
        return StrictOrderValidator.spreadStream(survey.layout(), child.attachment())
                .map(stream -> ProblemKind.ORDER_NOT_STRICT.problem(
                        name,
                        summary,
                        "stream " + stream.name() + " has "
                                + stream.currentSet().size() + " partitions by entity",
                        "Run `fanout repartition " + stream.name() + " 1`" + rebuild))
                .or(() -> child.sum(Status.Child::parked) == 0
                        ? Optional.empty()
                        : Optional.of(ProblemKind.ORDER_NOT_STRICT.problem(
                                name,
                                summary,
                                "other entities pass those that were parked without the option",
                                "Requeue the events that `fanout parked list " + name + "` shows" + rebuild)));
    }

    Optional<Problem> parked(ChildStatus child) {
        long parked = child.sum(Status.Child::parked);
        if (parked == 0) {
            return Optional.empty();
        }
        String name = child.name();
        String cause = "the causes are listed with the parked entities";
        boolean needsOperator = true;
        if (causeQueries++ < MAX_CAUSE_QUERIES) {
            List<ParkedEntity> oldest = ParkedPages.oldest(store.parked(), child.attachment(), 1, false);
            if (!oldest.isEmpty()) {
                cause = statusLine(oldest.getFirst().cause());
            } else {
                cause = "the events are being requeued or discarded";
                needsOperator = false;
            }
        }
        String summary = name + " has " + count(parked, "parked event");
        String remedy = "Run `fanout parked list " + name + "`. Fix the cause and requeue.";
        AttemptLimit limit = limitOf(child.attachment());
        if ((limit != null || causeQueries <= MAX_CAUSE_QUERIES)
                && needsOperator
                && waitingForRetry(child.attachment()) == null) {
            needsOperator = staysParked(child.attachment());
        }
        Waiting retried = waitingForRetry(child.attachment());
        if (retried != null && retried.others() == 0) {
            needsOperator = false;
            summary += ", waiting for an automatic retry";
            remedy = "Restore what the handler depends on, or deploy a fix."
                    + (limit != null ? "" : " The retries are automatic for three days, so no requeue is needed.");
        } else if (retried != null) {
            String others = Math.max(retried.automatic(), retried.others()) < Parked.MAX_COUNTED
                    ? retried.others() + " of " + (retried.automatic() + retried.others()) + " entities"
                    : entities(retried.others());
            summary += ", and " + others + (retried.others() == 1 ? " needs" : " need") + " an operator";
            // The oldest entity may be one that is retried.
            cause = statusLine(Objects.requireNonNullElse(retried.otherCause(), cause));
            remedy += " The other entities are retried automatically.";
        }
        if (limit != null) {
            remedy += " After " + count(limit.calls(), "counted failure") + " (maxAttempts), "
                    + (limit.hasFallback()
                            ? "an event goes to the fallback, and a retry or requeue then runs only the fallback."
                            : "an event stays parked, and each requeue allows one more call.");
        }
        return Optional.of(ProblemKind.PARKED_EVENTS.problem(needsOperator, name, summary, cause, remedy));
    }

    /** Describes a count that ends at {@link Parked#MAX_COUNTED}. */
    static String entities(long count) {
        return count == 1 ? "1 entity" : (count < Parked.MAX_COUNTED ? "" : "at least ") + count + " entities";
    }

    /**
     * Counts the waiting entities again, and returns whether the same entity was the oldest before and after that. A retry
     * or a fallback can release an entity within milliseconds, so the first count may lack it only because it had left.
     */
    private boolean staysParked(Attachment attachment) {
        List<ParkedEntity> oldest = ParkedPages.oldest(store.parked(), attachment, 1, false);
        waiting = null;
        return waitingForRetry(attachment) != null
                || ParkedPages.oldest(store.parked(), attachment, 1, false).stream()
                        .anyMatch(after -> oldest.stream()
                                .anyMatch(before ->
                                        before.entity().equals(after.entity()) && before.version() == after.version()));
    }

    /** Reads the stored limit, because this process may not declare the child. */
    private @Nullable AttemptLimit limitOf(Attachment attachment) {
        if (limits == null) {
            limits = store.eventAttempts().limits();
        }
        return limits.get(attachment.no());
    }

    private @Nullable Waiting waitingForRetry(Attachment attachment) {
        if (waiting == null) {
            waiting = store.parked().waiting(FailurePolicy.TRANSIENT_SCHEDULE.size(), FailurePolicy.STALE_AFTER);
        }
        return waiting.stream()
                .filter(one -> one.attachment() == attachment.no())
                .findAny()
                .orElse(null);
    }
}
