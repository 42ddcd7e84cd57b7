-- Sets a short lock timeout for this transaction. It holds the checkpoints of many children, and an attach, detach or
-- takeover may have locked one of their leases. After a timeout, each checkpoint is written separately.
-- Why not limit-lock-wait.sql: SET LOCAL has no effect in an implicit transaction.
-- Why not NOWAIT: it would need a second version of advance-many.sql, and a lease change usually ends within the
-- timeout.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('lock_timeout', '100ms', true)
