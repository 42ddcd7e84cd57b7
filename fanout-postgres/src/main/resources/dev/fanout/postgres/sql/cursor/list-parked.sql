-- Lists a child's parked entities, oldest first, each with its number of parked events.
-- The event's id is null if pruning removed the event while it was being parked.
-- Parameters: 1 whether to count the events · 2 attachment · 3 limit
-- Reads: parked_entity by parked_entity_order, which needs the test for '-infinity'; entity and event by their keys;
--   parked_event, a range of the primary key per entity listed, if it counts
-- Locks: nothing · Each search for problems calls it for a child with parked entities.
select t.tenant, t.type, t.id, b.version, e.id, b.cause, b.attempts,
       (date_part('epoch', b.parked_at) * 1000000)::bigint, (date_part('epoch', b.last_tried_at) * 1000000)::bigint,
       (select count(*) from ${schema}.parked_event p where ? and p.attachment = b.attachment and p.entity_no = b.entity_no)
  from (select * from ${schema}.parked_entity o
         where o.attachment = ? and o.parked_at > '-infinity'
         order by o.parked_at, o.entity_no limit ?) b
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = b.entity_no limit 1) t
  left join lateral (select v.id from ${schema}.event v where v.entity_no = b.entity_no and v.version = b.version limit 1) e on true
 order by b.parked_at, b.entity_no
