-- Answers a pending rebuild request. Returns no row if it has expired or is already answered.
-- MUST be the last statement of the transaction that starts the rebuild, so that the expiry is checked after every lock wait. The idle
-- timeout keeps a node that pauses before its commit from starting the rebuild much later.
-- Parameters: 1 id · 2 idle timeout
-- Writes: rebuild_request by primary key · Locks: that row
update ${schema}.rebuild_request q
   set answered = true
 where q.id = ?::uuid and not q.answered and q.expires_at > pg_catalog.clock_timestamp()
returning pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true)
