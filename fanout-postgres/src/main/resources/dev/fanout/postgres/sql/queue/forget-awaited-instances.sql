-- Forgets the awaited filters of a queue's instances.
-- Reads: queue by name, queue_instance by queue_instance_id · Writes: queue_instance · Locks: those rows in order, as enqueueing does
update ${schema}.queue_instance i
   set awaited_filters = '{}'
 where i.no = any (array(
       select k.no from ${schema}.queue_instance k
        where k.queue = (select q.no from ${schema}.queue q where q.name = :queue) and k.removed_at is null and k.awaited_filters <> '{}'
        order by k.no for no key update))
