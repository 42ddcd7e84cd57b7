-- Makes a firing transaction fail with 55P03 instead of waiting for a transaction that is creating the same entity. That one may
-- cancel the timer next. MUST stay far below deadlock_timeout, so that the server never aborts the application's transaction.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('lock_timeout', '25ms', true)
