-- Lists the dead items of a queue that a filter other than :except has rejected. A null :tenant matches every tenant, and only then may
-- :id be null too.
-- Reads: queue by name, queue_instance by queue_instance_id (one probe with a tenant), queue_held by queue_held_dead · Locks: nothing
select h.instance, h.no, h.attempts, h.entity_no, h.version
  from ${schema}.queue q
 cross join lateral (select k.no from ${schema}.queue_instance k
                      where k.queue = q.no and k.tenant = :tenant::text and k.id = :id::text and k.removed_at is null
                     union all
                     select k.no from ${schema}.queue_instance k
                      where :tenant::text is null and k.queue = q.no and coalesce(k.id = :id::text, true) and k.removed_at is null) i
 cross join lateral (select k.instance, k.no, k.attempts, k.entity_no, k.version from ${schema}.queue_held k
                      where k.instance = i.no and k.state = 'DEAD' and k.rejected_attempt = k.attempts and k.rejected_by <> :except
                      order by k.held_at, k.no limit :limit) h
 where q.name = :queue
 limit :limit
