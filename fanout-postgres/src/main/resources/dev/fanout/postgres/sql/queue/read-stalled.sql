-- Sums up, per queue, the live items that have been dead, and the old items that were delivered repeatedly. Omits what is paused.
-- Also omits an item that was dead only because a filter rejected it, until it fails.
-- Parameters: 1 minimum deliveries · 2 minimum age without a failure · 3 minimum age with a failure (both in microseconds)
-- Returns the queue's name, whether the items were requeued, and their number. Then the tenant, instance, age (microseconds) and
--   cause of the oldest, and its entity's type and id and its version.
-- Reads: all of queue_held_due, so neither dead items nor the backlog; queue_instance, queue_held, queue, entity by primary key · Locks: nothing
-- It has no limit, because items that are deferred on purpose would use it up and hide a failing one.
with stalled as materialized (
    select h.instance, h.retryable_attempt is not null as requeued, count(*) as items, min(h.no) as first
      from ${schema}.queue_held h
     where h.due_at is not null
       and (h.rejected_attempt >= h.retryable_attempt and h.failures = 0 and h.cause = 'deferred by the handler') is not true
       and (h.retryable_attempt is not null
            or h.attempts >= ?::integer
               and h.enqueued_at <= now() - case when h.cause is null then ?::bigint else ?::bigint end * interval '1 microsecond')
     group by 1, 2
)
select distinct on (1, 2) q.name collate "C", s.requeued, (sum(s.items) over (partition by i.queue, s.requeued))::bigint,
       i.tenant, i.id, (date_part('epoch', now() - h.enqueued_at) * 1000000)::bigint, coalesce(h.cause, ''),
       e.type, e.id, h.version
  from stalled s
 cross join lateral (select k.queue, k.tenant, k.id, k.removed_at, k.paused from ${schema}.queue_instance k where k.no = s.instance limit 1) i
 cross join lateral (select k.name from ${schema}.queue k where k.no = i.queue limit 1) q
 cross join lateral (select k.enqueued_at, k.cause, k.entity_no, k.version from ${schema}.queue_held k
                      where k.instance = s.instance and k.no = s.first limit 1) h
 cross join lateral (select k.type, k.id from ${schema}.entity k where k.no = h.entity_no limit 1) e
 where i.removed_at is null and not i.paused
   and not exists (select from ${schema}.attachment a where a.child = q.name and a.detached_at is null and a.paused)
 order by 1, 2, h.enqueued_at, s.instance
