-- Bounds how long the statements of this transaction wait for a lock, to a moment: steps of many children share it, and the lease of one
-- of them may be locked by somebody who attaches, detaches or takes over. Where it is not free in time, each step is written alone.
-- Why not limit-lock-wait.sql: SET LOCAL has no say in an implicit transaction.
-- Why not NOWAIT: it would be another text of advance-many.sql, and who changes a lease is usually done within that moment.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('lock_timeout', '100ms', true)
