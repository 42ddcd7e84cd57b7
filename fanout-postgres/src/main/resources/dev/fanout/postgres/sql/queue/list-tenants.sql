-- Lists the tenants that have instances of a queue, for operators.
-- Parameters: 1 queue name · 2 the tenant to start after · 3 limit
-- Reads: queue, queue_instance by queue_instance_id · Locks: nothing
select distinct i.tenant
  from ${schema}.queue_instance i
 where i.queue = (select q.no from ${schema}.queue q where q.name = ?) and i.tenant > ? and i.removed_at is null
 order by i.tenant
 limit ?
