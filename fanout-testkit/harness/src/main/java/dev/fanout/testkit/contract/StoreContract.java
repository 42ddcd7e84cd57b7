// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.contract;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Timeout;

/**
 * Contract tests for the interfaces in {@code dev.fanout.internal.store}, which every store must pass. Extend this class,
 * implement {@link #harness()} and run it with JUnit.
 *
 * @param <T> the transaction handle of the store
 */
@Timeout(120)
public abstract class StoreContract<T> {

    /** For subclasses. */
    protected StoreContract() {}

    /**
     * Creates an empty database for one test.
     *
     * @return the harness, which the contract closes
     * @throws Exception on any failure, which fails the test
     */
    protected abstract Harness<T> harness() throws Exception;

    /** Declarations, numbers and attachments. */
    @Nested
    class Opening extends OpenContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Versions, expectations, batches. */
    @Nested
    class Appending extends AppendContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Rate limits and their schedules. */
    @Nested
    class RateLimiting extends RateLimitContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The change table of documents. */
    @Nested
    class ChangingDocuments extends DocumentChangeContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Pausing, retrying and describing the instances of a queue. */
    @Nested
    class ControllingInstances extends InstanceControlContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The claim that carries an acknowledgement and returns events. */
    @Nested
    class ClaimingNext extends NextClaimContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The checks of idle relays and consumers. */
    @Nested
    class Idling extends IdleContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The checks of a lingering relay and of merged checkpoints. */
    @Nested
    class Probing extends LogProbeContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The queries of subscriptions. */
    @Nested
    class Subscribing extends LogHeadContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The progress and findings of audits. */
    @Nested
    class Auditing extends AuditContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Idempotency keys. */
    @Nested
    class Deduplicating extends KeyContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** State, tombstones, transactions. */
    @Nested
    class Finding extends EntityContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Publication from the outbox to the log. */
    @Nested
    class Publishing extends OutboxContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Late commits and frontiers. */
    @Nested
    class Polling extends FrontierContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Several lanes. */
    @Nested
    class Sharing extends LaneContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Log reads. */
    @Nested
    class ReadingLog extends LogContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Cursors and gates. */
    @Nested
    class Advancing extends CursorContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Transactional deliveries. */
    @Nested
    class Delivering extends DeliveryContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Transactions that store only a gate. */
    @Nested
    class CommittingGates extends GateCommitContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Requests to give up single events. */
    @Nested
    class DiscardingEvents extends EventDiscardContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The outcomes of events, and the states of queue items. */
    @Nested
    class EventOutcomes extends EventOutcomeContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Deaths of a lease's owners. */
    @Nested
    class NotingCrashes extends CrashNoteContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Parked entities. */
    @Nested
    class Parking extends ParkedContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Forwarding to child streams. */
    @Nested
    class Forwarding extends ForwardContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Instances of queues. */
    @Nested
    class Queueing extends QueueContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Statistics of queues, and discarding dead items. */
    @Nested
    class QueueOperations extends QueueOperationsContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Claims and acknowledgements of queue items. */
    @Nested
    class Claiming extends ClaimContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Queues with many waiting or in-flight items. */
    @Nested
    class BusyQueues extends BusyQueueContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Entities that are blocked for an instance. */
    @Nested
    class Blocking extends BlockContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Delayed reads. */
    @Nested
    class Delaying extends DelayContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Concurrent task execution. */
    @Nested
    class RunningConcurrently extends PlatformContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Nodes and leases. */
    @Nested
    class Leasing extends LeaseContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Attaching and detaching children. */
    @Nested
    class Attaching extends AttachmentContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Added entity types, changed kinds and renamed children. */
    @Nested
    class ChangingDeclarations extends DeclarationChangeContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Event history. */
    @Nested
    class ReadingHistory extends HistoryContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Reading an entity's history, and history retention. */
    @Nested
    class EntityHistory extends EntityHistoryContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Rebuilds from history. */
    @Nested
    class Rebuilding extends RebuildContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Children that move to a stream of their own. */
    @Nested
    class MovedChildren extends MoveContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    @Nested
    class MovedQueues extends QueueMoveContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Streams that include others. */
    @Nested
    class IncludingStreams extends InclusionContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Changes after which a child may lack earlier events. */
    @Nested
    class ChildGains extends GainContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The history in append order. */
    @Nested
    class ReadingInAppendOrder extends OrderedHistoryContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Requests to start a rebuild. */
    @Nested
    class RequestingRebuilds extends RebuildRequestContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** State that a rebuilt attachment starts with and inherits. */
    @Nested
    class SwitchingGenerations extends GenerationContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Stream deletion. */
    @Nested
    class Deleting extends DeletionContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Backlog figures. */
    @Nested
    class MeasuringLag extends LagContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Partition sets and barriers. */
    @Nested
    class Repartitions extends RepartitionContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Scheduled retries, retried items and selections of parked entities. */
    @Nested
    class Retrying extends RetryContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Log retention. */
    @Nested
    class Retaining extends RetentionContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** History policies. */
    @Nested
    class PruningByPolicy extends HistoryPolicyContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Filters and delays that differ between releases. */
    @Nested
    class Rollouts extends RolloutContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Events that wait for a rolled-back release. */
    @Nested
    class AwaitedFilters extends AwaitedFilterContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Erasure. */
    @Nested
    class Erasing extends ErasureContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** The search for a value. */
    @Nested
    class Searching extends SearchContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Timers. */
    @Nested
    class FiringTimers extends TimerContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Per-tenant event numbering. */
    @Nested
    class Numbering extends TenantContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }

    /** Notifications and held lanes. */
    @Nested
    class Notifying extends WakeContract<T> {
        @Override
        Harness<T> newHarness() throws Exception {
            return harness();
        }
    }
}
