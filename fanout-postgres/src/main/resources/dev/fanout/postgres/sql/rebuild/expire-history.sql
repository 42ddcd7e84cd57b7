-- Examines one batch of the history, deletes the expired events that nothing needs, and records that the history of their streams is
-- incomplete. It protects the same events as prune-history.sql, and also those of the given streams.
-- Parameters: 1 cutoff time (microseconds) · 2 streams whose history is needed (integer[]) · 3 seq to start after · 4 events to examine
-- Reads: log, the first 1,024 records of each partition; event by a range of its primary key, up to the first of their events.
--   If an expired event has a successor: all of the tables in pruning-guards.sql, but log and outbox only if such an event is not
--   kept individually · Writes: event, event_outcome, timer, pruned, pruned_type · Locks: those rows
-- Returns how many were removed, the seq to continue after, whether more expired events may follow, and the needed streams that have
--   expired events in this batch.
-- MUST be one statement: in a single snapshot, a committed event is in the outbox, in the log, or has left both. The scan stops at the
-- oldest event that either table references.
-- Only a prefix of an entity's stored versions is deleted, so that no history has a gap after an earlier batch kept a version.
-- The delete goes by seq: by ctid, it would skip an event that another transaction has just updated.
-- See prune-history.sql for width_bucket and OFFSET 0.
with recursive given as materialized (
    select timestamptz 'epoch' + ?::bigint * interval '1 microsecond' as cutoff, ?::integer[] as needed,
           ?::bigint as after_seq, ?::integer as size
), held as materialized (
    -- Nothing from here on can be removed, because this is never below oldest. A scan that waits for a held log therefore
    -- examines nothing, and does not read the whole log in each pass.
    select coalesce(min(l.event_seq), 9223372036854775807) as seq
      from head h
     cross join lateral (select g.event_seq from ${schema}.log g
                          where g.stream = h.stream and g.partition = h.partition order by g.position limit 1024) l
     where l.event_seq not in (select k.event_seq from head k)
), examined as materialized (
    select v.seq, v.entity_no, v.version, v.streams, v.occurred_at < (select g.cutoff from given g) as expired
      from ${schema}.event v
     where v.seq > (select g.after_seq from given g) and v.seq < (select h.seq from held h)
     order by v.seq limit (select g.size from given g)
), superseded as materialized (
    select v.* from examined v
     where v.expired and not v.streams && (select g.needed from given g)
       and exists (select from ${schema}.event s where s.entity_no = v.entity_no and s.version = v.version + 1 offset 0)
), ${include:ended-sets}, ${include:pruning-guards}, numbered as materialized (
    select v.seq, v.entity_no, v.version, row_number() over (partition by v.entity_no order by v.version) as nth
      from superseded v
     cross join lateral (select pg_catalog.width_bucket(v.entity_no, (select s.entities from sorted s)) as nth offset 0) w
     where ((select s.entities from sorted s)[w.nth] = v.entity_no and (select s.versions from sorted s)[w.nth] <= v.version) is not true
), candidate as materialized (
    select v.seq, v.seq >= coalesce((select o.seq from oldest o), 9223372036854775807) as in_transit
      from numbered v
     where v.version - v.nth + 1 = (select f.version from ${schema}.event f where f.entity_no = v.entity_no order by f.version limit 1)
), removed as (
    delete from ${schema}.event e where e.seq = any (array(select c.seq from candidate c where not c.in_transit))
    returning e.streams, e.entity_no, e.version, e.deleted, e.type
), ${include:outdated-timers}, ${include:pruned-outcomes}, ${include:pruned-types}, recorded as (
    insert into ${schema}.pruned as p (stream, before)
    select distinct s.no, (select g.cutoff from given g)
      from removed r cross join lateral unnest(r.streams) s (no)
    on conflict (stream) do update set before = greatest(p.before, excluded.before)
)
select (select count(*) from removed),
       coalesce(c.stop - 1, x.last_expired, g.after_seq),
       (c.stop is null and x.events = g.size and x.last_expired = x.last_examined) is true,
       array(select n.no from unnest(g.needed) n (no)
              where exists (select from examined v
                             where v.expired and v.streams @> array[n.no]
                               and exists (select from ${schema}.event s
                                            where s.entity_no = v.entity_no and s.version = v.version + 1 offset 0)
                            offset 0))
  from given g,
       (select min(c.seq) as stop from candidate c where c.in_transit) c,
       (select count(*) as events, max(v.seq) as last_examined, max(v.seq) filter (where v.expired) as last_expired from examined v) x
