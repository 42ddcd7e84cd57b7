-- Describes one instance of a queue, or those that :selection names: FAILING, PAUSED or WITH_DEAD_ITEMS. A null :id means any.
-- Returns tenant, id, whether it is paused, and the number of items that are being retried. Then the latest failure among those,
--   or else among the dead ones, its time and that of the next retry (both in microseconds).
--   An item that the handler has only deferred stores no cause.
-- Reads: queue_instance by queue_instance_id; for each, queue_held by queue_held_due and queue_held_dead · Locks: nothing
select i.tenant, i.id, i.paused, r.items,
       case when r.items > 0
            then coalesce((select h.cause from ${schema}.queue_held h where h.instance = i.no and h.no = r.latest), :deferred)
            else d.cause end,
       (date_part('epoch', coalesce(r.failed_at, d.held_at)) * 1000000)::bigint, (date_part('epoch', r.retry_at) * 1000000)::bigint
  from ((select k.no, k.tenant, k.id, k.paused from ${schema}.queue_instance k
          where :id::text is null and k.queue = (select q.no from ${schema}.queue q where q.name = :queue) and k.removed_at is null
            and (:selection::text <> 'PAUSED' or k.paused)
            and (:selection::text <> 'WITH_DEAD_ITEMS'
                 or exists (select from ${schema}.queue_held h where h.instance = k.no and h.state = 'DEAD' offset 0))
          order by k.tenant, k.id)
        union all
        select k.no, k.tenant, k.id, k.paused from ${schema}.queue_instance k
         where k.queue = (select q.no from ${schema}.queue q where q.name = :queue) and k.tenant = :tenant and k.id = :id
           and k.removed_at is null) i
 cross join lateral (select count(*) as items, (pg_catalog.array_agg(h.no order by h.held_at desc, h.no desc))[1] as latest,
                            max(h.held_at) as failed_at, min(greatest(h.due_at, now())) filter (where h.state = 'WAITING') as retry_at
                       from ${schema}.queue_held h
                      where h.instance = i.no and h.due_at is not null
                        and (h.cause is not null or h.state = 'WAITING' and h.due_at > now())) r
  left join lateral (select h.cause, h.held_at from ${schema}.queue_held h
                      where h.instance = i.no and h.state = 'DEAD' order by h.held_at desc, h.no desc limit 1) d on true
 where :selection::text <> 'FAILING' or r.items > 0
 limit :limit
