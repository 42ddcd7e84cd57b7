-- Records the entities for which instances' filter functions have failed, with the queue's checkpoint.
-- Reads: queue_instance by primary key · Writes: queue_block · Locks: those rows
-- MUST follow advance-one.sql and lock-queue-instances.sql in its transaction.
insert into ${schema}.queue_block as b (partition, instance, entity_no, attempts, parked, cause, queue, tenant, automatic)
select :partition::integer, n.instance, n.entity_no, n.attempts, n.parked, n.cause, i.queue, i.tenant, n.parked
  from unnest(:instances::bigint[], :entities::bigint[], :attempts::integer[], :parked::boolean[], :causes::text[]) n (instance, entity_no,
           attempts, parked, cause)
 cross join lateral (select k.queue, k.tenant, k.removed_at from ${schema}.queue_instance k where k.no = n.instance limit 1) i
 where i.removed_at is null
on conflict (instance, entity_no) do update
   set attempts = excluded.attempts, parked = excluded.parked, cause = excluded.cause, tried_at = excluded.tried_at,
       automatic = b.automatic or excluded.automatic
