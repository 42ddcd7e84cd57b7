-- Returns 1 if this transaction may run a serial delivery. Never passes a session that waits in await-turn.sql, for which it
-- records the lock's second key. The first key tells find-conflict.sql to ignore the lock. All releases MUST agree on both.
-- Parameters: 1 the child's name
-- Reads: nothing · Locks: the child's advisory lock, until the transaction ends
select pg_catalog.pg_try_advisory_xact_lock(
           1718908021, pg_catalog.set_config('fanout.turn', pg_catalog.hashtext('${schema}.' || ?)::text, true)::integer)::integer
