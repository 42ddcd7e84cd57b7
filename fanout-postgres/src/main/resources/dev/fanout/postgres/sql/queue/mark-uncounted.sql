-- Lets the leases of some items expire without a counted failure. Idempotent. MUST follow hold-items.sql in its transaction.
-- Parameters: 1 instances (bigint[]) · 2 items (bigint[]) · 3 attempts (integer[])
-- Reads, writes: queue_held by primary key · Locks: those rows
update ${schema}.queue_held h
   set uncounted_attempt = h.attempts
  from unnest(?::bigint[], ?::bigint[], ?::integer[]) n (instance, no, attempt)
 where h.instance = n.instance and h.no = n.no and h.attempts = n.attempt and h.state = 'IN_FLIGHT'
