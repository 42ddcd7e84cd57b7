-- Lists a child's selected parked entities after a position, oldest first, each with its number of parked events and its entity number.
-- The event's id is null if pruning removed the event while it was being parked.
-- Reads: parked_entity by parked_entity_order, which needs the test for '-infinity'; entity and event by their keys;
--   parked_event, a range of the primary key per entity listed, if :counted
-- Locks: nothing · Each search for problems calls it for a child with parked entities.
select t.tenant, t.type, t.id, b.version, e.id, b.cause, b.attempts,
       (extract(epoch from b.parked_at) * 1000000)::bigint, (extract(epoch from b.last_tried_at) * 1000000)::bigint,
       (select count(*) from ${schema}.parked_event p where :counted and p.attachment = b.attachment and p.entity_no = b.entity_no), b.entity_no
  from (select * from ${schema}.parked_entity o
         where ${include:parked-selection}
           and (o.parked_at, o.entity_no) > (:after_parked_at::timestamptz, :after_entity) and o.parked_at > '-infinity'
         order by o.parked_at, o.entity_no limit :limit) b
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = b.entity_no limit 1) t
  left join lateral (select v.id from ${schema}.event v where v.entity_no = b.entity_no and v.version = b.version limit 1) e on true
 order by b.parked_at, b.entity_no
