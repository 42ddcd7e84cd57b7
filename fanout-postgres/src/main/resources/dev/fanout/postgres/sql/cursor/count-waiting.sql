-- Counts the parked entities that wait for an automatic retry, by the rule in retry-parked.sql.
-- It includes a rejected event whose fallback start-fallbacks.sql has yet to request.
-- It also counts those that are parked for a queue's instances. :stale_micros is the age at which the retries end.
-- Returns, for each attachment that has such entities: its number, their count, the count of its other parked entities, and the
--   cause of one of those. Each count ends at :limit.
-- Entities with the same state and number of retries are one range of parked_entity_state, in which those after "since" wait.
-- Without that index, one scan replaces the ranges, as in retry-parked.sql.
-- Reads: parked_entity by parked_entity_state, three probes per range; all of queue_block; attachment and queue (small);
--   queue_instance by primary key; pg_index · Locks: nothing
with recursive setup as materialized (
    select pg_catalog.statement_timestamp() - :stale_micros::bigint * interval '1 microsecond' as stale_until,
           array(select a.no from ${schema}.attachment a where a.has_fallback) as with_fallback,
           exists (select from pg_catalog.pg_index i
                    where i.indexrelid = pg_catalog.to_regclass('${schema}.parked_entity_state') and i.indisvalid) as has_index
), steps (attachment, state, retries) as (
    select -1, 0, 0 from setup s where s.has_index
    union all
    select n.*
      from steps p
     cross join lateral (select k.attachment, ${include:parked-state k}, k.scheduled_retries
                           from ${schema}.parked_entity k
                          where (k.attachment, ${include:parked-state k}, k.scheduled_retries) > (p.attachment, p.state, p.retries)
                            and k.last_tried_at > '-infinity'
                          order by 1, 2, 3 limit 1) n
), ranges as materialized (
    select p.*, case when p.state = 1 and p.retries < :retries::integer then s.stale_until
                     when p.state = 2 and p.attachment = any (s.with_fallback) then '-infinity' else 'infinity' end as since
      from steps p, setup s
)
select c.attachment, least(count(*) filter (where c.automatic), :limit::integer),
       least(count(*) filter (where c.automatic is not true), :limit::integer),
       min(c.cause collate "C") filter (where c.automatic is not true)
  from (select a.attachment, b.cause, w.automatic
          from (select distinct r.attachment from ranges r) a
         cross join (values (true), (false)) w (automatic)
         cross join lateral (
               select e.cause
                 from ranges r
                cross join lateral (select k.cause from ${schema}.parked_entity k
                                     where k.attachment = r.attachment and ${include:parked-state k} = r.state
                                       and k.scheduled_retries = r.retries and k.last_tried_at > '-infinity'
                                       and k.last_tried_at > case when w.automatic then r.since else '-infinity' end
                                       and k.last_tried_at <= case when w.automatic then 'infinity' else r.since end
                                     order by k.last_tried_at limit :limit::integer) e
                where r.attachment = a.attachment
                limit :limit::integer) b
         union all
        select b.attachment, b.cause,
               case ${include:parked-state b}
               when 1 then b.scheduled_retries < :retries::integer and b.last_tried_at > s.stale_until
               when 2 then b.attachment = any (s.with_fallback) end
          from ${schema}.parked_entity b, setup s
         where not (select has_index from setup)
         union all
        select a.no, b.cause,
               b.automatic and b.scheduled_retries < :retries::integer and b.tried_at > (select stale_until from setup)
          from ${schema}.queue_block b
         cross join lateral (select k.removed_at from ${schema}.queue_instance k where k.no = b.instance limit 1) i
          join ${schema}.queue q on q.no = b.queue
          join ${schema}.attachment a on a.child = q.name and a.detached_at is null
         where b.parked and i.removed_at is null) c
 group by c.attachment
having count(*) filter (where c.automatic) > 0
 order by c.attachment
