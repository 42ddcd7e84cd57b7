-- Reads a batch of the events from before a gain. Returns each type, whether one of its events is outside the gain's roots, and its
-- last seq. The type is null for the events that are erased or not in :stream. If :limited, it is also null for those outside :types, and for
-- the events that the child has not passed (see Gains.Passed). A negative :entity is a negated seq (see AppendOrderSource).
-- Reads: event by a range of the primary key; if :limited also outbox, log from the gain's cursors on, and for each event of those
--   types parked_event, gate and parked_entity by primary key · Locks: nothing
with gain as materialized (
    select a.no, g."upTo" as up_to, g.roots, g.cursors, g.ahead, ${include:roots :stream::integer} as current_roots,
           array(select u.no from ${schema}.attachment u where g.cursors -> u.target::text is not null) || a.no as path
      from ${schema}.attachment a
     cross join lateral pg_catalog.jsonb_to_recordset(${include:open-gains a})
           g (id bigint, "upTo" bigint, roots integer[], cursors jsonb, ahead bigint[])
     where a.child = :child and g.id = :gain
), batch as materialized (
    select v.seq, v.type, v.streams, v.entity_no, v.version, v.deleted and v.headers ->> 'fanout-erased' = 'true' as erased
      from ${schema}.event v
     where v.seq > :after_seq and v.seq <= (select g.up_to from gain g) order by v.seq limit :limit
), ahead (seq) as (
    select pg_catalog.unnest(g.ahead) from gain g
    union all
    select o.event_seq from gain g join ${schema}.outbox o on o.stream = any (g.current_roots)
    union all
    select l.event_seq
      from gain g join ${schema}.stream s on g.cursors -> s.no::text is not null
     cross join lateral pg_catalog.generate_series(0, s.partitions - 1) n
     cross join lateral (select k.event_seq from ${schema}.log k
                          where k.stream = s.no and k.partition = n and k.position >= coalesce((g.cursors -> s.no::text ->> n)::bigint, 0)
                            and k.event_seq > :after_seq and k.event_seq <= (select max(b.seq) from batch b) offset 0) l
)
select e.type, pg_catalog.bool_or(e.outside), max(e.seq)
  from (select u.seq, case when pg_catalog.bool_and(u.passed) then min(u.type) end, pg_catalog.bool_or(u.outside)
          from (select b.seq, b.type,
                       case when b.erased or not b.streams && g.current_roots then false
                            when not :limited then true
                            when b.type <> all (:types::text[]) then false
                            when exists (select from ${schema}.parked_event k
                                          where k.attachment = any (g.path) and k.entity_no = b.entity_no and k.version = b.version offset 0)
                                 then false
                            else b.seq <= -:entity::bigint or (b.entity_no, b.version) <= (:entity::bigint, :version::bigint)
                                 or exists (select from ${schema}.gate t
                                             where t.attachment = g.no and t.entity_no = b.entity_no and t.version >= b.version offset 0)
                                 or exists (select from ${schema}.parked_entity p
                                             where p.attachment = g.no and p.entity_no = b.entity_no offset 0) end,
                       not b.streams && g.roots
                  from batch b cross join gain g
                union all
                select h.seq, null, false, null from ahead h
                 where :limited and h.seq > :after_seq and h.seq <= (select max(b.seq) from batch b))
               u (seq, type, passed, outside)
         group by u.seq) e (seq, type, outside)
 group by e.type
