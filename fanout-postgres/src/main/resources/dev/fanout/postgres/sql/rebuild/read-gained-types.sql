-- Reads a batch of the events from before a gain. Returns each type, whether one of its events is outside the gain's roots, and its
-- last seq. The type is null for the events that are erased or not in :stream. If :limited, it is also null for those outside :types, and for
-- the events that the child has not passed (see Gains.Passed). A negative :entity is a negated seq (see AppendOrderSource).
-- Reads: event by a range of the primary key; if :limited also outbox, log around the batch's time or from the gain's cursors on,
--   and for each event of those types parked_event, gate and parked_entity by primary key · Locks: nothing
with gain as materialized (
    select a.no, g."upTo" as up_to, g.roots, g.cursors, g.ahead, ${include:roots :stream::integer} as current_roots,
           array(select u.no from ${schema}.attachment u where g.cursors -> u.target::text is not null) || a.no as path
      from ${schema}.attachment a
     cross join lateral pg_catalog.jsonb_to_recordset(${include:open-gains a})
           g (id bigint, "upTo" bigint, roots integer[], cursors jsonb, ahead bigint[])
     where a.child = :child and g.id = :gain
), batch as materialized (
    select v.seq, v.type, v.streams, v.entity_no, v.version, v.occurred_at,
           v.deleted and v.headers ->> 'fanout-erased' = 'true' as erased
      from ${schema}.event v
     where v.seq > :after_seq and v.seq <= (select g.up_to from gain g) order by v.seq limit :limit
), judged as materialized (
    select b.seq, b.type, b.occurred_at,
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
                                 where p.attachment = g.no and p.entity_no = b.entity_no offset 0) end as passed,
           not b.streams && g.roots as outside
      from batch b cross join gain g
), unread as materialized (
    select s.no as stream, n as partition, coalesce((g.cursors -> s.no::text ->> n)::bigint, 0) as position
      from gain g join ${schema}.stream s on g.cursors -> s.no::text is not null
     cross join lateral pg_catalog.generate_series(0, s.partitions - 1) n
), near (seq) as materialized (
    select pg_catalog.unnest(g.ahead) from gain g
    union all
    select o.event_seq from gain g join ${schema}.outbox o on o.stream = any (g.current_roots)
    union all
    select l.event_seq
      from (select min(j.occurred_at) as since, max(j.occurred_at) + interval '1 minute' as until
              from judged j where j.passed having count(*) > 0) t
     cross join lateral (select u.stream, u.partition,
                                greatest(u.position, ${schema}.position_since(u.stream, u.partition, t.since)) as first,
                                ${schema}.position_since(u.stream, u.partition, t.until) as last
                           from unread u offset 0) r
     cross join lateral (select k.event_seq from ${schema}.log k
                          where k.stream = r.stream and k.partition = r.partition and k.position between r.first and r.last offset 0) l
), ahead (seq) as (
    select n.seq from near n
    union all
    -- The times are only a hint, so an event that was not found there needs the whole backlog. Reading that for each batch would
    -- cost the square of a held log. An event that is not found here either ends the search for its type.
    select l.event_seq
      from unread u
     cross join lateral (select k.event_seq from ${schema}.log k
                          where k.stream = u.stream and k.partition = u.partition and k.position >= u.position
                            and k.event_seq > :after_seq and k.event_seq <= (select max(b.seq) from batch b) offset 0) l
     where exists (select j.seq from judged j where j.passed except select n.seq from near n)
)
select e.type, pg_catalog.bool_or(e.outside), max(e.seq)
  from (select u.seq, case when pg_catalog.bool_and(u.passed) then min(u.type) end, pg_catalog.bool_or(u.outside)
          from (select j.seq, j.type, j.passed, j.outside from judged j
                union all
                select h.seq, null, false, null from ahead h
                 where :limited and h.seq > :after_seq and h.seq <= (select max(b.seq) from batch b))
               u (seq, type, passed, outside)
         group by u.seq) e (seq, type, outside)
 group by e.type
