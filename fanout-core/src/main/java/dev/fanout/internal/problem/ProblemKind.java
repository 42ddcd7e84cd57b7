// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.problem;

import dev.fanout.Status.Problem;
import dev.fanout.Status.Severity;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The catalogue of problems: each kind with its severity, loss, meaning and remedy. Data that is known to be lost, wrong or
 * undeliverable is an error, and a risk is a warning. Advice is what a correct application can have.
 * {@code ProblemsPageTest} generates the entries of
 * {@code docs/reference/problems.md} from this catalogue, so a description is Markdown with links relative to that page.
 * The console shows it to an operator who is paged. So it uses plain words, and each cause has a line that starts with "- ".
 *
 * <p>SQL and the modules that use only the public API name a kind by its {@link #id()}. The engine applies
 * {@link #classify} to their reports when it reads them.
 */
public enum ProblemKind {
    NO_NODES(Rule.VARIES, "Nothing is lost.", """
            Nothing is delivered, because no replica runs, or all of them only append.
            Remedy: Start the application. If it runs, check its connection with `fanout doctor`."""),
    DEAD_NODE(Rule.VARIES, "Nothing is lost.", """
            A replica sends no heartbeat, as after a crash.
            Remedy: Restart it. Other replicas take over the handlers and queues that they declare, and remove it after six lease lengths."""),
    RELAY_STUCK(Rule.ERROR, "Nothing is lost.", """
            Committed events do not leave the outbox, because no replica relays them to the handlers, or the backlog does not fall.
            Remedy: Check the replicas' logs, and run `fanout doctor`."""),
    RELAY_LATE(Rule.WARNING, "Nothing is lost.", """
            Events wait in the outbox, but the relay is catching up, as after an import.
            Remedy: If it lasts, run `fanout doctor`. Give new streams [their own lane](scaling.md#publish-faster)."""),
    LISTEN_DOWN(Rule.WARNING, "Nothing is lost.", """
            Events arrive up to a second late, because this replica has had no LISTEN connection for 30 s and polls instead. The database
            answers.
            Remedy: Check [`direct(..)`](database.md#connections-outside-the-pool) and the connection limits."""),
    UNOWNED(Rule.VARIES, "Nothing is lost.", """
            A handler or queue receives nothing, because no running replica declares it, or the replicas have given it up, as after
            `Outcome.unknown`.
            Remedy: Start a replica that runs it.
            - If you rolled back a release with `renamedFrom`, [rename it back](changing-streams.md#rename-a-handler-or-queue).
            - If you forgot `renamedFrom`, detach the new name and deploy it. The new name's events then repeat, so rebuild a read model. A
            detached queue keeps its name, so deploy a third, unused one.
            - Only if you removed it, run `fanout detach NAME`, which drops its unread events."""),
    STORE_DOWN(Rule.VARIES, "Nothing is lost.", """
            A handler or a queue's jobs keep failing. The problem shows the root exception.
            - The system that your code calls may be down, or the code may fail for a single event.
            - A cause that begins with `starved:` means that every job of the queue fails.
            - While other events succeed, the status shows `late` or `parked_events` instead, unless a call hangs or the
            event blocks its tenant.
            Remedy: Fix the cause. fanout retries by itself, and may let other entities pass an event that keeps failing.
            - With `maxAttempts`, the problem stays until a call succeeds or you resolve it.
            - If the event needs earlier events that the handler lacks, rebuild the handler. A refusal says which event to give up first."""),
    HANDLER_FAILING(Rule.VARIES, "Nothing is lost.", """
            A handler fails with an exception that points to the code or the event, such as a `NullPointerException`, a value too long for
            its column or an optimistic-lock conflict.
            Remedy: Fix the handler or its filter. fanout retries by itself, and may let other entities pass the failing event.
            - If you declare or fanout infers that the handler [reads what other entities' events
            wrote](guarantees.md#when-an-earlier-event-fails), all later events, or those of that tenant, wait until the
            event succeeds or you give it up. If fanout infers that wrongly, declare `joins(false)`.
            - If the event has arrived before the one that creates its parent row, let the handler insert the missing row."""),
    STUCK(Rule.ERROR, "Nothing is lost.", """
            The backlog does not fall, because the handler hangs or is too slow. The cause names a recent failure, if any.
            Remedy: Raise the `concurrency` if the problem advises that.
            - Otherwise look for a hanging call in a thread dump of the replica that it names, and run `fanout doctor`.
            - If an event kills its replica, fanout lets other entities pass it within five crashes, unless the handler has `strictOrder`."""),
    LATE(Rule.WARNING, "Nothing is lost.", """
            Events reach a handler or queue over 30 seconds late. That is normal after an import. The cause names a recent failure, if any.
            Remedy: Wait while the backlog falls. If it lasts, the handler is slower than your writes.
            - [Run more calls at once](handlers.md#run-calls-in-parallel). If the calls take most of the time, the problem gives the
            `concurrency` and the pool size that would keep up. Other busy transactional handlers need further connections.
            - If `transactionalDeliveries` is set or the pool is not HikariCP, set that option to half of the advised pool size."""),
    PAUSED(Rule.VARIES, "Nothing is lost.", """
            A handler or queue is paused, and receives no events until it is resumed. It is an error once events have waited for 30 seconds.
            Remedy: Run `fanout resume NAME`."""),
    THROTTLED(Rule.WARNING, "Nothing is lost.", """
            A handler or queue is late, because its events wait for its [rate limit](rate-limits.md).
            Remedy: Accept the lag, or run `fanout rate set`."""),
    PARKED_EVENTS(Rule.VARIES, "No parked event is lost.", """
            An entity's event failed, so fanout has parked it: the event and that entity's later ones wait, while other entities continue.
            - It is a warning while each of them waits for an [automatic retry](failures.md), by default for three days, or for its
            fallback.
            - It is an error once one of them waits for an operator.
            - With [`maxAttempts`](failures.md#stop-after-n-attempts), a handler parks an event at its first failure.
            Remedy: Run `fanout parked list`, fix the cause, and [requeue or discard](recovery.md#requeue-or-discard-parked-events)."""),
    ORDER_NOT_STRICT(Rule.WARNING, "Nothing is lost; data may be wrong.", """
            Events can pass each other, although the handler asks for a [strict order](guarantees.md#keep-a-strict-order).
            Remedy: Remove the cause, and then rebuild the handler.
            - If its stream is split by entity, run `fanout repartition STREAM 1`.
            - If an entity failed before the handler had the option, run `fanout parked requeue`."""),
    ORDER_BROKEN(Rule.WARNING, "Nothing is lost; data may be wrong.", """
            A read model that combines several entities may be wrong, because an event [passed one of another entity
            type](guarantees.md#when-an-earlier-event-fails), or `fanout repartition` gave up a strict order. The cause names the first such
            event.
            Remedy: Fix the failure, and rebuild the handler. Also declare one of these:
            - `joins(true)`, so that later events also wait for one that violates a foreign key.
            - `strictOrder`, so that no event passes another.
            - `joins(false)`, if the handler never reads what another entity's event wrote."""),
    RETENTION_NEAR(Rule.WARNING, "Events may be lost.", """
            A handler or queue that declares `dropBehind` is about to lose an unread event, which has used 80% of the
            [retention](projections.md#keep-the-log-longer).
            Remedy: Let it catch up, or deploy it without `dropBehind`."""),
    LOG_HELD(Rule.WARNING, "Nothing is lost.", """
            The log grows, because a handler, a queue or a queue's instance has not read events that are older than the
            [retention](projections.md#keep-the-log-longer). A handler that was removed without a detach does that too.
            Remedy: Resume it or let it catch up. Only if losing its unread events is acceptable, detach it, remove the instance, or declare
            `dropBehind`."""),
    HISTORY_HELD(Rule.WARNING, "Nothing is lost.", """
            The history grows, because a rebuild, or a handler or queue that lags, has blocked its [pruning](history.md) for an hour.
            Remedy: Let it catch up, end its rebuild, or detach it."""),
    ERASURE_UNHANDLED(Rule.VARIES, "No data is lost.", """
            A handler may still have [erased](erasure.md) data, because none of its methods takes the event that announces an erasure.
            - With `tables` or a reset, this is an error that lasts until a rebuild.
            - Otherwise it ends 30 days after the last skipped erasure.
            Remedy: Let a method take that event, whose payload is null. Then rebuild, or delete the data yourself and resolve the problem.
            - Add an `Event` parameter to a method that needs a payload.
            - Or add a method whose `@FanoutEvent` has only the id and the tenant, with the same `@Transactional` as the bean's others. If
            the bean stores nothing, leave it empty."""),
    UNUSED_STREAM(Rule.ADVICE, "No delivery is lost.", """
            A property such as `fanout.streams.orders.history` has no effect.
            - That stream has no entity type, reader or event. A default stream is named after its entity type, such as `order`.
            - Or it limits the history of a handler's own stream, while an included stream keeps everything.
            Remedy: Use the name that the problem suggests, or set the stream's `entities`."""),
    HIBERNATE_CACHE(Rule.ADVICE, "No rows are lost.", """
            A [loader](documents.md#build-documents-in-java) reads Hibernate's second-level cache, which misses changes by SQL, so its
            documents can be stale, and audits accept them.
            Remedy: Set `CacheRetrieveMode.BYPASS` on sessions that you open and on queries that have their own
            cache mode, and find natural ids with a query. Then raise the `revision`."""),
    HIBERNATE_TENANT(Rule.ADVICE, "No event is lost.", """
            A handler may use Hibernate without a tenant, because fanout's threads lack your thread-local one.
            Remedy: Define a [`DeliveryContext`](tenants.md#set-the-tenant-around-a-delivery) bean. With a schema or database for
            each tenant, a transactional handler writes all tenants to one schema: exclude it in `appliesTo`, or make it not transactional."""),
    LOST_RECORDS(Rule.VARIES, "Unread events were lost.", """
            A handler has missed events, because they expired under `dropBehind` or were deleted before it read them. It is only a warning
            if the handler declares `dropBehind`.
            Remedy: Run `fanout rebuild NAME`. If the handler has no reset, let it run, and accept the loss with `fanout resolve`."""),
    NEEDS_REBUILD(Rule.ERROR, "Data may be lost or wrong.", """
            A handler's data is incomplete or wrong, [for example](rebuild.md#when-a-handler-needs-a-rebuild) after a database restore.
            Remedy: Run `fanout rebuild NAME`.
            - For handlers without `reset()`, check their effects and run `fanout resolve needs_rebuild --all`, which delivers no missed
            event.
            - After a [PostgreSQL upgrade](restore.md#upgrade-postgresql) that lost nothing, run `fanout upgraded` instead."""),
    LATE_START(Rule.ERROR, "Only pruned history is lost.", """
            A handler asked for earlier events with `fromBeginning()`, and did not get them all. They had expired, or the handler or a
            stream that feeds it first started without them.
            Remedy: Rebuild it, or remove `fromBeginning()`."""),
    TABLES_EMPTIED(Rule.ERROR, "Events may be lost.", """
            Some of fanout's tables were [emptied](restore.md#emptied-tables), and others still hold data.
            Remedy: Restore the database from a backup. In a test, empty all tables of the schema together."""),
    DATA_LOST(Rule.ERROR, "Events may be lost.", """
            Tables of fanout were [emptied](restore.md#emptied-tables) outside a test, and delivery has continued
            without their rows.
            Remedy: Restore the database from a backup. Or rebuild the handlers, and run `fanout resolve data_lost
            SCHEMA`."""),
    STORE_EMPTIED(Rule.VARIES, "It stays lost until a rebuild.", """
            The index, cache or table that a handler writes was [emptied, recreated or replaced](rebuild.md#detect-an-emptied-store). It is
            only a warning for a rebuild's new copy that does not serve yet.
            Remedy: Rebuild the handler. Repeat a rebuild that was running."""),
    FOREIGN_VERSION(Rule.ERROR, "Those updates are lost until a rebuild.", """
            A handler's index or cache ignores new events, because it has [higher versions from another
            database](rebuild.md#detect-versions-from-another-database), as after a staging reset.
            Remedy: Check that nothing else writes there, then run `fanout rebuild NAME`. If the handler was removed, run
            `fanout resolve foreign_version` with the problem's subject."""),
    FOREIGN_STORE(Rule.ERROR, "Data there may be lost.", """
            A handler writes nothing and keeps its position, because [another database owns](opensearch.md#environments-and-tests) its index
            or Redis keys. Or several databases wrote there before fanout was upgraded, and all still do.
            Remedy: Give each environment its own index or keys: `fanout.index-prefix` for OpenSearch, another sink name
            or server for Redis.
            - Only if this database has replaced the owner, run `fanout upgraded`, `fanout restored` or `fanout rebuild NAME --force`. They
            overwrite the owner's data.
            - For shards, or a database per tenant, declare `shared()`."""),
    STORE_UNCHECKED(Rule.WARNING, "No loss is known.", """
            A handler's `storeId()` fails, so fanout cannot tell whether its index or cache was emptied.
            Remedy: Check the connection to that system, and the account's permissions."""),
    REBUILDING(Rule.WARNING, "No event is lost; its data is incomplete.", """
            A handler's data is incomplete until its rebuild ends.
            Remedy: Wait with `fanout rebuild --follow NAME`."""),
    BACKFILL_WAITING(Rule.WARNING, "The events wait in the history.", """
            A `fromHistory()` handler receives nothing yet, or a stream does not yet get the events that it
            [includes](../recipes/add-a-read-model.md#during-the-deploy).
            Remedy: Finish the rollout, and let running rebuilds end. If the cause names a command, run it."""),
    REBUILD_FAILING(Rule.VARIES, "No event is lost.", """
            A rebuild fails and retries. It is an error if the reset fails or the replay is stuck.
            Remedy: Fix the cause, give up the event that it names, or run `fanout rebuild --cancel NAME`. A [failing
            reset](rebuild.md#when-the-reset-fails) stops delivery, and cannot be cancelled if the handler had `parked_events`."""),
    REBUILD_STALLED(Rule.WARNING, "No event is lost.", """
            A rebuild into a new copy does not end.
            Remedy: If comparing or dropping a copy has failed or hung for a minute, see the log or a thread dump of the replica that runs
            it. If the handler's delay was shortened meanwhile, cancel the rebuild and start it again."""),
    REBUILD_INCOMPLETE(Rule.WARNING, "Data may be missing.", """
            A handler's data may lack events.
            Remedy: Follow the problem's own remedy. If no release needs the events, even after a rollback, only resolve it.
            - If the events came before the handler accepted their type, run `fanout rebuild NAME` after the rollout. A history window
            refuses a rebuild, so end it first.
            - If they went to other streams, [include those, or replace the handler](../recipes/add-a-read-model.md). A replacement has no
            `renamedFrom`, and you detach the old one. A `@FanoutHandler` without `stream` needs no inclusion.
            - If they were [pruned](history.md), [import your current rows](../recipes/add-a-read-model.md#if-the-history-is-pruned), and
            run `fanout resolve rebuild_incomplete NAME`."""),
    SWITCH_BLOCKED(Rule.WARNING, "No live data is lost.", """
            A rebuild's old copy keeps serving, because the switch to the new one would lose events, their effects or rows, or has failed.
            Remedy: [Requeue, cancel or force the switch](rebuild.md#when-the-switch-is-blocked)."""),
    DEAD_QUEUE_ITEMS(Rule.ERROR, "No dead item is lost.", """
            Jobs are dead, which means that fanout has stopped retrying them, or they are requeued and have not succeeded yet. In a FIFO
            queue, a job whose retries have ended blocks its entity's later jobs. A [retry
            schedule](failures.md#retry-on-a-schedule) requeues some dead jobs by itself.
            Remedy: Run `fanout queue dead`, fix the cause, and requeue or discard."""),
    UNCONSUMED_QUEUE(Rule.WARNING, "Nothing is lost.", """
            Jobs accumulate, because a queue's instance has had no consumer for 5 minutes. With `backOffByInstance`, it may instead be
            waiting for a delay that a job asked for.
            Remedy: Start the consumer. Only if losing its jobs is acceptable, remove the instance."""),
    QUEUE_LATE(Rule.ADVICE, "Nothing is lost.", """
            Jobs wait for over 30 seconds, because the consumer is busy. That is normal for long jobs. The problem gives the time per call.
            Remedy: If they should start sooner, raise `concurrency` and `inFlight` as the problem says. Replicas may share that
            concurrency.
            - `inFlight` counts across all replicas, so it must cover the concurrency of them all. Its default does for
            `@FanoutConsumer("name")`, but is one replica's concurrency with `queue`."""),
    QUEUE_ITEMS_STALLED(Rule.WARNING, "Nothing is lost.", """
            A job keeps returning: it was delivered three times, and is 30 s old with a failure or 5 minutes old without one.
            Or a schedule's run has failed in the last minute.
            Remedy: Fix the cause, or return `Outcome.park` to end its retries. Only if losing the job is acceptable, [give it
            up](recovery.md#requeue-or-discard-parked-events) with `fanout parked discard QUEUE TYPE ID --event-version N`."""),
    QUEUE_INSTANCES_FAILING(Rule.WARNING, "Nothing is lost.", """
            Every job of some of a queue's instances has failed for 30 s, as when their endpoints are down. The other instances continue.
            Remedy: Run `fanout queue failing QUEUE`. The retries are automatic; pause or remove an instance that stays down. If each
            instance is one endpoint, declare `backOffByInstance` to call it less often."""),
    QUEUE_HANDLER_HANGING(Rule.WARNING, "Nothing is lost.", """
            A job has run for 5 minutes, and for longer than its consumer's `lease`.
            Remedy: Take a thread dump, or raise the `lease`."""),
    QUEUE_FILTER_FAILING(Rule.ERROR, "Nothing is lost.", """
            A queue's instance lacks events, because its filter function fails.
            Remedy: Fix the function. If the retries have ended, requeue the events on which it failed."""),
    QUEUE_LOST_RECORDS(Rule.VARIES, "Events may be lost.", """
            A queue's instance missed events, because they expired before it read them. It is only a warning if the queue declares
            `dropBehind`.
            Remedy: Repair what its consumer missed. Then run `fanout resolve queue_lost_records QUEUE`."""),
    IGNORED_TENANT(Rule.ERROR, "The consumer may have lost events.", """
            A queue does not run a tenant's jobs.
            Remedy: The problem says which case applies.
            - If a `@FanoutConsumer` without `tenant` shares its queue or does not declare it, it has missed another tenant's event. Give
            the bean a queue of its own and set `stream`, or set `tenant` to `"default"`.
            - If jobs wait in a tenant's own instance, which no running replica declares, start its consumer, or deploy once with
            `ALL_TENANTS`."""),
    ITEMS_SKIPPED(Rule.ERROR, "They are lost to this consumer.", """
            A consumer of `ALL_INSTANCES` skipped jobs for which it has no method.
            Remedy: Add the method and enqueue the events again, or narrow the instances' filters, or add an empty method. Then run
            `fanout resolve`."""),
    TIMER_REFUSED(Rule.ERROR, "The timer is not lost.", """
            A [timer](timers.md)'s append fails, for example because its stream was deleted. The timer is retried
            with `retryBackoff`, and blocks no other. The status lists the oldest 20.
            `fanout timers --refused` lists all.
            Remedy: Fix the cause. Only if losing the timer is acceptable, run `fanout cancel-timer KEY`."""),
    TIMER_DROPPED(Rule.ADVICE, "Its event is lost.", """
            A timer of a deleted entity was dropped in the last day. The status shows the last one of each entity
            type, and the log names all.
            Remedy: Cancel an entity's timers when you delete it. Then run `fanout resolve`."""),
    TIMER_SKIPPED(Rule.WARNING, "Timers may be lost, or fire although cancelled.", """
            A rebuild ignored a handler's `schedule` or `cancel` calls, although the handler may have missed those events. It started late,
            needed a rebuild, had a narrower filter, or had failed events that were discarded or left behind at the switch. The warning does
            not expire.
            Remedy: Schedule and cancel the timers from your own data, then call `fanout.resolve(kind, subject)` with the handler's name.
            - Or rebuild with [`SIDE_EFFECTS`](rebuild.md#side-effects), which also repeats emails and sets fired or cancelled timers again."""),
    TIMERS_OVERDUE(Rule.ERROR, "No timer is lost.", """
            A timer has not fired although it has been due for a minute.
            Remedy: Start a replica, let it work off its backlog, or end the transaction that locks the timer or its entity."""),
    SUBSCRIPTION_STALE(Rule.ERROR, "Only subscribers may lose events.", """
            A replica may serve stale data, because its [subscriptions](subscriptions.md) are behind by `LagLimits.late` (30 seconds).
            Remedy: Check its log and its database connection."""),
    SUBSCRIBER_SLOW(Rule.WARNING, "Only subscribers may lose events.", """
            One subscriber is behind by `LagLimits.late`, because its calls block or are slow.
            Remedy: Take a thread dump. Give writes to clients a timeout."""),
    SUBSCRIBER_FAILING(Rule.WARNING, "Only subscribers lose events.", """
            A subscriber threw or met an unreadable event in the last minute, and received a gap.
            Remedy: Fix the cause, which that replica has logged."""),
    AUDIT_FINDINGS(Rule.ERROR, "Entries may be lost or wrong.", """
            The audited index, cache or table has missing, different or excess entries, as after a manual edit or a forgotten `append`.
            Remedy: [List them, find the cause and repair](audit.md#repair-the-findings)."""),
    AUDIT_FAILING(Rule.WARNING, "Lost or wrong entries may go unnoticed.", """
            An audit cannot read its source or the data that it checks, or knows no entry's expected content.
            Remedy: Fix the source or the connection. The audit retries."""),
    AUDIT_STOPPED(Rule.WARNING, "Lost or wrong entries may go unnoticed.", """
            No replica has run the audit for a minute, so its data is unchecked.
            Remedy: Start a replica. For an obsolete audit, run `fanout audit remove NAME` or `audits().remove(name)`."""),
    AUDIT_OVERDUE(Rule.WARNING, "Lost or wrong entries may go unnoticed.", """
            The last complete pass is too old, because the audit is slow or waits.
            Remedy: Raise `rowsPerSecond` or `overdueAfter`. If the audit waits, attach its handler or finish that handler's rebuild."""),
    AUDIT_REPAIR_REFUSED(Rule.ERROR, "Entries may be lost or wrong.", """
            Findings remain, because the repair exceeded its cap, the source was empty, or an entry could not be written safely.
            Remedy: Correct the cause, and check the expected values. Then repair with a sufficient `--max`, or correct the entries
            yourself."""),
    AUDIT_INCOMPLETE(Rule.WARNING, "Lost or wrong entries may go unnoticed.", """
            The last pass skipped over a tenth of the entries.
            Remedy: Check that the handler runs and has no `parked_events`, the history keeps the newest events, and a row always gives the
            same content."""),
    AUDIT_PARTIAL(Rule.ADVICE, "Lost or wrong entries may go unnoticed.", """
            The audited system hides some faults from the audit, and `limitations()` names them.
            Remedy: Remove the limitation, or set `allowPartial`."""),
    DOCUMENT_TRIGGER(Rule.ERROR, "No rows are lost.", """
            Documents can be stale, because triggers are missing, disabled or outdated, or their owner lacks
            privileges.
            Remedy: [Install](documents.md#triggers) them with the SQL from `Documents.triggerSql`, enable them, or
            make the owner an appender. A refresh follows. For a view or a query, `fanout documents trigger-sql` prints that SQL
            if its options repeat the whole definition."""),
    DOCUMENT_LEFTOVER(Rule.ADVICE, "No change is lost.", """
            A table has triggers that the definition no longer needs. The advice is withheld while another version is known to run. If a
            replica's version is unknown, it waits for an hour after the last start, and names that replica.
            Remedy: Run the `drop function … cascade` that it gives, unless a named replica, a planned deploy or a rollback needs the
            triggers."""),
    DOCUMENT_DEFINITION(Rule.ERROR, "No rows are lost, but documents may be stale.", """
            The definition no longer fits the database, or a [policy](documents.md#row-level-security) or missing
            privilege stops loading.
            Remedy: Correct the definition, the tables or the role."""),
    DOCUMENT_FAILED(Rule.ERROR, "No rows are lost.", """
            A document is too large or too slow, has a duplicate id, or makes the query fail. It keeps its previous
            content, and the others continue.
            Remedy: Correct the rows or the query. fanout retries on its next change, and every 5 seconds to 21
            minutes. `fanout documents refresh NAME ID...` retries at once."""),
    DOCUMENT_DELETIONS(Rule.ERROR, "The held deletions have not run.", """
            A refresh would delete many documents. It holds them back, because the query may be wrong.
            Remedy: Correct the query, or run `fanout documents confirm-deletions NAME`."""),
    DOCUMENT_REFRESH(Rule.ERROR, "No rows are lost, but documents may be stale.", """
            A refresh cannot list its ids. After a `statement_timeout`, it tries again with ten minutes.
            Remedy: Correct the query or the rows, or cancel the refresh."""),
    DOCUMENT_LOOKUP(Rule.ADVICE, "No change is lost.", """
            Each change scans a table, because a lookup has no index.
            Remedy: Create the index. For a derived lookup, the problem gives the statement."""),
    DOCUMENT_SCAN(Rule.ADVICE, "No change is lost.", """
            Each change reads 10,000 rows or more of one table, to [load a document](documents.md#set-up) or in a lookup.
            Remedy: Create the index that the problem gives, and let the query reach each large table from the id, by equality on
            an indexed column or expression. PostgreSQL computes a grouped subquery or a shared CTE in full, so use a lateral one."""),
    DOCUMENT_QUERY(Rule.ADVICE, "No rows are lost.", """
            A subquery has a clause such as `LIMIT` that may span documents, or the query reads a table
            [recursively](documents.md#trees) and its lookup does not.
            Remedy: Correlate the subquery, or check that your lookups find all that a change affects. For a tree, use `WITH RECURSIVE`
            in the lookup, or `refreshAllOn(..)`. If the lookup finds the descendants in another way, add `/* recursive */` to it."""),
    DOCUMENT_VERSION(Rule.ADVICE, "No rows are lost, but documents may be stale.", """
            The server is [newer than this release knows](documents.md#watch-tables), so only the sweep
            checks the derived lookups. An unchanged definition keeps its stored lookups, and a changed one may get incomplete ones.
            Remedy: Upgrade fanout. Declare a table whose changes refresh all documents with `table(..)` or `refreshAllOn(..)`."""),
    DOCUMENT_FUNCTION(Rule.ADVICE, "No rows are lost, but documents may be stale.", """
            Documents can be stale, because the query calls a function that may read other tables.
            Remedy: Watch those tables, and name the function in `unwatched`."""),
    DOCUMENT_POLICY(Rule.ADVICE, "Documents may be missing.", """
            A table has [row-level security](documents.md#row-level-security), which can hide rows from a query, a lookup or a loader.
            fanout tests only a sample of a large table.
            Remedy: Check that the role sees every row that the documents need; if not, give it `BYPASSRLS` or a policy `using (true)`. Only
            then call `allowRowSecurity()`, because a hidden row then counts as deleted, and the handlers delete its document."""),
    DOCUMENT_DRIFT(Rule.WARNING, "No rows are lost.", """
            The [sweep](documents.md#the-sweep), which compares all documents with their tables, found a difference that no recorded change
            explains. The warning ends after ten minutes and one pass without another.
            Remedy: Look for these causes:
            - Writes under `session_replication_role = replica`, such as logical replication.
            - A table that is not watched, or that only a function or loader reads.
            - A wrong lookup, a missing event, or an aggregate without `order by`."""),
    DOCUMENT_UNSTABLE(Rule.ADVICE, "No rows are lost, but documents may be stale.", """
            A document differs from one load to the next, so the sweep does not pass it on.
            Remedy: Remove the current time and random values from the content, and order each aggregate."""),
    DOCUMENT_CLOCK(Rule.ADVICE, "No rows are lost.", """
            The query reads the clock, which only the sweep follows.
            Remedy: Store the timestamp and compare it when you read, or accept the delay with `unwatched("now")`."""),
    DOCUMENT_SWEEP(Rule.WARNING, "No rows are lost.", """
            The sweep has failed three times in a row, for example because a table is locked or listing ids takes over
            20 seconds.
            Remedy: For a lock, wait for the transaction that holds it, or end it. Otherwise correct the query or the
            rows, or index the id."""),
    DOCUMENT_CHILD(Rule.ERROR, "No rows are lost.", """
            A handler or queue [lacks the documents](documents.md#add-a-handler-later) from before it, or a stream that feeds it, first
            started.
            Remedy: Rebuild it, or name it in `partialChildren`. If the rebuild is refused, call `republish()`, which sends all documents to
            every handler and queue again."""),
    DOCUMENT_ORPHANED(Rule.WARNING, "No rows are lost, but documents may be stale.", """
            Triggers have recorded changes for over a minute, and `NAME.resolver` is not attached.
            Remedy: Start an application that declares the documents. If they were removed, drop their trigger
            functions with `cascade`, and delete their rows from `document_change`."""),
    DOCUMENT_BACKLOG(Rule.WARNING, "No rows are lost, but documents may be stale.", """
            A large change is unfinished after five minutes.
            Remedy: Check that the worker `NAME.refresher` runs."""),
    MAPPING_CHANGED(Rule.ADVICE, "No data is lost.", """
            A search index keeps its old mapping and settings, although the sink declares others.
            Remedy: If the server refuses them, correct them. Then run [`fanout rebuild NAME --beside`](opensearch.md#rebuild-and-verify)."""),
    METADATA_SEARCHED(Rule.ADVICE, "No data is lost.", """
            A search that names no field also matches the entity type and the tenant in the field `fanout`.
            Remedy: Run `fanout rebuild NAME --beside`, or [set the default fields](opensearch.md#search-the-index)."""),
    KEYWORDS_SEARCHED(Rule.ADVICE, "No data is lost.", """
            A `phrase_prefix` search that names no field fails on a keyword field.
            Remedy: Set `lenient` in the query, or [change the default fields](opensearch.md#search-the-index).
            `fanout rebuild NAME --beside` gives each declared keyword a text subfield, unless it has options such as a normalizer."""),
    KAFKA_PARTITIONS_ADDED(Rule.VARIES, "No record is lost.", """
            A compacted topic keeps deleted payloads, because added partitions have moved its keys. It is only a
            warning if the sink cannot check the topic.
            Remedy: [Move to a new topic](kafka.md#do-not-add-partitions-to-a-compacted-topic)."""),
    KAFKA_KEY_CHANGED(Rule.ERROR, "No record is lost.", """
            A compacted topic keeps outdated records, because the sink no longer uses their keys.
            Remedy: [Move to a new topic](kafka.md#do-not-add-partitions-to-a-compacted-topic)."""),
    KAFKA_KEY_SHARED(Rule.VARIES, "Records may be lost.", """
            Compaction can drop an entity's record, because entities share a key. It is only a warning if the sink
            cannot check the topic.
            Remedy: Give each entity its own key or turn compaction off, then rebuild."""),
    FILTER_ROLLOUT(Rule.ERROR, "Only events that were not parked are lost.", """
            A handler or queue keeps events that only [a rolled-back release accepts](changing-streams.md#roll-back-a-filter), or it has
            filtered out those of a second service that used its name.
            Remedy: Deploy a release that accepts them, and fanout requeues them. `fanout resolve` drops them."""),
    NAME_CONFLICT(Rule.ERROR, "A handler may lose events.", """
            Running replicas declare [different handlers with one name](changing-streams.md#use-a-name-in-one-service), or another
            application used it first.
            Remedy: Rename the handler that was added last, or finish the rollout."""),
    HANDLER_DETACHED(Rule.ERROR, "It may lose events.", """
            A running replica declares a `@FanoutHandler` that was detached or renamed.
            Remedy: After a detach, call `children().attach(name)` in that replica. Otherwise rename or remove the handler."""),
    EVENTS_NOT_ROUTED(Rule.ERROR, "Only this stream's readers lose them.", """
            A `@FanoutHandler` or a stream has missed events that went [only to other
            streams](changing-streams.md#add-or-remove-an-entity-type). A rebuild does not replay them, and a replica checks only the events
            since its start.
            - The publisher selects its own streams.
            - Or it gave the events another entity type than the handler expects.
            Remedy: Declare the stream in the publisher, or let it include the others. If you intend this, set the handler's `stream`, or
            append with `publish(..)`. Then run `fanout resolve`. A stream's report returns only for another entity type or a new reader."""),
    ITEMS_UNHANDLED(Rule.ERROR, "No dead item is lost.", """
            In the last day, jobs became dead because no running release handles their types.
            Remedy: Deploy the consumer and requeue, unless you removed it on purpose. Then run `fanout resolve`."""),
    INSTANCE_FILTER_NARROWED(Rule.WARNING, "Events may be lost.", """
            Another replica narrowed the filter of a queue's declared instance for a while.
            Remedy: Check for missed events. Upgrade all replicas, and do not `register` a declared instance. Then run `fanout resolve`."""),
    HISTORY_NOT_PRUNED(Rule.WARNING, "Nothing is lost.", """
            The table `entity` grows, because the entities of expired events without an id wait for an index.
            Remedy: Create the index that the problem names.""");

    /** The cause of {@link #UNOWNED} for a child that may be obsolete. */
    public static final String UNDECLARED = "no running node declares it";

    /** The validity of a report that only a repair or an operator ends. */
    public static final Duration UNTIL_RESOLVED = Duration.ofDays(36_500);

    /** Ends the cause of {@link #NEEDS_REBUILD} if a rebuild was cancelled after its reset. */
    public static final String LEFT_INCOMPLETE = ", so the handler's data is incomplete";

    private static final String CANCELLED = "Its data is incomplete, but the cancel lost no stored event.";
    private static final String NO_LOSS = "^(Nothing|No event) is lost";
    private static final String DROPS_BEHIND = "With dropBehind, expired events are lost";
    private static final String FALLS_BACK = "Failed events reach the fallback.";

    /** How a kind gets its severity. */
    private enum Rule {
        ADVICE(Severity.ADVICE),
        WARNING(Severity.WARNING),
        ERROR(Severity.ERROR),
        /** A warning that becomes an error once the reporter knows that data is affected. */
        VARIES(Severity.WARNING);

        private final Severity lowest;

        Rule(Severity lowest) {
            this.lowest = lowest;
        }
    }

    private static final Map<String, ProblemKind> BY_ID =
            Arrays.stream(values()).collect(Collectors.toUnmodifiableMap(ProblemKind::id, kind -> kind));

    /** Only the inspector finds these. A report with such a name is the application's own, and keeps its severity. */
    public static final Set<ProblemKind> NEVER_REPORTED =
            Set.of(RELAY_STUCK, STUCK, NEEDS_REBUILD, DEAD_QUEUE_ITEMS, QUEUE_FILTER_FAILING);

    /** The kinds that a search sink reports for its serving index. A rebuild ends them. */
    public static final Set<ProblemKind> OF_INDEX = Set.of(MAPPING_CHANGED, METADATA_SEARCHED, KEYWORDS_SEARCHED);

    private final String id = name().toLowerCase(Locale.ROOT);
    private final Rule rule;
    private final String loss;
    private final String description;

    ProblemKind(Rule rule, String loss, String description) {
        this.rule = rule;
        this.loss = loss;
        this.description = description.replaceAll("\n(?!- |Remedy: )", " ");
    }

    /** Returns the kind with an id, or empty for an application's own kind. */
    public static Optional<ProblemKind> of(String id) {
        return Optional.ofNullable(BY_ID.get(id));
    }

    /** Gives a stored warning the severity of its kind. Rows from release 0.12 have advice and some errors as warnings. */
    public static Problem classify(Problem report) {
        return of(report.kind())
                .filter(kind -> report.severity() == Severity.WARNING && !NEVER_REPORTED.contains(kind))
                .map(kind -> kind.problem(report.subject(), report.summary(), report.cause(), report.remedy()))
                .orElse(report);
    }

    /** Starts the remedy with the sentence that says whether anything is lost. Stored reports lack that sentence. */
    public static Problem withLoss(Problem problem, boolean dropsBehind, boolean hasFallback) {
        String loss = of(problem.kind()).map(kind -> kind.loss).orElse("");
        String usual = dropsBehind ? loss.replaceFirst(NO_LOSS, DROPS_BEHIND) : hasFallback ? FALLS_BACK : loss;
        boolean cancelled = NEEDS_REBUILD.is(problem) && problem.cause().endsWith(LEFT_INCOMPLETE);
        String remedy = (cancelled ? CANCELLED : usual) + " " + problem.remedy();
        return loss.isEmpty()
                ? problem
                : new Problem(
                        problem.kind(),
                        problem.subject(),
                        problem.severity(),
                        problem.summary(),
                        problem.cause(),
                        remedy);
    }

    /** Returns the sentence that {@link #withLoss} has added, or an empty string. */
    public static String loss(Problem problem) {
        return of(problem.kind()).stream()
                .flatMap(kind ->
                        Stream.of(kind.loss.replaceFirst(NO_LOSS, DROPS_BEHIND), FALLS_BACK, CANCELLED, kind.loss))
                .filter(problem.remedy()::startsWith)
                .findFirst()
                .orElse("");
    }

    /** Returns the remedy without the sentence on loss. */
    public static String nextStep(Problem problem) {
        return problem.remedy().substring(loss(problem).length()).stripLeading();
    }

    /** Returns the value of {@link Problem#kind()}. */
    public String id() {
        return id;
    }

    public boolean is(Problem problem) {
        return id.equals(problem.kind());
    }

    /** Returns whether a problem says that a child's deliveries fail, for whatever cause. */
    public static boolean isFailing(Problem problem) {
        return STORE_DOWN.is(problem) || HANDLER_FAILING.is(problem);
    }

    /** Returns the severity, given whether data is known to be stuck or wrong. Most kinds have only one. */
    public Severity severity(boolean affectsData) {
        return rule == Rule.VARIES && affectsData ? Severity.ERROR : rule.lowest;
    }

    /** Returns the meaning and the general remedy, with a line for each and for each case. A problem's own remedy names its subject. */
    public String description() {
        return description;
    }

    /** Returns whether no node declares a problem's child. Only then may a remedy suggest detaching it. */
    public static boolean isUndeclared(Problem problem) {
        return UNOWNED.is(problem) && problem.cause().equals(UNDECLARED);
    }

    public Problem problem(String subject, String cause, String remedy) {
        return problem(false, subject, cause, remedy);
    }

    public Problem problem(String subject, String summary, String cause, String remedy) {
        return problem(false, subject, summary, cause, remedy);
    }

    public Problem problem(boolean affectsData, String subject, String cause, String remedy) {
        return new Problem(id, subject, severity(affectsData), cause, remedy);
    }

    public Problem problem(boolean affectsData, String subject, String summary, String cause, String remedy) {
        return new Problem(id, subject, severity(affectsData), summary, cause, remedy);
    }
}
