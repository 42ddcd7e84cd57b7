-- Serialises processes that create or migrate the schema. The lock ends with the transaction; 7236844 marks it as fanout's in pg_locks.
-- Parameters: none
-- Reads: nothing · Locks: an advisory lock of the transaction
select pg_catalog.pg_advisory_xact_lock(7236844, pg_catalog.hashtext('${schema}'))
