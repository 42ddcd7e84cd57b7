-- Opens the transaction of a transactional delivery: as begin-engine.sql, but it leaves the planner settings to the application.
-- Sets a marker that ends with the transaction, for fragment/same-transaction.sql.
-- The shared advisory lock shows find-conflict.sql that this is a delivery. All releases MUST agree on its keys.
-- Parameters: 1 idle timeout, with its unit (StoreContext.idleTimeout) · 2 milliseconds that it may wait for another delivery
-- Returns the components of DeliverySession. The subquery reads synchronous_commit before the outer query changes it.
-- Reads: pg_class by name · Locks: that advisory lock, until the transaction ends
set transaction isolation level read committed, read write;
select pg_catalog.pg_backend_pid(),
       (date_part('epoch', pg_catalog.current_setting('deadlock_timeout')::interval) * 1000)::bigint,
       pg_catalog.current_setting('role'), s.level, ${include:events-inserted},
       pg_catalog.set_config('synchronous_commit', 'off', true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true),
       pg_catalog.pg_try_advisory_xact_lock_shared(1718908022, ?),
       pg_catalog.set_config('fanout.delivery', 'begun', true)
  from (select pg_catalog.current_setting('synchronous_commit') as level offset 0) s
