-- Lets items that have just died hold back their entities. MUST follow mark-retryable.sql in its transaction.
-- Parameters: 1 instances (bigint[]) · 2 items (bigint[]) · 3 attempts (integer[])
-- Reads, writes: queue_held by primary key and queue_held_entity; queue_flight by its last entry · Locks: those rows
select ${schema}.hold_entity(n.instance, n.no, n.attempt)
  from unnest(?::bigint[], ?::bigint[], ?::integer[]) n (instance, no, attempt)
 order by n.instance, n.no
