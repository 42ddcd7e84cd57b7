-- Finds the claimed items that have been dead. While such an item is live, retryable_attempt is the attempt at which it died.
-- Parameters: 1 instances (bigint[]) · 2 items (bigint[]) · 3 attempts (integer[])
-- Returns the item's 1-based index, its deliveries and its failures since the requeue, and whether a schedule has requeued it.
-- Reads: queue_held by primary key · Locks: nothing
select n.nth, h.attempts - h.retryable_attempt, h.failures, h.scheduled_retries > 0
  from unnest(?::bigint[], ?::bigint[], ?::integer[]) with ordinality n (instance, no, attempt, nth)
 cross join lateral (select k.state, k.attempts, k.retryable_attempt, k.failures, k.scheduled_retries
                       from ${schema}.queue_held k where k.instance = n.instance and k.no = n.no limit 1) h
 where h.state = 'IN_FLIGHT' and h.attempts = n.attempt and h.retryable_attempt is not null
