// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation.broken;

import dev.fanout.testkit.simulation.CompetingConsumersPhase;
import dev.fanout.testkit.simulation.Fault;
import dev.fanout.testkit.simulation.InstanceFlowPhase;
import dev.fanout.testkit.simulation.Invariant;
import dev.fanout.testkit.simulation.OneAttemptLimitPhase;
import dev.fanout.testkit.simulation.OneClaimAheadPhase;
import dev.fanout.testkit.simulation.OneFlowPhase;
import dev.fanout.testkit.simulation.OneJoinPhase;
import dev.fanout.testkit.simulation.OneListRun;
import dev.fanout.testkit.simulation.OneSchedulePhase;
import dev.fanout.testkit.simulation.OneSlowHandlerPhase;
import dev.fanout.testkit.simulation.OneWideningPhase;
import dev.fanout.testkit.simulation.Options;
import dev.fanout.testkit.simulation.RandomDeploys;
import dev.fanout.testkit.simulation.Use;
import org.jspecify.annotations.Nullable;

/**
 * Mutants that each remove the safeguard of one central invariant by replacing a piece of source text. Where the store
 * enforces the invariant, the mutant changes the memory store, which stands in for PostgreSQL.
 *
 * <p>Keep this list short, because refactoring the quoted text breaks it. A fixed bug gets a scripted test instead.
 */
enum BrokenEngine {
    OUTBOX_GAP_ABANDONED(
            "the relay abandons a missing outbox id while its transaction still runs",
            "dev.fanout.internal.relay.FrontierTracker",
            "!ended || ",
            ""),

    OUTCOME_IGNORED(
            "events are acknowledged whatever the projection returned",
            "dev.fanout.internal.delivery.ExternalDelivery",
            "return result;",
            "return BatchDelivery.forward().deliver(batch);"),

    CURSOR_PASSES_PENDING(
            "the cursor passes a record that is not settled",
            "dev.fanout.internal.dispatch.CheckpointContent",
            "range == null ? added.containing(position) : range;",
            "range == null ? added.containing(Math.min(position + 1, added.nextStart(position - 1))) : range;"),

    GATE_OFF_BY_ONE(
            "the last applied version passes the gate again",
            "dev.fanout.internal.dispatch.Window",
            "version <= entity.version &&",
            "version < entity.version &&"),

    PARKED_OVERTAKEN(
            "a later event of a parked entity is delivered",
            "dev.fanout.internal.dispatch.Window",
            "= gate.parked() &&",
            "= false &&"),

    UNREAD_RECORDS_EXPIRE(
            "retention removes the unread records of every child",
            "dev.fanout.internal.engine.Housekeeping",
            "child.dropsBehind()",
            "true"),

    RETRY_OVERTAKES(
            "a suspect passes the events that were rolled back with it",
            "dev.fanout.internal.dispatch.Dispatcher",
            "boolean isKnown = !result.failedAsWhole()",
            "slot.order = -1; boolean isKnown = !result.failedAsWhole()",
            Use.APPEND_ORDER),

    REPLAY_BY_ENTITY(
            "a rebuild replays entity by entity",
            "dev.fanout.internal.rebuild.RebuildPlanner",
            "Optional.of(store.orderedHistory())",
            "Optional.empty()",
            Use.APPEND_ORDER),

    STRICT_ORDER_IGNORED(
            "other entities pass a failing event despite a strict order",
            "dev.fanout.internal.failure.FailurePolicy",
            "child.isStrictOrder()",
            "false",
            Use.APPEND_ORDER),

    OUTAGE_NOT_HELD(
            "other entities pass an event of a joining child while its database fails",
            "dev.fanout.internal.dispatch.HoldPolicy",
            "ofDatabase ? Hold.OUTAGE : Hold.JOIN",
            "ofDatabase ? Hold.NONE : Hold.JOIN",
            Use.APPEND_ORDER),

    POISON_NOT_HELD(
            "other entities pass a poison event of a joining child",
            "dev.fanout.internal.dispatch.HoldPolicy",
            "ofDatabase ? Hold.OUTAGE : Hold.JOIN",
            "ofDatabase ? Hold.OUTAGE : Hold.NONE",
            Use.APPEND_ORDER),

    TENANT_NOT_HELD(
            "a tenant's events pass its poison event in an inferred join",
            "dev.fanout.internal.dispatch.HoldPolicy",
            "return Hold.TENANT;",
            "return Hold.NONE;",
            Use.APPEND_ORDER),

    BROKEN_ORDER_FORGOTTEN(
            "an event passes a failed one of another entity type without a warning",
            "dev.fanout.internal.cursor.OrderMonitor",
            "return warning;",
            "return null;",
            Use.APPEND_ORDER),

    STATEMENT_TIMEOUT_NOT_HELD(
            "other entities pass an event of a joining child whose statement has reached the timeout",
            "dev.fanout.internal.dispatch.HoldPolicy",
            "policy.isPermanent(failure)",
            "policy.isPermanent(failure) || (failure instanceof Outcome.Failed failed"
                    + " && failed.cause() instanceof dev.fanout.HandlerTimeoutException)",
            Use.APPEND_ORDER),

    TENANTS_PASS_CATALOGUE(
            "tenants of a joining child take turns although they share the default tenant's entities",
            "dev.fanout.internal.dispatch.EntityTypes",
            "hasDefaultTenant && hasOtherTenant",
            "false",
            Use.APPEND_ORDER),

    SKIPPED_TYPE_IGNORED(
            "tenants take turns although the reader has skipped an event of a second entity type",
            "dev.fanout.internal.cursor.PageAdmission",
            "window.typesExpected().add(record);",
            "",
            Use.APPEND_ORDER),

    PARKED_TYPE_FORGOTTEN(
            "a new owner ignores parked events if the child's filter suggests one entity type",
            "dev.fanout.internal.cursor.OrderMonitor",
            "kind.joins(true)",
            "kind.joins(false)",
            Use.APPEND_ORDER),

    PRUNED_TYPES_IGNORED(
            "a child that gains a type is not reported if all events of that type were pruned",
            "dev.fanout.internal.rebuild.GainChecker",
            "List<String> pruned = prunedTypes(layout);",
            "List<String> pruned = List.of();",
            Use.FILTER_ROLLOUTS),
    GAINED_SOURCE_IGNORED(
            "the check for missed events ignores an added source",
            "dev.fanout.internal.rebuild.GainChecker",
            "newlyRouted || !received.test(type)",
            "!received.test(type)",
            Use.FILTER_ROLLOUTS),

    INCLUSION_NOT_FENCED(
            "a relay that does not know of an inclusion keeps its lane",
            "dev.fanout.testkit.memory.MemoryInclusions",
            "database.leases.free(",
            "String.valueOf(",
            Use.APPEND_ORDER),

    BOUNDARY_IGNORED(
            "a backfill leaves an entity to a log that lacks its later versions",
            "dev.fanout.testkit.memory.MemoryInclusions",
            "row.event().seq() <= boundary",
            "false",
            Use.APPEND_ORDER),

    GATES_DROPPED(
            "a checkpoint stores only the gate of its last event",
            "dev.fanout.internal.dispatch.CheckpointContent",
            "gates.merge(",
            "gates.clear(); gates.merge("),

    BARRIER_IGNORED(
            "a child reads the new partitions before it has finished the sealed ones",
            "dev.fanout.internal.engine.LocalCursors",
            "if (child.isWaiting())",
            "if (child.isWaiting() && child.partition().partition() == child.reading().end())",
            Use.REPARTITIONS),

    USED_PERMITS_RETURNED(
            "a process gets its used permits back",
            "dev.fanout.internal.ratelimit.TokenBucket",
            "add(taken - used)",
            "add(taken)",
            Use.RATE_LIMITS),
    STALENESS_IGNORES_UPSTREAM(
            "a subscription's staleness leaves out the events that are not yet published",
            "dev.fanout.internal.subscription.StreamReader",
            "watermark.get()",
            "begun",
            Use.SUBSCRIPTIONS),
    NO_FENCE(
            "the store accepts a write with a stale lease token",
            "dev.fanout.testkit.memory.LeaseTable",
            "if (!isOwned(lease))",
            "if (false)"),

    GATE_COMMIT_NOT_FENCED(
            "the store accepts a transaction per event with a stale lease token",
            "dev.fanout.testkit.memory.MemoryCursors",
            "database.leases.fence(",
            "if (!GateCommits.isGateCommit(advance)) database.leases.fence(",
            Invariant.FENCE),
    GATES_NOT_CONFIRMED(
            "the cursor passes an event whose transaction a crash has undone",
            "dev.fanout.testkit.memory.MemoryCursors",
            "require(hasReached(advance, entity, version))",
            "{}"),
    TAIL_IGNORED(
            "a child that is attached at the tail starts at the beginning",
            "dev.fanout.testkit.memory.CursorTable",
            "new Cursor(0, position, Counts.NONE)",
            "new Cursor(0, 0, Counts.NONE)"),

    DELAY_TOO_SHORT(
            "a record is delivered a millisecond before it is due",
            "dev.fanout.internal.log.PartitionReader",
            "limit, bytes, delay);",
            "limit, bytes, delay.minusMillis(1));"),

    TIMER_OUTLIVES_DELETION(
            "a timer of a deleted entity fires after its id was reopened",
            "dev.fanout.testkit.memory.MemoryTimers",
            " || deletedSince",
            "",
            Use.TIMERS),
    DELAY_SHORTENED_EARLY(
            "a release shortens a delay while a live node declares the longer one",
            "dev.fanout.internal.cluster.DelayRollout",
            "if (proposals.contains(Optional.<Duration>empty()))",
            "if (false)",
            Use.DELAY_ROLLOUTS),

    WIDER_FILTER_IGNORED(
            "a node passes an event that the filter of another live node accepts",
            "dev.fanout.internal.cluster.FilterRollout",
            "leaveTo(other, type);",
            "if (type != null) return true;",
            Use.FILTER_ROLLOUTS),

    ROLLED_BACK_FILTER_IGNORED(
            "a node passes an event that only the filter of a rolled-back release accepts",
            "dev.fanout.internal.cluster.FilterRollout",
            "throw new AwaitedEventException(type, own.fingerprint());",
            "return true;",
            Use.FILTER_ROLLOUTS),

    LOSS_UNCOUNTED(
            "records that were removed before their delivery are not counted as lost",
            "dev.fanout.internal.dispatch.Window",
            "to - from - kept));",
            "0));"),

    REJECTION_RETRIED(
            "a schedule retries an event that the projection rejected on its redelivery",
            "dev.fanout.internal.cursor.EntityParking",
            "!policy.isPermanent(failure),",
            "culprit.isRedelivery() || !policy.isPermanent(failure),",
            Use.RETRY_SCHEDULES),
    NETWORK_ERROR_NOT_RETRIED(
            "an entity that is parked for a network error waits for an operator",
            "dev.fanout.internal.cursor.EntityParking",
            "policy.isRetriedAutomatically(failure),",
            "false,",
            Use.RETRY_SCHEDULES),
    ATTEMPTS_FORGOTTEN_AT_TAKEOVER(
            "a partition's new owner forgets how often an event has failed",
            "dev.fanout.internal.cursor.StoredAttempts",
            "return entities.isEmpty() ?",
            "return entities.isEmpty() || !hasParked ?"),
    ITEM_FAILURE_HIDDEN(
            "a consumer does not store a failure that it does not count",
            "dev.fanout.internal.consumer.OutcomeRecorder",
            "Holding.retry(delay, cause);",
            "Holding.retry(delay, null);"),
    EXHAUSTED_ITEM_OVERTAKEN(
            "a queue delivers an entity's later event although the retries of an earlier one have ended",
            "dev.fanout.testkit.memory.ClaimTable",
            "entry.itemState() != ItemState.DEAD || holdsEntity(entry)",
            "entry.itemState() != ItemState.DEAD",
            Use.QUEUES),
    RETRIED_ITEM_OVERTAKEN(
            "a queue delivers an entity's later event while an earlier one is in retry backoff",
            "dev.fanout.testkit.memory.ClaimTable",
            "putBehind(instanceNo, now);",
            "",
            Use.QUEUES),
    ITEM_IN_FLIGHT_OVERTAKEN(
            "the claim of a named instance takes an entity's later event while an earlier one is in flight",
            "dev.fanout.testkit.memory.ClaimTable",
            "!busy.contains(one.entityNo())",
            "true",
            Use.QUEUES),

    NEWEST_EVENT_PRUNED(
            "the policy latest prunes an event that nothing supersedes",
            "dev.fanout.testkit.memory.PolicyPruning",
            "inPrefix = rule.latest().isEmpty();",
            "inPrefix = true;",
            Use.HISTORY_POLICIES),

    TOMBSTONE_FILTERED(
            "a filter keeps an erasure's tombstone from a child that holds the entity",
            "dev.fanout.internal.delivery.ChildFilterRunner",
            "tombstoneRouter.bypassesFilter(record, filter)",
            "false",
            Use.ERASURES),

    CHANGES_RESOLVED_WITHOUT_LEASE(
            "a node resolves changes of documents after its lease has expired",
            "dev.fanout.internal.cursor.PeriodicWorker",
            "partition.isHeld()",
            "true",
            Use.DOCUMENT_CHANGES),

    REBUILD_AHEAD_OF_CURSOR(
            "a rebuild replays events that the cursor has yet to deliver",
            "dev.fanout.internal.rebuild.EntityOrderSource",
            "!backfillCutoff.has(record)",
            "true",
            Use.REBUILDS),

    CALL_AFTER_SHUTDOWN(
            "a worker starts further calls while its node closes",
            "dev.fanout.internal.cluster.Reconciler",
            "!draining && !mine.workerRunner.isStopping()",
            "(draining || !mine.workerRunner.isStopping())",
            Invariant.LATE_CALLS),

    CALL_AFTER_PAUSE(
            "a worker starts further calls although its child is paused",
            "dev.fanout.internal.cluster.Reconciler",
            "!mine.workerRunner.isStopping() && holds(mine, lease)",
            "(mine.over || (!mine.workerRunner.isStopping() && holds(mine, lease)))",
            Invariant.LATE_CALLS),

    CALL_WITHOUT_LEASE(
            "a worker starts further calls after its lease has expired",
            "dev.fanout.internal.cluster.Reconciler",
            "isStopping() && holds(mine, lease)",
            "isStopping()",
            Invariant.LATE_CALLS),

    CHECKPOINT_POSTPONED(
            "a worker delivers its whole batch before a checkpoint, however long that takes",
            "dev.fanout.internal.delivery.TimeSlice",
            "platform.nanoTime() - begun < length",
            "true",
            Invariant.REPEATS),

    TIMEOUT_SPANS_CALLS(
            "the handler timeout includes the time of earlier calls",
            "dev.fanout.internal.runtime.CallWatchdog",
            "startNanos = clock.getAsLong();",
            "startNanos = timer == null ? clock.getAsLong() : startNanos;",
            Invariant.HANDLER_TIMEOUT),

    TIMEOUT_IGNORED(
            "a call that exceeds the handler timeout is not interrupted",
            "dev.fanout.internal.runtime.CallWatchdog",
            "CallThread.interruptCall(thread);",
            "",
            Invariant.HANDLER_TIMEOUT),

    GIVEN_UP_CALL_ACKNOWLEDGED(
            "a call that returns normally at the interrupt is acknowledged",
            "dev.fanout.internal.runtime.CallWatchdog",
            "gaveUp = CallThread.endCall(interrupted);",
            "CallThread.endCall(interrupted);",
            Invariant.CONVERGENCE),

    SKIPPED_RECORD_OVERTAKEN(
            "an event is admitted although an earlier one of its entity was skipped",
            "dev.fanout.internal.cursor.PageAdmission",
            "if (skipped.skipIfCovered(record))",
            "if (skipped.skipIfCovered(record) && mode == Mode.NONE)"),

    THREADS_WAIT_FOR_SLOWEST(
            "threads start only after all calls have ended",
            "dev.fanout.internal.cursor.CallRunner",
            "if (count > 0) {",
            "if (count > 0 && activeThreads.get() == 0) {",
            "NO_IDLE_THREAD"),

    RETRIES_TAKE_ALL_THREADS(
            "retries have priority on every thread",
            "dev.fanout.internal.failure.CallBudget",
            "runningRetries < reserved && !coolingDown",
            "!coolingDown",
            "ISOLATION"),

    RETRIES_NEVER_REST(
            "retries have priority on the only thread",
            "dev.fanout.internal.failure.CallBudget",
            "&& !coolingDown)",
            ")",
            "ISOLATION"),

    NO_CIRCUIT_BREAKER(
            "calls do not slow down while nothing succeeds",
            "dev.fanout.internal.failure.CallBudget",
            "!paused || failures <= free",
            "true",
            "BACKOFF"),

    NO_SLOW_START(
            "retries that succeed stay on a quarter of the threads",
            "dev.fanout.internal.failure.CallBudget",
            "retryTokens + 2 * entities",
            "0",
            "RECOVERY"),

    PARKED_ENTITIES_WAIT(
            "parked entities wait for their schedule after an outage has ended",
            "dev.fanout.internal.engine.RetryScheduleWorker",
            "recovery.takeSchedule(now)",
            "List.of()",
            "RECOVERY"),

    BACKOFFS_OUTLAST_OUTAGE(
            "failing entities wait for their backoff after an outage has ended",
            "dev.fanout.internal.failure.RetryTracker",
            "hasRecovered ? state",
            "false ? state",
            "RECOVERY"),

    FAILED_BATCH_NOT_SPLIT(
            "a batch that has failed as a whole is repeated at its size, so that no event is blamed",
            "dev.fanout.internal.dispatch.CallSizePolicy",
            "undone ? 1 : events / 2",
            "undone ? events : events / 2",
            "BOUNDED_FATE"),

    AUTOMATIC_RETRY_IS_ERROR(
            "the status lists an event that waits for an automatic retry as an error",
            "dev.fanout.internal.admin.ParkedProblemFinder",
            "problem(needsOperator, ",
            "problem(true, ",
            "TRUE_STATUS"),

    ITEM_RETRIES_UNBOUNDED(
            "a consumer gives retries any thread, although healthy items wait",
            "dev.fanout.internal.consumer.ItemDispatcher",
            "budget.next(hasFirstAttempt, true, platform.nanoTime()) != Turn.RETRY",
            "false",
            "ISOLATION"),
    ITEM_BACKOFF_IGNORED(
            "a consumer keeps claiming at full speed while nothing succeeds",
            "dev.fanout.internal.consumer.ConsumerWorker",
            "long pause = itemDispatcher.turnIn(Turn.FIRST_ATTEMPT);",
            "long pause = 0;",
            "BACKOFF"),
    FAILED_ITEM_ACKNOWLEDGED(
            "a consumer acknowledges a failed item with its next claim",
            "dev.fanout.internal.consumer.OutcomeRecorder",
            "one.outcome().acknowledged() && one.item().attempt() == 1",
            "one.item().attempt() == 1",
            "RECOVERY"),
    ITEM_RECOVERY_IGNORED(
            "a consumer's items wait for their schedule although their target is back",
            "dev.fanout.internal.consumer.RetryClaimer",
            "earlyRetryTokens + 2",
            "0",
            "RECOVERY"),
    DEFERRAL_RESTS_INSTANCE(
            "a deferral rests an instance although its queue does not back off by instance",
            "dev.fanout.internal.consumer.LastCalls",
            "deferral && judge.backsOffByInstance()",
            "deferral",
            "NEEDLESS_WAIT"),
    LONG_JOBS_COUNT_AS_FAILING(
            "one timeout makes an instance's running jobs count toward the cap on failing calls",
            "dev.fanout.internal.consumer.Bulkhead",
            " && mayCountAsFailing",
            "",
            "NEEDLESS_WAIT"),
    OUTAGE_FROM_OWN_CALLS(
            "a consumer reports an outage without asking the store for the successes of other processes",
            "dev.fanout.internal.consumer.OutageProber",
            "List<Failing> marked = itemClaimer.failing();",
            "if (!lastCalls.servesSeveral()) { return Long.MAX_VALUE; } List<Failing> marked = itemClaimer.failing();",
            "_OUTAGE"),
    LIST_BLAMES_FIRST_EVENT(
            "the failure of a list counts as that of its first event",
            "dev.fanout.internal.delivery.EventLoop",
            "(outcomes, suspects > 0)",
            "(outcomes, false)",
            Invariant.LISTS),
    LIST_TOO_LONG(
            "a list gets one event more than its handler allows",
            "dev.fanout.internal.delivery.EventLoop",
            "first, to - from,",
            "first, to - from - 1,",
            Invariant.LISTS),
    ITEM_AFTER_SHUTDOWN(
            "a consumer starts further items while its node closes",
            "dev.fanout.internal.consumer.ItemDispatcher",
            "!ending && ",
            "",
            Invariant.LATE_CALLS),

    CLAIM_AHEAD_COUNTS(
            "a crash counts against the items that were only claimed ahead",
            "dev.fanout.internal.consumer.ConsumerWorker",
            "most > itemDispatcher.freeThreads()",
            "false",
            Invariant.CLAIMS_AHEAD),

    READER_NOT_MOVED(
            "a handler that gains an entity type stays on a stream that lacks it",
            "dev.fanout.internal.plan.ReaderPlanner",
            "position.filter(this::mustMove).isPresent()",
            "false",
            Invariant.PLANNED_STREAMS),

    DEFAULT_STREAM_WIDENED(
            "a handler adds its further entity types to a default stream that others read",
            "dev.fanout.internal.plan.ReaderPlanner",
            "return name.equals(defaultName(entity))",
            "return true",
            Invariant.OTHER_READERS),

    NEW_ROUTE_NOT_AWAITED(
            "a start does not wait until running processes have read a new route",
            "dev.fanout.internal.plan.DraftStreams",
            "return addsRoute;",
            "return false;",
            Invariant.PLANNED_STREAMS),

    DUE_TIME_NOT_UNIQUE(
            "a timer that two replicas set gives two runs",
            "dev.fanout.internal.schedule.ScheduleRunner",
            "run.key(key)",
            "run",
            Invariant.SCHEDULES),

    OVERDUE_TIMER_CANCELLED(
            "a start after downtime cancels the missed run",
            "dev.fanout.internal.schedule.ScheduleRunner",
            "!timer.dueAt().isAfter(now)",
            "false",
            Invariant.SCHEDULES),

    FAILED_RUN_NOT_REPLACED(
            "a failing run blocks the later ones",
            "dev.fanout.internal.schedule.ScheduleRunner",
            ".orElse(0L) > event.version()",
            ".orElse(0L) < 0",
            Invariant.SCHEDULES),

    ITEM_WITHOUT_LEASE(
            "a consumer starts an item after the item's lease has expired",
            "dev.fanout.internal.consumer.ItemDispatcher",
            "mayStart.test(item)",
            "true",
            Invariant.LATE_CALLS);

    private final String fault;
    private final String className;
    private final String original;
    private final String replacement;
    private final @Nullable Use feature;

    /** For a mutant that only one phase exposes, the invariant that it must break. */
    private final @Nullable Invariant callBound;

    /** For a mutant that only a flow phase exposes, the name of the property that it must violate. */
    private final @Nullable String flowProperty;

    BrokenEngine(String fault, String className, String original, String replacement) {
        this(fault, className, original, replacement, null, null, null);
    }

    BrokenEngine(String fault, String className, String original, String replacement, String flowProperty) {
        this(fault, className, original, replacement, null, null, flowProperty);
    }

    BrokenEngine(String fault, String className, String original, String replacement, Use feature) {
        this(fault, className, original, replacement, feature, null, null);
    }

    BrokenEngine(String fault, String className, String original, String replacement, Invariant callBound) {
        this(fault, className, original, replacement, null, callBound, null);
    }

    BrokenEngine(
            String fault,
            String className,
            String original,
            String replacement,
            @Nullable Use feature,
            @Nullable Invariant callBound,
            @Nullable String flowProperty) {
        this.fault = fault;
        this.className = className;
        this.original = original;
        this.replacement = replacement;
        this.feature = feature;
        this.callBound = callBound;
        this.flowProperty = flowProperty;
    }

    /** Returns whether the seed leaves out the feature that this mutant breaks. */
    boolean isUnusedBy(long seed) {
        if (phase() == InstanceFlowPhase.class || phase() == CompetingConsumersPhase.class) {
            return InstanceFlowPhase.backsOffByInstance(seed);
        }
        if (flowProperty != null) {
            return !OneFlowPhase.exercises(seed, flowProperty, className.contains(".consumer."));
        }
        if (this == REPLAY_BY_ENTITY && !Options.drawn(seed).uses().contains(Use.REBUILDS)) {
            return true;
        }
        if (this == RETRY_OVERTAKES && !Options.drawn(seed).faults().contains(Fault.FAILING_CHILDREN)) {
            return true;
        }
        if (this == RETRY_OVERTAKES && !Options.drawn(seed).uses().contains(Use.ONE_EVENT_HANDLERS)) {
            return true;
        }
        if (this == UNREAD_RECORDS_EXPIRE) {
            return !Options.drawn(seed).faults().contains(Fault.RETENTION);
        }
        if (this == GATE_COMMIT_NOT_FENCED) {
            return !OneSlowHandlerPhase.canTakeOverGateCommits(seed);
        }
        if (this == GATES_NOT_CONFIRMED) {
            Options options = Options.drawn(seed);
            return !options.faults().contains(Fault.CRASHES)
                    || !options.children().contains("singletable");
        }
        return feature != null && !Options.drawn(seed).uses().contains(feature);
    }

    /** Returns the class that runs the part of a seed that can expose this mutant. */
    Class<?> phase() {
        if (this == DEFERRAL_RESTS_INSTANCE || this == LONG_JOBS_COUNT_AS_FAILING) {
            return InstanceFlowPhase.class;
        }
        if (this == OUTAGE_FROM_OWN_CALLS) {
            return CompetingConsumersPhase.class;
        }
        if (flowProperty != null) {
            return OneFlowPhase.class;
        }
        return switch (this) {
            case OUTAGE_NOT_HELD,
                    BROKEN_ORDER_FORGOTTEN,
                    STATEMENT_TIMEOUT_NOT_HELD,
                    TENANTS_PASS_CATALOGUE,
                    SKIPPED_TYPE_IGNORED,
                    PARKED_TYPE_FORGOTTEN -> OneJoinPhase.class;
            case GAINED_SOURCE_IGNORED, PRUNED_TYPES_IGNORED -> OneWideningPhase.class;
            case LIST_BLAMES_FIRST_EVENT, LIST_TOO_LONG -> OneListRun.class;
            case CLAIM_AHEAD_COUNTS, ITEM_IN_FLIGHT_OVERTAKEN -> OneClaimAheadPhase.class;
            case READER_NOT_MOVED, DEFAULT_STREAM_WIDENED, NEW_ROUTE_NOT_AWAITED -> RandomDeploys.class;
            case DUE_TIME_NOT_UNIQUE, OVERDUE_TIMER_CANCELLED, FAILED_RUN_NOT_REPLACED -> OneSchedulePhase.class;
            case ATTEMPTS_FORGOTTEN_AT_TAKEOVER -> OneAttemptLimitPhase.class;
            default -> callBound != null ? OneSlowHandlerPhase.class : OneSeed.class;
        };
    }

    /** Returns whether a violation of the invariant with this sentence counts as the detection of this mutant. */
    boolean isExposedBy(String invariant) {
        if (flowProperty != null) {
            return invariant.contains(flowProperty);
        }
        if (feature == Use.APPEND_ORDER) {
            return Invariant.APPEND_ORDER.sentence().equals(invariant);
        }
        return callBound == null || callBound.sentence().equals(invariant);
    }

    Change change() {
        return new Change(fault, className, original, replacement);
    }
}
