-- Finds the attachments that count-waiting.sql returns, and stops at the first waiting entity of each.
-- Reads: attachment and queue (small); parked_entity by parked_entity_retry and parked_entity_wish, and by a range of the primary key
--   for a child with a fallback; all of queue_block; queue_instance by primary key · Locks: nothing
-- ORDER BY selects those indexes. A sequential scan could pass many entities that wait for an operator.
select a.no
  from (select pg_catalog.statement_timestamp() - :stale_micros::bigint * interval '1 microsecond' as stale_until) s
 cross join ${schema}.attachment a
 where coalesce((select true from ${schema}.parked_entity b
                  where b.attachment = a.no and b.wish is null and (b.retryable_attempt = b.attempts or b.automatic_attempt = b.attempts)
                    and coalesce(b.automatic_attempt = b.attempts, false)
                    and b.scheduled_retries < :retries::integer and b.last_tried_at > s.stale_until
                  order by b.scheduled_retries, b.last_tried_at limit 1),
                (select true from ${schema}.parked_entity b
                  where b.attachment = a.no and b.wish is not null and b.automatic_attempt = b.attempts
                    and b.scheduled_retries < :retries::integer and b.last_tried_at > s.stale_until
                  order by b.partition, b.asked_at limit 1),
                (select true from ${schema}.parked_entity b
                  where a.has_fallback and b.attachment = a.no
                    and b.summary is null and b.event_version = b.version and b.event_attempts > 0 and b.retryable_attempt is null
                  limit 1))
 union
select a.no
  from ${schema}.queue_block b
 cross join lateral (select k.removed_at from ${schema}.queue_instance k where k.no = b.instance limit 1) i
  join ${schema}.queue q on q.no = b.queue
  join ${schema}.attachment a on a.child = q.name and a.detached_at is null
 where b.parked and i.removed_at is null and b.automatic and b.scheduled_retries < :retries::integer
   and b.tried_at > pg_catalog.statement_timestamp() - :stale_micros::bigint * interval '1 microsecond'
 order by 1
