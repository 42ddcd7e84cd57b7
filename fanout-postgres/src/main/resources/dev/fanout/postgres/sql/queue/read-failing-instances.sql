-- Lists the instances of a queue that are marked as failing and have a live, failed item. Omits the paused ones.
-- Parameters: 1 the cause of a deferral · 2 queue name · 3 limit
-- Returns number, tenant and id, the number of those items, for how long the instance has failed (microseconds), and the cause of the
--   oldest item. The longest failure comes first.
-- Reads: all of queue_held_due, so neither healthy instances nor the backlog; queue_instance, queue_held by primary key · Locks: nothing
-- A mark can outlive its items, so a failure is never older than its item.
with failed as materialized (
    select h.instance, count(*) as items, min(h.no) as first
      from ${schema}.queue_held h
     where h.due_at is not null and h.cause <> ?
     group by 1
)
select f.instance, i.tenant, i.id, f.items, (date_part('epoch', now() - greatest(i.failing_since, h.enqueued_at)) * 1000000)::bigint, h.cause
  from failed f
 cross join lateral (select k.queue, k.tenant, k.id, k.removed_at, k.paused, k.failing_since from ${schema}.queue_instance k
                      where k.no = f.instance limit 1) i
 cross join lateral (select k.enqueued_at, k.cause from ${schema}.queue_held k where k.instance = f.instance and k.no = f.first limit 1) h
 where i.queue = (select q.no from ${schema}.queue q where q.name = ?) and i.removed_at is null and not i.paused
   and i.failing_since is not null
 order by 5 desc, f.instance
 limit ?
