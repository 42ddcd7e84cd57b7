-- Opens a transaction that creates, counts, switches or drops a child's copies. A role's statement_timeout or transaction_timeout would
-- fail every attempt of a large switch. PostgreSQL has the latter from version 17.
-- The lock timeout starts after the advisory lock, for which a node waits as long as another one switches.
-- The digest of a table includes constants as text, so it MUST NOT depend on the time zone that the driver takes from each JVM.
-- Reads: nothing · Locks: the child's advisory lock, until the transaction ends. All releases MUST agree on its keys
set transaction isolation level read committed, read write;
select pg_catalog.set_config('statement_timeout', '0', true), pg_catalog.set_config('lock_timeout', '0', true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', :idle, true), pg_catalog.set_config('timezone', 'UTC', true),
       case when pg_catalog.current_setting('transaction_timeout', true) is not null
            then pg_catalog.set_config('transaction_timeout', '0', true) end;
select pg_catalog.pg_advisory_xact_lock(1718908031, pg_catalog.hashtext('${name}.' || :child));
select pg_catalog.set_config('lock_timeout', '3s', true)
