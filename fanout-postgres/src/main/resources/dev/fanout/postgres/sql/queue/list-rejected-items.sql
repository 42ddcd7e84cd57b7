-- Lists the dead items of a queue that a filter other than :except has rejected. A null :tenant or :id matches every instance.
-- Reads: queue by name, queue_instance by queue_instance_id, queue_held by queue_held_dead · Locks: nothing
select h.instance, h.no, h.attempts, h.entity_no, h.version
  from ${schema}.queue_instance i
 cross join lateral (select k.instance, k.no, k.attempts, k.entity_no, k.version from ${schema}.queue_held k
                      where k.instance = i.no and k.state = 'DEAD' and k.rejected_attempt = k.attempts and k.rejected_by <> :except
                      order by k.held_at, k.no limit :limit) h
 where i.queue = (select q.no from ${schema}.queue q where q.name = :queue) and i.removed_at is null
   and coalesce(i.tenant = :tenant::text, true) and coalesce(i.id = :id::text, true)
 limit :limit
