-- Makes the commit wait for the local disk, but not for a synchronous standby. Follows the opening of a lease renewal: an absent standby
-- must not cost a running handler its item.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('synchronous_commit', 'local', true)
