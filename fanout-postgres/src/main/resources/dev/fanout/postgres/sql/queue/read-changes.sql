-- Reads instances of a queue that were registered, changed or removed since a change, as they are now.
-- Parameters: 1 queue name · 2 number of the last change that is known · 3 limit
-- Reads: queue, queue_instance by queue_instance_change: one probe where there is nothing new · Locks: nothing
select i.no, i.change, i.removed_at is not null, i.late, i.tenant, i.id, i.depth_limit, i.filter::text, i.function, i.config::text,
       i.all_tenants
  from ${schema}.queue_instance i
 where i.queue = (select q.no from ${schema}.queue q where q.name = ?) and i.change > ?
 order by i.change
 limit ?
