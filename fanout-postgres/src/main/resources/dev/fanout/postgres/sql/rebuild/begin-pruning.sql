-- Prepares the transaction of prune-by-policy.sql, which MUST follow as a separate statement.
-- The advisory lock waits for log retention that is writing queue receipts (keep_receipts). The lock timeout is below the default
-- deadlock_timeout, so pruning gives way to an erasure or a checkpoint.
-- Parameters: none
-- Reads: nothing · Locks: an advisory lock, until the transaction ends
select pg_catalog.pg_advisory_xact_lock('${schema}.queue_receipt'::pg_catalog.regclass::oid::integer, 1)
 where pg_catalog.set_config('lock_timeout', '400ms', true) is not null
