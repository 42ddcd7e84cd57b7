-- Removes an instance: it gets nothing more, and what waits for it is swept away later. Its row stays until every node has heard of it.
-- Parameters: 1 queue · 2 tenant · 3 id
-- Writes: queue_instance · Locks: that row · Index: queue_instance_id
-- MUST follow lock-queue.sql in its transaction: the number is drawn under the lock.
update ${schema}.queue_instance i
   set removed_at = pg_catalog.clock_timestamp(), change = pg_catalog.nextval('${schema}.queue_change')
 where i.queue = ? and i.tenant = ? and i.id = ? and i.removed_at is null
