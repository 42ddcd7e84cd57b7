-- Locks a queue, and then one of its instances.
-- Parameters: 1 queue name · 2 tenant · 3 id
-- Returns the instance's number.
-- Reads: queue, queue_instance by queue_instance_id · Locks: both rows, to the end of the transaction
select i.no from ${schema}.queue_instance i
 where i.queue = (select q.no from ${schema}.queue q where q.name = ? for no key update)
   and i.tenant = ? and i.id = ? and i.removed_at is null
   for no key update
