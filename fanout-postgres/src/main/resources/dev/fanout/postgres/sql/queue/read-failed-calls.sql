-- Counts the earlier attempts of an item that count toward maxAttempts, since its last requeue.
-- Parameters: 1 instance · 2 item · 3 attempt
-- Reads: queue_held by primary key · Locks: nothing
select count(*)
  from ${schema}.queue_held h
 cross join unnest(h.failed_attempts) a
 where h.instance = ? and h.no = ? and a < ? and a > coalesce(h.retryable_attempt, 0)
