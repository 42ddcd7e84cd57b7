-- Counts the parked entities that wait for an automatic retry, by the rule in retry-parked.sql.
-- It includes a rejected event whose fallback start-fallbacks.sql has yet to request.
-- It also counts those that are parked for a queue's instances. :stale_micros is the age at which the retries end.
-- Returns, for each attachment that has such entities: its number, their count, the count of its other parked entities, and the
--   cause of one of those.
-- Reads: all of parked_entity and queue_block; attachment and queue (small); queue_instance by primary key · Locks: nothing
select c.attachment, count(*) filter (where c.automatic), count(*) filter (where c.automatic is not true),
       min(c.cause collate "C") filter (where c.automatic is not true)
  from (select b.attachment, b.cause,
               b.automatic_attempt = b.attempts and b.scheduled_retries < :retries::integer
               and b.last_tried_at > pg_catalog.statement_timestamp() - :stale_micros::bigint * interval '1 microsecond'
                or b.summary is null and b.event_version = b.version and b.event_attempts > 0 and b.retryable_attempt is null
               and b.attachment in (select a.no from ${schema}.attachment a where a.has_fallback) as automatic
          from ${schema}.parked_entity b
         union all
        select a.no, b.cause,
               b.automatic and b.scheduled_retries < :retries::integer
               and b.tried_at > pg_catalog.statement_timestamp() - :stale_micros::bigint * interval '1 microsecond'
          from ${schema}.queue_block b
         cross join lateral (select k.removed_at from ${schema}.queue_instance k where k.no = b.instance limit 1) i
          join ${schema}.queue q on q.no = b.queue
          join ${schema}.attachment a on a.child = q.name and a.detached_at is null
         where b.parked and i.removed_at is null) c
 group by c.attachment
having count(*) filter (where c.automatic) > 0
 order by c.attachment
