-- Removes old events, and notes for the streams that they went to that their history is not whole any more.
-- Parameters: 1 seq behind which to begin · 2 moment (microseconds) · 3 how many at the most · 4 moment (microseconds)
-- Reads: event by a range of its primary key; log, outbox, parked_event, queue_item, queue_held, queue_undecided and tenant_log, all of them · Writes: event, pruned
-- Locks: those rows
-- Returns how many were removed, and the highest seq among them.
-- MUST be one statement: in its snapshot an event that is committed is in the outbox, in the log, or through with both. What either of them still
-- points to is not older than the oldest that they point to.
-- What is parked, or waits in the lines of queues, may wait for longer than the log keeps it, and must not keep all that is newer.
-- So does the last event of a tenant, which has left the log: without it, whoever reads a tenant's events one by one would be at an end there.
-- What came after such an event of the same entity stays, too: versions go from the first on, so that no history has a hole, and the key of an
-- append, which is on its first event, goes before the others.
-- The newest event of an entity stays: its successor is looked for.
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
), noted as (
    insert into ${schema}.pruned as p (stream, before)
    select distinct s.no, timestamptz 'epoch' + ?::bigint * interval '1 microsecond'
      from removed r cross join lateral unnest(r.streams) s (no)
    on conflict (stream) do update set before = greatest(p.before, excluded.before)
)
select count(*), coalesce(max(r.seq), 0) from removed r
