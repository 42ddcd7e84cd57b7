-- Tells each of some consumers whether a claim may find an item. A null tenant and id stand for all instances of the queue.
-- Parameters: 1 instance limit · 2 queue names · 3 tenants · 4 ids (each text[])
-- Returns one row for each, in order: whether an item may be claimable, whether the named instance has dead items, whether the queue
--   is paused, and the number of instances up to the limit.
-- Reads: queue, attachment (small). For all instances, as nonempty_instances in V48. For one, queue_instance by queue_instance_id,
--   queue_flight by its last entry, queue_item by one probe, queue_held by queue_held_due and queue_held_dead · Locks: nothing
-- OFFSET keeps the subqueries as index probes, as in enqueue.sql.
select case when w.id is null then exists (select from ${schema}.nonempty_instances(q.no, 0)) else coalesce(n.claimable, false) end,
       coalesce(n.has_dead, false),
       exists (select from ${schema}.attachment a where a.child = w.queue and a.detached_at is null and a.paused),
       case when w.id is null
            then (select count(*) from (select from ${schema}.queue_instance i where i.queue = q.no and i.removed_at is null
                                         order by i.tenant, i.id limit p.most) s)
            else 1 end
  from (select ?::integer as most offset 0) p
 cross join unnest(?::text[], ?::text[], ?::text[]) with ordinality w (queue, tenant, id, nth)
  left join lateral (select k.no from ${schema}.queue k where k.name = w.queue limit 1) q on true
  left join lateral (
       select exists (select from ${schema}.queue_item k where k.instance = i.no and k.no >= f.floor offset 0)
              or exists (select from ${schema}.queue_held h
                          where h.instance = i.no and h.state in ('WAITING', 'IN_FLIGHT') and h.due_at <= now() offset 0) as claimable,
              exists (select from ${schema}.queue_held h where h.instance = i.no and h.state = 'DEAD' offset 0) as has_dead
         from (select k.no, k.paused from ${schema}.queue_instance k
                where k.queue = q.no and k.tenant = w.tenant and k.id = w.id and k.removed_at is null limit 1) i
        cross join lateral (select k.floor from ${schema}.queue_flight k where k.instance = i.no order by k.step desc limit 1) f
        where not i.paused) n on true
 order by w.nth
