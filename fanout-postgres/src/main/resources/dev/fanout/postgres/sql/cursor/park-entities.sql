-- Parks entities, or records another failed attempt: attempts add up, the parking time stays, and the executed request is cleared.
-- MUST NOT clear a newer request than the executed one: the operator may have fixed the cause in between.
-- :answered holds the numbers of the executed requests (0 for none). :automatic marks the failures that start automatic retries.
-- A retry is a single attempt, so only the fifth other failure in a row ends the automatic retries: a later event may fail just once.
-- The event's own count starts afresh with each version (see EventAttempts).
-- It also starts afresh if a failure ends the retries without counting, so that no fallback follows.
-- An event that a filter has rejected has no count, and so no event_version: no release ends its attempts or starts its fallback.
-- :undecided marks the failures of the database. The first in a row stores its time, and any other failure clears it.
-- Writes: parked_entity (upsert by primary key) · Locks: those rows, in the order of their entities as in request-parked-action.sql: no deadlock
insert into ${schema}.parked_entity as b (attachment, partition, entity_no, version, cause, attempts, asks, retryable_attempt, automatic_attempt,
       event_version, event_attempts, rejected_by, undecided_version, undecided_since)
select :attachment, :partition, n.entity_no, n.version, n.cause, n.attempts, n.answered, case when n.retryable then n.attempts end,
       case when n.automatic then n.attempts end, case when n.rejected_by is null then n.version end, n.attempts, n.rejected_by,
       case when n.undecided then n.version end, case when n.undecided then pg_catalog.clock_timestamp() end
  from unnest(:entities::bigint[], :versions::bigint[], :causes::text[], :attempts::integer[], :answered::integer[], :retryable::boolean[],
           :automatic::boolean[], :rejected_by::text[], :undecided::boolean[])
       n (entity_no, version, cause, attempts, answered, retryable, automatic, rejected_by, undecided)
 order by n.entity_no
on conflict (attachment, entity_no) do update
   set version = excluded.version, cause = excluded.cause, attempts = b.attempts + excluded.attempts,
       last_tried_at = excluded.last_tried_at, event_version = excluded.event_version, rejected_by = excluded.rejected_by,
       event_attempts = excluded.attempts + case when excluded.attempts = 0 and excluded.retryable_attempt is null
                                                      and b.retryable_attempt = b.attempts then 0
                                                 when b.event_version = excluded.version then b.event_attempts
                                                 when b.version = excluded.version and b.rejected_by is null then 1 else 0 end,
       summary = case when b.event_version = excluded.event_version then b.summary end,
       undecided_version = excluded.undecided_version,
       undecided_since = case when b.undecided_version = excluded.undecided_version then b.undecided_since else excluded.undecided_since end,
       retryable_attempt = b.attempts + excluded.retryable_attempt,
       automatic_attempt = b.attempts + coalesce(excluded.automatic_attempt,
           case when b.automatic_attempt = b.attempts and b.other_failures < 4 then excluded.retryable_attempt end),
       other_failures = case when excluded.automatic_attempt is null then b.other_failures + 1 else 0 end,
       scheduled_retries = case when b.version = excluded.version then b.scheduled_retries else 0 end,
       wish = case when b.asks > excluded.asks then b.wish end,
       wish_up_to = case when b.asks > excluded.asks then b.wish_up_to end,
       asked_at = case when b.asks > excluded.asks then b.asked_at end
