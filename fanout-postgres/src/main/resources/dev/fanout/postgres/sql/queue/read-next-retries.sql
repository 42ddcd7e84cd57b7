-- Finds when the next retry of each instance is due. Omits paused instances.
-- Parameters: 1 minimum age of an early retry (microseconds; -1 for none) · 2 instances (bigint[])
-- Returns the instance, its in-flight limit, and the microseconds until the retry, which are null if there is none. Then whether
--   the next item was requeued or retried by hand and not claimed since. Such an item is ignored while its entity blocks it.
-- Reads: queue_instance by primary key; queue_held by queue_held_due, at most 1,000 entries unless retries may be early · Locks: nothing
select i.no, i.in_flight,
       case when p.age is not null
                 and exists (select from ${schema}.queue_held h
                              where h.instance = i.no and h.state = 'WAITING' and h.due_at is not null
                                and ${schema}.may_retry_early(h, p.age) offset 0) then 0
            else (select greatest(0, ceil(date_part('epoch', n.due_at - now()) * 1000000))::bigint
                    from (select h.due_at, h.cause from ${schema}.queue_held h
                           where h.instance = i.no and h.state = 'WAITING' and h.due_at is not null order by h.due_at limit 1000) n
                   where n.cause is not null order by n.due_at limit 1) end,
       (select n.requeued
          from (select h.due_at, h.no, h.entity_no,
                       coalesce(h.retryable_attempt = h.attempts and h.scheduled_retries = 0 or h.urgent_attempt = h.attempts, false) as requeued
                  from ${schema}.queue_held h
                 where h.instance = i.no and h.state = 'WAITING' and h.due_at is not null order by h.due_at limit 1000) n
         where not n.requeued or i.policy <> 'FIFO'
            or not exists (select from ${schema}.queue_held b
                            where b.instance = i.no and b.entity_no = n.entity_no and b.state <> 'DEAD'
                              and (b.state = 'IN_FLIGHT' or b.state = 'WAITING' and b.no < n.no) offset 0)
         order by n.due_at limit 1)
  from (select nullif(?::bigint, -1) * interval '1 microsecond' as age offset 0) p
 cross join unnest(?::bigint[]) w (instance)
 cross join lateral (select k.no, k.in_flight, k.policy, k.paused from ${schema}.queue_instance k where k.no = w.instance limit 1) i
 where not i.paused
