-- Reads the awaited filters of an instance.
-- Reads: queue by name, queue_instance by queue_instance_id · Locks: nothing
select pg_catalog.unnest(i.awaited_filters)
  from ${schema}.queue_instance i
 where i.queue = (select q.no from ${schema}.queue q where q.name = :queue) and i.tenant = :tenant and i.id = :id and i.removed_at is null
