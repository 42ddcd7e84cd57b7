-- Reads the requeue and discard requests of a child's partition: an operator's first, and then scheduled retries (wish_up_to = 0), each oldest first.
-- Parameters: 1 attachment · 2 partition · 3 limit
-- Reads: parked_entity by parked_entity_request, which holds only open requests; entity by primary key · Locks: nothing
select b.entity_no, t.tenant, t.type, t.id, b.wish, b.wish_up_to, b.asks
  from (select p.entity_no, p.wish, p.wish_up_to, p.asks, p.asked_at
          from ${schema}.parked_entity p
         where p.attachment = ? and p.partition = ? and p.wish is not null
         order by p.wish_up_to = 0, p.asked_at, p.entity_no
         limit ?) b
 cross join lateral (select k.tenant, k.type, k.id from ${schema}.entity k where k.no = b.entity_no limit 1) t
 order by b.wish_up_to = 0, b.asked_at, b.entity_no
