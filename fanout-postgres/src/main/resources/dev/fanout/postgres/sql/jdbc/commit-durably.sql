-- Behind the opening of a step whose commit has to wait for the disk: what was acknowledged must not come again after a crash,
-- and a history that was gone through must not be needed again.
-- Parameters: none
-- Reads: nothing · Locks: nothing
select pg_catalog.set_config('synchronous_commit', 'on', true)
