-- Lists the dead items of a queue that a filter other than :except has rejected. A null :tenant matches every tenant, and only then may
-- :id be null too.
-- Reads: queue by name, queue_instance by one of its keys; queue_held by queue_held_dead · Locks: nothing
-- Without a tenant it skips from one instance with dead items to the next, so healthy tenants cost nothing.
with recursive dead (instance) as (
    (select h.instance from ${schema}.queue_held h where h.state = 'DEAD' order by h.instance, h.held_at limit 1)
    union all
    select n.instance from dead d
     cross join lateral (select h.instance from ${schema}.queue_held h
                          where h.instance > d.instance and h.state = 'DEAD' order by h.instance, h.held_at limit 1) n
)
select h.instance, h.no, h.attempts, h.entity_no, h.version
  from ${schema}.queue q
 cross join lateral (select k.no from ${schema}.queue_instance k
                      where k.queue = q.no and k.tenant = :tenant::text and k.id = :id::text and k.removed_at is null
                     union all
                     select k.no from dead d
                      cross join lateral (select o.no, o.queue, o.id, o.removed_at from ${schema}.queue_instance o
                                           where o.no = d.instance limit 1) k
                      where :tenant::text is null and k.queue = q.no and coalesce(k.id = :id::text, true) and k.removed_at is null) i
 cross join lateral (select k.instance, k.no, k.attempts, k.entity_no, k.version from ${schema}.queue_held k
                      where k.instance = i.no and k.state = 'DEAD' and k.rejected_attempt = k.attempts and k.rejected_by <> :except
                      order by k.held_at, k.no limit :limit) h
 where q.name = :queue
 limit :limit
