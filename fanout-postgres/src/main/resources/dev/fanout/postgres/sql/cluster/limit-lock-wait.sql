-- Limits lock waits for the rest of the transaction: a table's size cannot be read during VACUUM FULL or a migration.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('lock_timeout', '200ms', true)
