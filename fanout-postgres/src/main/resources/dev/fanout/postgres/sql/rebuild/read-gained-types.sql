-- Reads a batch of the events from before a gain. Returns each type, whether one of its events is outside the gain's roots, and its
-- last seq. The type is null for the events that are not in :stream, or with :passed_only, that were ahead of the gain's cursors.
-- Reads: event by a range of the primary key; with :passed_only also outbox, and log from those cursors on · Locks: nothing
with gain as materialized (
    select g."upTo" as up_to, g.roots, g.cursors, ${include:roots :stream::integer} as current_roots
      from ${schema}.attachment a
     cross join lateral pg_catalog.jsonb_to_recordset(${include:open-gains a}) g (id bigint, "upTo" bigint, roots integer[], cursors jsonb)
     where a.child = :child and g.id = :gain
), batch as materialized (
    select v.seq, v.type, v.streams from ${schema}.event v
     where v.seq > :after_seq and v.seq <= (select g.up_to from gain g) order by v.seq limit :limit
), ahead (seq) as (
    select o.event_seq from gain g join ${schema}.outbox o on o.stream = any (g.current_roots) where :passed_only
    union all
    select l.event_seq
      from gain g join ${schema}.stream s on g.cursors -> s.no::text is not null
     cross join lateral pg_catalog.generate_series(0, s.partitions - 1) n
     cross join lateral (select k.event_seq from ${schema}.log k
                          where k.stream = s.no and k.partition = n and k.position >= coalesce((g.cursors -> s.no::text ->> n)::bigint, 0)
                            and k.event_seq > :after_seq and k.event_seq <= (select max(b.seq) from batch b) offset 0) l
     where :passed_only
)
select e.type, pg_catalog.bool_or(e.outside), max(e.seq)
  from (select u.seq, case when pg_catalog.bool_and(u.passed) then min(u.type) end, pg_catalog.bool_or(u.outside)
          from (select b.seq, b.type, b.streams && g.current_roots, not b.streams && g.roots from batch b cross join gain g
                union all
                select h.seq, null, false, null from ahead h where h.seq > :after_seq and h.seq <= (select max(b.seq) from batch b))
               u (seq, type, passed, outside)
         group by u.seq) e (seq, type, outside)
 group by e.type
