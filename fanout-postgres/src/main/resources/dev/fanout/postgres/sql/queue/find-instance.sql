-- Finds an instance of a queue by its name.
-- Parameters: 1 queue name · 2 tenant · 3 id
-- Returns number, tenant, id.
-- Reads: queue_instance by queue_instance_id · Locks: nothing
select i.no, i.tenant, i.id
  from ${schema}.queue_instance i
 where i.queue = (select q.no from ${schema}.queue q where q.name = ?) and i.tenant = ? and i.id = ? and i.removed_at is null
