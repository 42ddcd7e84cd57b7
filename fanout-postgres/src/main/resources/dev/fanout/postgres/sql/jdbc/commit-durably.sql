-- Makes the current transaction commit synchronously. Follows the opening statement where a crash must not undo the
-- commit: an acknowledged item must not be redelivered, and a finished backfill must not need the history again.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('synchronous_commit', 'on', true)
