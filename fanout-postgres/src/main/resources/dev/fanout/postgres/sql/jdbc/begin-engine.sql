-- Configures a transaction of the engine. It is sent in the same round trip as the driver's BEGIN and the first
-- statement.
-- The pool may default to read-only, or to an isolation level at which a statement would not see rows committed during
-- a lock wait.
-- The commit is asynchronous: WAL order keeps the database consistent, and StaleStateException reports cached state that
-- outlived a lost commit.
-- The idle timeout MUST stay below the lease, so that a stalled owner cannot lock the lease row beyond its lease. At
-- half a lease, the lock is gone when the lease expires, and a brief pause of a handler does not end the session.
-- Plans use indexes and are cached. These tables grow and shrink quickly, so statistics are outdated or absent, and a
-- sequential scan planned for an empty table could later read a million rows. One SELECT takes half the time of five
-- SETs.
-- Parameters: 1 idle timeout, with its unit (StoreContext.idleTimeout)
-- Reads: nothing · Locks: nothing
set transaction isolation level read committed, read write;
select pg_catalog.set_config('synchronous_commit', 'off', true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true),
       pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
       pg_catalog.set_config('enable_seqscan', 'off', true),
       pg_catalog.set_config('enable_bitmapscan', 'off', true),
       pg_catalog.set_config('jit', 'off', true)
