-- Deletes old events, and records that the history of their streams is incomplete.
-- Reads: event by a range of its primary key; log, outbox, parked_event, queue_item, queue_held, queue_undecided and tenant_log, all of them · Writes: event, event_outcome, timer, pruned, pruned_type
-- Locks: those rows
-- Returns how many were removed, and the highest seq among them.
-- MUST be one statement: in a single snapshot, a committed event is in the outbox, in the log, or has left both.
-- Versions are deleted oldest first, so that no history has a gap and an append's idempotency key, stored on its first event, is
-- deleted before its other events. An entity is skipped if an earlier batch kept one of its events.
-- The delete goes by seq: by ctid, it would skip an event that another transaction has just updated.
-- An entity's newest event is always kept: only events with a successor are deleted.
-- The waiting entities are searched in a sorted array (width_bucket is a binary search), and OFFSET 0 keeps the successor test an index
-- probe: without statistics, the planner runs either join as a nested loop over all rows.
with recursive ${include:ended-sets}, ${include:pruning-guards}, old as materialized (
    select v.seq
      from ${schema}.event v
     cross join lateral (select pg_catalog.width_bucket(v.entity_no, (select s.entities from sorted s)) as nth offset 0) w
     where v.seq > :after_seq and v.seq < coalesce((select o.seq from oldest o), 9223372036854775807)
       and v.occurred_at < timestamptz 'epoch' + :cutoff_micros::bigint * interval '1 microsecond'
       and exists (select from ${schema}.event s where s.entity_no = v.entity_no and s.version = v.version + 1 offset 0)
       and ((select s.entities from sorted s)[w.nth] = v.entity_no and (select s.versions from sorted s)[w.nth] <= v.version) is not true
       and (select f.seq from ${schema}.event f where f.entity_no = v.entity_no order by f.version limit 1) > :after_seq
     order by v.seq limit :limit
), removed as (
    delete from ${schema}.event e where e.seq = any (array(select o.seq from old o))
    returning e.seq, e.streams, e.entity_no, e.version, e.deleted, e.type
), ${include:outdated-timers}, ${include:pruned-outcomes}, ${include:pruned-types}, recorded as (
    insert into ${schema}.pruned as p (stream, before)
    select distinct s.no, timestamptz 'epoch' + :cutoff_micros::bigint * interval '1 microsecond'
      from removed r cross join lateral unnest(r.streams) s (no)
    on conflict (stream) do update set before = greatest(p.before, excluded.before)
)
select count(*), coalesce(max(r.seq), 0) from removed r
