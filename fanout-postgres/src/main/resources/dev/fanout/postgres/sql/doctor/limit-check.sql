-- Limits the statement that follows in the same round trip, and so in the same transaction. Leaves no setting on the session.
-- Parameters: none. The caller replaces ${millis}: the doctor prepares no statement, because a transaction pooler may not support that.
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('statement_timeout', '${millis}', true),
       pg_catalog.set_config('jit', 'off', true)
