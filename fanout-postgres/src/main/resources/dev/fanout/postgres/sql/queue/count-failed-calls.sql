-- Counts the attempts of some items toward maxAttempts. Idempotent. MUST follow hold-items.sql in its transaction.
-- Parameters: 1 instances (bigint[]) · 2 items (bigint[]) · 3 attempts (integer[])
-- Reads, writes: queue_held by primary key and queue_held_entity · Locks: those rows
with counted as (
    update ${schema}.queue_held h
       set failed_attempts = array(select a from unnest(h.failed_attempts) a where a > coalesce(h.retryable_attempt, 0) and a < h.attempts)
                             || h.attempts
      from unnest(?::bigint[], ?::bigint[], ?::integer[]) n (instance, no, attempt)
     where h.instance = n.instance and h.no = n.no and h.attempts = n.attempt and h.state = 'WAITING'
    returning h.instance, h.entity_no, h.no
)
select ${schema}.put_behind(c.instance, c.entity_no, c.no) from counted c
