-- Deletes old events, and records that the history of their streams is incomplete.
-- Parameters: 1 seq to start after · 2 cutoff time (microseconds) · 3 limit · 4 cutoff time (microseconds)
-- Reads: event by a range of its primary key; log, outbox, parked_event, queue_item, queue_held, queue_undecided and tenant_log, all of them · Writes: event, pruned
-- Locks: those rows
-- Returns how many were removed, and the highest seq among them.
-- MUST be one statement: in a single snapshot, a committed event is in the outbox, in the log, or has left both. Every event from
-- the oldest that either table references is kept.
-- Parked and queued events can outlive log retention, so they are kept individually and do not protect all newer events.
-- The same holds for a tenant's last event after it has left the log: without it, a sequential reader of the tenant would stop
-- there.
-- Later versions of such an entity are kept too. Versions are deleted oldest first, so that no history has a gap and an append's
-- idempotency key, stored on its first event, is deleted before its other events.
-- An entity's newest event is always kept: only events with a successor are deleted.
-- The waiting entities are searched in a sorted array (width_bucket is a binary search), and OFFSET 0 keeps the successor test an index
-- probe: without statistics, the planner runs either join as a nested loop over all rows.
with oldest as materialized (
    select least((select min(l.event_seq) from ${schema}.log l), (select min(o.event_seq) from ${schema}.outbox o)) as seq
), waiting as materialized (
    select w.entity_no, min(w.version) as version
      from (select i.entity_no, i.version from ${schema}.queue_item i
            union all
            select h.entity_no, h.version from ${schema}.queue_held h
            union all
            select u.entity_no, u.version from ${schema}.queue_undecided u
            union all
            select p.entity_no, p.version from ${schema}.parked_event p
            union all
            select t.entity_no, t.version from ${schema}.tenant_log t) w
     group by w.entity_no
), sorted as materialized (
    select coalesce(pg_catalog.array_agg(w.entity_no order by w.entity_no), '{}') as entities,
           pg_catalog.array_agg(w.version order by w.entity_no) as versions
      from waiting w
), old as materialized (
    select v.ctid
      from ${schema}.event v
     cross join lateral (select pg_catalog.width_bucket(v.entity_no, (select s.entities from sorted s)) as nth offset 0) w
     where v.seq > ? and v.seq < coalesce((select o.seq from oldest o), 9223372036854775807)
       and v.occurred_at < timestamptz 'epoch' + ?::bigint * interval '1 microsecond'
       and exists (select from ${schema}.event s where s.entity_no = v.entity_no and s.version = v.version + 1 offset 0)
       and ((select s.entities from sorted s)[w.nth] = v.entity_no and (select s.versions from sorted s)[w.nth] <= v.version) is not true
     order by v.seq limit ?
), removed as (
    delete from ${schema}.event e where e.ctid = any (array(select o.ctid from old o)) returning e.seq, e.streams
), recorded as (
    insert into ${schema}.pruned as p (stream, before)
    select distinct s.no, timestamptz 'epoch' + ?::bigint * interval '1 microsecond'
      from removed r cross join lateral unnest(r.streams) s (no)
    on conflict (stream) do update set before = greatest(p.before, excluded.before)
)
select count(*), coalesce(max(r.seq), 0) from removed r
