-- Reads the requeue and discard requests of a child's partition, oldest first.
-- Parameters: 1 attachment · 2 partition · 3 limit
-- Reads: parked_entity by parked_entity_wish, which holds only open requests; entity by primary key · Locks: nothing
select b.entity_no, t.tenant, t.type, t.id, b.wish, b.wish_up_to, b.asks
  from ${schema}.parked_entity b
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = b.entity_no limit 1) t
 where b.attachment = ? and b.partition = ? and b.wish is not null
 order by b.asked_at, b.entity_no
 limit ?
