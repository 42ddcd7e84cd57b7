-- Reads the timer that is most overdue, with a null cause, and the oldest refused timers.
-- Parameters: 1 milliseconds after which a timer is overdue · 2 limit of refused timers
-- Reads: timer, one probe of timer_fire_at and a prefix of timer_refused · Locks: nothing
select o.*
  from (select t.tenant, t.key, t.entity_type, t.entity_id, t.attempts, null::text as cause,
               (extract(epoch from pg_catalog.statement_timestamp() - t.next_attempt_at) * 1000)::bigint as late
          from ${schema}.timers t
         where t.next_attempt_at < pg_catalog.statement_timestamp() - ?::bigint * interval '1 millisecond'
         order by t.next_attempt_at limit 1) o
union all
(select t.tenant, t.key, t.entity_type, t.entity_id, t.attempts, t.cause, 0
   from ${schema}.timers t
  where t.cause is not null
  order by t.due_at limit ?)
