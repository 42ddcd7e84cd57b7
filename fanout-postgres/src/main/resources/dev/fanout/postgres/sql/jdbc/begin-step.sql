-- Configures a single-round-trip transaction of the engine, otherwise like begin-engine.sql. The statements and the
-- final Sync form one implicit transaction, which commits by itself or rolls back at the first failure.
-- An implicit transaction has already begun with the session's isolation level, so this statement can only check it: it
-- fails with FO004 unless the transaction is read committed and read-write.
-- Parameters: 1 idle timeout, with its unit, as begin-engine.sql
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('synchronous_commit', 'off', true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', ?, true),
       pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
       pg_catalog.set_config('enable_seqscan', 'off', true),
       pg_catalog.set_config('enable_bitmapscan', 'off', true),
       pg_catalog.set_config('jit', 'off', true),
       ${schema}.demand(pg_catalog.current_setting('transaction_isolation') = 'read committed'
                        and pg_catalog.current_setting('transaction_read_only') = 'off',
                        'FO004', 'not read committed and read-write by default')
