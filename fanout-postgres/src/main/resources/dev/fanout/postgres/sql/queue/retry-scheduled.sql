-- Makes the items due that wait for a scheduled retry. A null :tenant or :id matches any. Their due times differ, as in requeue-dead.sql.
-- MUST keep the first original due time, or restarts that are more frequent than the interval would keep the schedule from ending.
-- Reads: all of queue_held_due, so neither healthy instances nor the backlog; queue_instance by primary key
-- Writes: queue_held · Locks: those rows, except ones that a consumer is claiming
with waiting as materialized (
    select pg_catalog.array_agg(l.ctid) as places, pg_catalog.array_agg(l.no order by l.no) as items
      from (select k.ctid, k.no from ${schema}.queue_held k
             cross join lateral (select n.queue, n.tenant, n.id from ${schema}.queue_instance n where n.no = k.instance limit 1) i
             where k.state = 'WAITING' and k.due_at > now() and k.scheduled_retries > 0 and k.cause <> :deferred
               and not coalesce(k.attempts = any (k.failed_attempts), false)
               and i.queue = (select q.no from ${schema}.queue q where q.name = :queue)
               and coalesce(i.tenant = :tenant::text, true) and coalesce(i.id = :id::text, true)
               for no key update of k skip locked) l
)
update ${schema}.queue_held h
   set scheduled_due_at = coalesce(h.scheduled_due_at, h.due_at),
       due_at = now() - (select pg_catalog.cardinality(w.items) from waiting w) * interval '1 microsecond'
                + pg_catalog.width_bucket(h.no, (select w.items from waiting w)) * interval '1 microsecond'
 where h.ctid = any ((select w.places from waiting w)::tid[])
