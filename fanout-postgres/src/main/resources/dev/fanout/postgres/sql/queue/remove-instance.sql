-- Marks an instance as removed. It receives no more items, and the sweep deletes its pending ones. The row stays until every node
-- has seen the removal.
-- Parameters: 1 queue · 2 tenant · 3 id
-- Writes: queue_instance · Locks: that row · Index: queue_instance_id
-- MUST follow lock-queue.sql in the same transaction, so that the change number is allocated under the lock.
update ${schema}.queue_instance i
   set removed_at = pg_catalog.clock_timestamp(), change = pg_catalog.nextval('${schema}.queue_change')
 where i.queue = ? and i.tenant = ? and i.id = ? and i.removed_at is null
