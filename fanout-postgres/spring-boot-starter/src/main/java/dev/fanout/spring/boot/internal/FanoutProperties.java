// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.StreamSpec.Partitioner;
import dev.fanout.WakeMode;
import dev.fanout.postgres.MigrationMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The {@code fanout.*} properties. The parameter descriptions become the configuration metadata, so they are plain text.
 *
 * @param enabled Whether to auto-configure fanout.
 * @param appendOnly Whether this process only appends. It then runs no relay, projection or annotated queue consumer.
 * @param publish Whether a published event is appended at once, or with the others of its transaction just before the commit.
 * @param mdcKeys MDC keys whose values are stored with each event as headers, and restored around each call of a handler.
 * @param splitEntityTypes Entity types whose ids may exist both in the default tenant and in the current one. For any other type,
 *     a publication that would create the second entity throws.
 * @param streams Streams by name. Each has entities, partitions, partitioner, lane and retention.
 * @param documents Document definitions by name. Each has a view or a query, and tables. Requires fanout-documents.
 * @param audits Audits by the name of a projection or of an Audit bean. Any of its properties turns a projection's audit on.
 * @param rateLimits Rate limits by the name of a projection or a queue. They override the attributes of its annotation.
 * @param schema Database schema that holds fanout's tables.
 * @param migration Whether to migrate fanout's schema at startup, only validate it, or let the application's Flyway or Liquibase
 *     migrate it.
 * @param nodeName Name of this node in logs and views. Random by default.
 * @param transactionalDeliveries Maximum number of pool connections that transactional projections use at a time. By default
 *     half of a HikariCP pool, or 4 for another pool.
 * @param shutdownTimeout Time that running deliveries and queue jobs get to finish when the application context stops.
 * @param pollInterval Interval at which the relay polls without a notification. Bounds the delay after a lost notification.
 * @param awakeFor Time for which the relay keeps polling after the last event before it waits for a notification.
 * @param relayLinger Time that the relay may wait to fill a batch, at most 10 seconds. With zero, the load decides.
 * @param wakeMode When an append notifies the relay. Use "never" with XA transactions.
 * @param reconcileInterval Interval at which a node checks which partitions it should run.
 * @param heartbeatInterval Interval between heartbeats of a node. At most a third of the lease length.
 * @param leaseLength Time without a heartbeat after which other nodes take over. Between 100ms and one day.
 * @param slabRecords Maximum number of events that the relay publishes, or a child reads, in one batch.
 * @param slabBytes Maximum payload size of one batch. A larger event forms a batch of its own.
 * @param linger Time that a busy child may wait to fill a batch. An idle child never waits.
 * @param checkpointInterval Time that the checkpoint of an external projection may be deferred under sustained traffic.
 *     Zero checkpoints every batch.
 * @param retryBackoff Delay before the first retry. It doubles with each failure, with jitter.
 * @param retryBackoffCap Maximum delay between retries.
 * @param payloadBytes Maximum size of a payload with its headers, and of an entity's state.
 * @param batchBytes Maximum size of all events in one append call. By default a fifth of the maximum heap.
 * @param handlerTimeout Time after which a call of a projection or filter is interrupted and counts as failed.
 * @param poolLimiter Whether handlers wait instead of taking the last connections of the HikariCP pool, which requests need.
 * @param attempts Number of attempts before an event that fails while others succeed is parked.
 * @param undecidedFor Time for which a failing event is retried when no other event shows that the projection works.
 * @param retrySchedule Intervals at which every child without a schedule of its own requeues its parked entities and dead
 *     items. The last one repeats.
 * @param streamRetention Time for which the log keeps events that every child has read, unless the stream sets its own.
 * @param retentionFloor Shortest retention that a stream may declare. Lower it only in tests.
 * @param historyRetention Age at which events that no projection needs for a rebuild are pruned from the history. Zero turns
 *     pruning off.
 * @param memoryBytes Maximum size of the events that a node keeps in memory for all children. By default an eighth
 *     of the maximum heap, and at most 256MB.
 * @param lag Thresholds that classify a lag.
 */
@ConfigurationProperties("fanout")
public record FanoutProperties(
        @DefaultValue("true") boolean enabled,
        @DefaultValue("false") boolean appendOnly,
        @DefaultValue("immediate") Publish publish,
        @DefaultValue List<String> mdcKeys,
        @DefaultValue List<String> splitEntityTypes,
        @DefaultValue Map<String, Stream> streams,
        @DefaultValue Map<String, Document> documents,
        @DefaultValue Map<String, Audit> audits,
        @DefaultValue Map<String, RateLimit> rateLimits,
        @DefaultValue("fanout") String schema,
        @DefaultValue("migrate") Migration migration,
        @Nullable String nodeName,
        @Nullable Integer transactionalDeliveries,
        @DefaultValue("30s") Duration shutdownTimeout,
        @DefaultValue("1s") Duration pollInterval,
        @DefaultValue("100ms") Duration awakeFor,
        @DefaultValue("0ms") Duration relayLinger,
        @DefaultValue("adaptive") WakeMode wakeMode,
        @DefaultValue("1s") Duration reconcileInterval,
        @DefaultValue("2s") Duration heartbeatInterval,
        @DefaultValue("10s") Duration leaseLength,
        @DefaultValue("4096") int slabRecords,
        @DefaultValue("4MB") DataSize slabBytes,
        @DefaultValue("25ms") Duration linger,
        @DefaultValue("200ms") Duration checkpointInterval,
        @DefaultValue("1s") Duration retryBackoff,
        @DefaultValue("1m") Duration retryBackoffCap,
        @DefaultValue("1MB") DataSize payloadBytes,
        @Nullable DataSize batchBytes,
        @DefaultValue("1m") Duration handlerTimeout,
        @DefaultValue("true") boolean poolLimiter,
        @DefaultValue("5") int attempts,
        @DefaultValue("15m") Duration undecidedFor,
        @DefaultValue List<Duration> retrySchedule,
        @DefaultValue("7d") Duration streamRetention,
        @DefaultValue("1h") Duration retentionFloor,
        @DefaultValue("0s") Duration historyRetention,
        @Nullable DataSize memoryBytes,
        @DefaultValue Lag lag) {

    /** Merges the spellings of each name. */
    public FanoutProperties {
        streams = RelaxedNames.merge(streams);
        documents = RelaxedNames.merge(documents);
        audits = RelaxedNames.merge(audits);
        rateLimits = RelaxedNames.merge(rateLimits);
    }

    /** The values of {@code fanout.publish}. */
    public enum Publish {
        IMMEDIATE,
        AT_COMMIT
    }

    /** The values of {@code fanout.migration}. With {@code FLYWAY} or {@code LIQUIBASE}, the store only validates the schema. */
    public enum Migration {
        MIGRATE,
        VALIDATE,
        FLYWAY,
        LIQUIBASE;

        /** Spring finds this method by its name if a property source holds the store's constant instead of a string. */
        public static Migration of(MigrationMode mode) {
            return valueOf(mode.name());
        }
    }

    /**
     * A stream. Its retention and history policy can change after the first start.
     *
     * @param entities Entity types whose events the stream carries.
     * @param partitions Number of partitions, from 1 to 1024.
     * @param partitioner Whether events are partitioned by entity or by tenant.
     * @param lane Outbox lane, from 0 to 7. Each lane has its own relay.
     * @param retention Time for which the log keeps events that every child has read. By default fanout.stream-retention.
     * @param history Events that stay in the history: all, latest, or a window such as 7d. By default the stored
     *     policy, or all.
     * @param including Streams whose earlier and later events this stream also carries.
     */
    public record Stream(
            @DefaultValue List<String> entities,
            @DefaultValue("1") int partitions,
            @DefaultValue("entity") Partitioner partitioner,
            @DefaultValue("0") int lane,
            @Nullable Duration retention,
            @Nullable String history,
            @DefaultValue List<String> including) {}

    /**
     * A definition of documents.
     *
     * @param view View with the columns id, document and optionally tenant.
     * @param query Query to use instead of a view.
     * @param tables Tables to watch in addition to those derived from the view or query.
     * @param idColumns Columns of the view or query that identify a document.
     * @param partialChildren Children that need not mirror the documents, and get no backfill, no warning and only what their filter accepts.
     * @param unwatched Tables that never change, and functions that read only watched tables.
     * @param refreshAllOn Tables whose changes refresh all documents.
     * @param installTriggers Whether to install missing and outdated triggers at startup.
     * @param allowRowSecurity Whether row-level security may hide rows from the documents.
     * @param revision Label whose change refreshes all documents.
     * @param pageSize Number of documents that one query loads.
     * @param refreshRate Maximum number of documents that a refresh loads per second. By default no limit.
     * @param deletionLimit Share of all documents that a refresh may delete without confirmation.
     * @param sweepBudget Share of one connection's time for comparing the documents with the tables. 0 turns that off.
     * @param partitions Number of partitions of the stream of documents.
     * @param history Events that stay in the history: all, latest, or a window such as 7d.
     */
    public record Document(
            @Nullable String view,
            @Nullable String query,
            @DefaultValue List<Table> tables,
            @DefaultValue("id") List<String> idColumns,
            @DefaultValue List<String> partialChildren,
            @DefaultValue List<String> unwatched,
            @DefaultValue List<String> refreshAllOn,
            @DefaultValue("false") boolean installTriggers,
            @DefaultValue("false") boolean allowRowSecurity,
            @Nullable String revision,
            @DefaultValue("500") int pageSize,
            @Nullable Integer refreshRate,
            @DefaultValue("0.1") double deletionLimit,
            @DefaultValue("0.02") double sweepBudget,
            @DefaultValue("1") int partitions,
            @DefaultValue("latest") String history) {}

    /**
     * A watched table.
     *
     * @param name Name as in SQL, optionally with a schema.
     * @param key Columns that hold a document's id, or whose values the lookup receives.
     * @param lookup Query of the affected ids, with one array parameter per key column.
     * @param columns Columns that a function in the query reads.
     */
    public record Table(
            @Nullable String name,
            @DefaultValue List<String> key,
            @Nullable String lookup,
            @DefaultValue List<String> columns) {}

    /**
     * The rate limits of a projection or a queue.
     *
     * @param rate Most events for a projection, or for each instance of a queue, such as 50/s, 100/min or 1000/h.
     * @param rebuildRate Most events for a projection's rebuild. By default a rebuild shares the projection's rate.
     */
    public record RateLimit(@Nullable String rate, @Nullable String rebuildRate) {}

    /**
     * An audit. A property that is not set keeps the value of the Audit bean, or else the default.
     *
     * @param enabled Whether the audit runs.
     * @param rowsPerSecond Number of entries to check per second. By default 1000.
     * @param interval Time from the end of a pass to the start of the next. By default 10 minutes.
     * @param grace Time for which a difference must last after the projection has caught up. By default 5 seconds.
     * @param overdueAfter Time after the interval by which the next pass must be complete. By default one day.
     * @param repairUpTo Maximum number of entries to repair per pass. By default 0, which only reports.
     * @param allowPartial Whether to accept, without a warning, that the audit cannot detect some faults. By default false.
     */
    public record Audit(
            @DefaultValue("true") boolean enabled,
            @Nullable Integer rowsPerSecond,
            @Nullable Duration interval,
            @Nullable Duration grace,
            @Nullable Duration overdueAfter,
            @Nullable Integer repairUpTo,
            @Nullable Boolean allowPartial) {}

    /**
     * Thresholds that classify a lag.
     *
     * @param late Age of the oldest waiting event at which a lag counts as a burst.
     * @param stuck Time for which such a lag may fail to shrink before it counts as stuck.
     * @param retentionUsed Share of a stream's retention from which an unread event of a child with dropBehind is reported.
     */
    public record Lag(
            @DefaultValue("30s") Duration late,
            @DefaultValue("1m") Duration stuck,
            @DefaultValue("0.8") double retentionUsed) {}
}
